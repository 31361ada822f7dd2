/** The one check of every call to the control API, whichever way it came in. */
import { ClusterError, rateLimitedLogger, withDeadline } from '#lib';
import type { Basics, Ms } from '#lib';
import { ControlService, isRevocable } from '#proto';
import type { CallContext, Caller, Handlers } from '#proto';
import { invalidCredential, subjectOf } from './auth/subject.ts';
import type { Subject } from './auth/subject.ts';
import { auditedCall } from './audit/index.ts';
import type { AuditLog } from './audit/index.ts';
import { methods } from './methods.ts';
import type { MethodName } from './methods.ts';
import type { Store } from '../store/types.ts';
import { OpenStreams, requireStillHeld } from './roles/open-streams.ts';
import { isPermitted, refusalOf } from './roles/permissions.ts';
import type { AnyHandler } from './roles/scoped-calls.ts';
import { endedTask } from './auth/task-subject.ts';

export interface AuthorizeOptions extends Pick<Basics, 'clock' | 'log' | 'metrics'> {
  readonly store: Store;
  readonly audit?: AuditLog | undefined;
}

type ControlHandlers = Handlers<typeof ControlService>;

/** A call that has passed the check. */
export interface AdmittedCall {
  readonly method: MethodName;
  readonly subject: Subject;
  readonly context: CallContext;
}

/** How long a refused stream may take to send the message that names its object. */
const firstMessageMs: Ms = 1_000;

function describe(caller: Caller): string {
  return caller.kind === 'node' ? `node ${caller.nodeId}` : caller.kind;
}

function stranger(caller: Caller): ClusterError {
  if (caller.kind === 'credential') return invalidCredential();
  if (caller.kind === 'task') return endedTask();
  return new ClusterError(
    'PERMISSION_DENIED',
    `${describe(caller)} is not authorized to use the control API: run tsctl on a manager, or with a token or an invitation`,
  );
}

/**
 * Handlers that check the caller against the store and the method table, and then run the handler that `handlerFor`
 * returns. Refusals are logged, and counted in `tessera_control_refused_total`.
 */
export function authorized<Name extends MethodName>(
  names: readonly Name[],
  handlerFor: (call: AdmittedCall) => AnyHandler,
  options: AuthorizeOptions,
): Pick<ControlHandlers, Name> {
  const { store, clock } = options;
  const log = rateLimitedLogger(options.log, clock);
  const streams = new OpenStreams(options);
  const refused = options.metrics.counter(
    'tessera_control_refused_total',
    'Control API calls by unauthorized clients.',
    ['method'],
  );
  const subjectFor = ({ caller }: CallContext): Subject | undefined =>
    store.view((tx) => subjectOf(tx, caller, clock.now()));

  const refuse = (
    method: MethodName,
    context: CallContext,
    request: unknown,
    subject: Subject | undefined,
  ): never => {
    refused.inc({ method });
    const caller = subject ? `${subject.kind} ${subject.name}` : describe(context.caller);
    log.warn('control call refused', { method, caller, address: context.address });
    const error = subject ? refusalOf(subject, methods[method]) : stranger(context.caller);
    options.audit?.refuse(auditedCall({ method, subject, context }), request, error);
    throw error;
  };

  const admit = (method: MethodName, context: CallContext, request: unknown): AdmittedCall => {
    const subject = subjectFor(context);
    if (subject !== undefined && isPermitted(subject, methods[method]))
      return { method, subject, context };
    return refuse(method, context, request, subject);
  };

  /** Refuses a stream of requests after its first message, which the audit record needs. Strangers are not waited for. */
  const refuseAfterFirst = async (
    method: MethodName,
    context: CallContext,
    input: unknown,
  ): Promise<void> => {
    const subject = subjectFor(context);
    if (
      options.audit === undefined ||
      subject === undefined ||
      isPermitted(subject, methods[method])
    )
      return;
    const next = (input as AsyncIterable<unknown>)[Symbol.asyncIterator]().next();
    const first = await withDeadline(clock, firstMessageMs, 'the first message', next).catch(
      () => undefined,
    );
    // The message is gone, so the call fails even if the caller has got the role in the meantime.
    refuse(method, context, first?.value, subject);
  };

  /** This manager may not have applied the latest grants yet, e.g. just after its election. */
  const catchUpIfRefused = async (method: MethodName, context: CallContext): Promise<void> => {
    const subject = subjectFor(context);
    if (subject === undefined || !isPermitted(subject, methods[method]))
      await store.readBarrier(context.signal).catch(() => undefined);
  };

  /** A read is checked again at its end, when its handler has caught up; a write cannot be taken back. */
  const unaryByCredential = async (method: MethodName, request: unknown, context: CallContext) => {
    const { isRead } = methods[method];
    await (isRead ? catchUpIfRefused(method, context) : store.readBarrier(context.signal));
    const call = admit(method, context, request);
    const response = await handlerFor(call)(request, context);
    if (isRead) requireStillHeld(options, context.caller, call.subject);
    return response;
  };

  const unary =
    (method: MethodName): AnyHandler =>
    async (request, context) =>
      isRevocable(context.caller)
        ? unaryByCredential(method, request, context)
        : handlerFor(admit(method, context, request))(request, context);

  const stream = (method: MethodName): AnyHandler =>
    async function* guarded(request, context) {
      const mayEnd = isRevocable(context.caller);
      const { requestStream } = ControlService[method];
      if (mayEnd) await catchUpIfRefused(method, context);
      if (mayEnd && requestStream) await refuseAfterFirst(method, context, request);
      const call = admit(method, context, request);
      const open = (input: unknown, own: CallContext) =>
        handlerFor(call)(input, own) as AsyncIterable<unknown>;
      if (!mayEnd) return yield* open(request, context);
      yield* streams.run(call.subject, context, (own, guard) =>
        open(requestStream ? guard(request as AsyncIterable<unknown>) : request, own),
      );
    };

  const entries = names.map((name) => [
    name,
    ControlService[name].responseStream ? stream(name) : unary(name),
  ]);
  return Object.fromEntries(entries) as Pick<ControlHandlers, Name>;
}
