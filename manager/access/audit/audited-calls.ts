/** Which calls are recorded, and how. */
import { ClusterError, hasCode } from '#lib';
import { ControlService, isRevocable } from '#proto';
import type { AuthenticationService, Handlers } from '#proto';
import type { Store } from '../../store/types.ts';
import { methods } from '../methods.ts';
import type { MethodName } from '../methods.ts';
import type { AnyHandler } from '../roles/scoped-calls.ts';
import type { AuditLog } from './audit-log.ts';
import type { AuditedCall } from './describe-call.ts';

type Call = Omit<AuditedCall, 'resource'> & { readonly method: MethodName };

/** Unary methods that act on nodes, not in a transaction. All streams that write do too. */
const actingOnNodes: ReadonlySet<MethodName> = new Set([
  'openExec',
  'removeImage',
  'pruneImages',
  'removeLocalVolume',
]);

export const auditedCall = (call: Call): AuditedCall => ({
  ...call,
  resource: methods[call.method].resource,
});

/**
 * The handler for one call, with its record. `handlerWith` returns the method's handler, which must write to the store that
 * it is given, if any.
 */
export function audited(
  audit: AuditLog | undefined,
  given: Call,
  handlerWith: (store?: Store) => AnyHandler,
): AnyHandler {
  if (audit === undefined) return handlerWith();
  const { method } = given;
  const call = auditedCall(given);
  const { isRead, isSensitive = false } = methods[method];
  const { requestStream, responseStream } = ControlService[method];
  if (isRead && !isSensitive)
    return isRevocable(given.context.caller)
      ? withRefusals(audit, call, handlerWith(), responseStream)
      : handlerWith();
  if (responseStream) return startedStream(audit, call, handlerWith(), requestStream);
  if (!actingOnNodes.has(method))
    return (request, context) =>
      audit.transaction(call, request, async (store) => handlerWith(store)(request, context));
  return async (request, context) => {
    const end = await audit.start(call, request);
    try {
      const response = await handlerWith()(request, context);
      end();
      return response;
    } catch (error) {
      end(error);
      throw error;
    }
  };
}

/** A read has a record only if its handler refuses it. */
function withRefusals(
  audit: AuditLog,
  call: AuditedCall,
  handler: AnyHandler,
  isStream: boolean,
): AnyHandler {
  const noted = (request: unknown, error: unknown): unknown => {
    if (hasCode(error, 'PERMISSION_DENIED')) audit.refuse(call, request, error);
    return error;
  };
  if (!isStream)
    return (request, context) =>
      (handler(request, context) as Promise<unknown>).catch((error: unknown) => {
        throw noted(request, error);
      });
  return async function* stream(request, context) {
    try {
      yield* handler(request, context) as AsyncIterable<unknown>;
    } catch (error) {
      throw noted(request, error);
    }
  };
}

/** The first message of an upload names its object, so the record is committed before the handler gets that message. */
function startedStream(
  audit: AuditLog,
  call: AuditedCall,
  handler: AnyHandler,
  isUpload: boolean,
): AnyHandler {
  return async function* stream(request, context) {
    const state: { end?: (error?: unknown) => void } = {};
    async function* upload(): AsyncGenerator<unknown> {
      for await (const message of request as AsyncIterable<unknown>) {
        state.end ??= await audit.start(call, message);
        yield message;
      }
    }
    // Unless the stream ends by itself, its reader has left.
    let failure: unknown = new ClusterError('CANCELLED', 'the client disconnected');
    try {
      if (!isUpload) state.end = await audit.start(call, request);
      yield* handler(isUpload ? upload() : request, context) as AsyncIterable<unknown>;
      failure = undefined;
    } catch (error) {
      failure = error;
      throw error;
    } finally {
      if (state.end !== undefined) state.end(failure);
      else if (failure !== undefined) audit.refuse(call, isUpload ? undefined : request, failure);
    }
  };
}

/**
 * The methods that exchange a proof for a credential: a login is recorded with the credential that it writes. Each call gets
 * handlers of its own. Renewals are not logins.
 */
export function auditedLogins(
  audit: AuditLog,
  store: Store,
  handlersWith: (store: Store) => Handlers<typeof AuthenticationService>,
): Handlers<typeof AuthenticationService> {
  const plain = handlersWith(store);
  const entries = (Object.keys(plain) as (keyof typeof plain)[]).map((method) => {
    // The request holds the proof, so nothing is taken from it.
    const login: AnyHandler = (request, context) =>
      audit.transaction({ method, resource: '', context }, undefined, async (recording) =>
        (handlersWith(recording)[method] as AnyHandler)(request, context),
      );
    return [method, method === 'renewCredential' ? plain[method] : login];
  });
  return Object.fromEntries(entries) as typeof plain;
}
