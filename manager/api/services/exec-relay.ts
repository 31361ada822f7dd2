/** Exec on the manager that a client has called: relays messages between the client and the task's node. */
import { ClusterError, withDeadline } from '#lib';
import type { Ms } from '#lib';
import { encodedBy, ExecInput, ExecOutput, OpenExecRequest } from '#proto';
import type { CallContext, ControlService, Handlers, NodeStream } from '#proto';
import { printable } from '../../base/agent-requests/index.ts';
import type { AuditLog } from '../../access/audit/index.ts';
import { auditedCall } from '../../access/audit/index.ts';
import { authorized } from '../../access/authorize.ts';
import type { AuthorizeOptions } from '../../access/authorize.ts';
import type { AnyHandler } from '../../access/roles/scoped-calls.ts';
import type { StreamHub } from '../../base/streams/stream-hub-io.ts';

/** Time for the client to send its first message. */
const startDeadlineMs: Ms = 10_000;

type ControlHandlers = Handlers<typeof ControlService>;

export interface ExecRelayOptions extends AuthorizeOptions {
  readonly hub: Pick<StreamHub, 'expect'>;
  /** This manager's node. */
  readonly nodeId: string;
  /** Calls the leader. */
  readonly openExec: ControlHandlers['openExec'];
}

export function execRelay(options: ExecRelayOptions): ControlHandlers['exec'] {
  // The leader checks, in OpenExec, that the task is in one of the caller's stacks.
  const handler = relay(options) as AnyHandler;
  return authorized(['exec'], () => handler, options).exec;
}

/** OpenExec as the port serves it: users and tokens reach it only through the relay of a manager. */
export function relayedOnly(
  openExec: ControlHandlers['openExec'],
  audit?: AuditLog,
): ControlHandlers['openExec'] {
  return async (request, context) => {
    if (context.caller.kind !== 'credential' || context.isForwarded === true)
      return openExec(request, context);
    const error = new ClusterError(
      'PERMISSION_DENIED',
      'only managers may call OpenExec: call Exec',
    );
    audit?.refuse(auditedCall({ method: 'openExec', context }), request, error);
    throw error;
  };
}

function relay(options: ExecRelayOptions): ControlHandlers['exec'] {
  return async function* exec(input, context) {
    const messages = input[Symbol.asyncIterator]();
    const { clock } = options;
    const first = await withDeadline(clock, startDeadlineMs, 'the start', messages.next());
    const stream = await open(first.done === true ? undefined : first.value, options, context);
    const onAbort = (): void =>
      stream.fail(new ClusterError('CANCELLED', 'the client disconnected'));
    context.signal.addEventListener('abort', onAbort, { once: true });
    if (context.signal.aborted) onAbort();
    void sendInput(messages, stream);
    try {
      // Forwarded as received, without re-encoding.
      for await (const bytes of stream.incoming)
        yield encodedBy(ExecOutput.decode(bytes), () => bytes);
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      throw new ClusterError(error.code, printable(error.message), { details: error.details });
    } finally {
      context.signal.removeEventListener('abort', onAbort);
      stream.fail(new ClusterError('CANCELLED', 'the client has left'));
    }
  };
}

async function open(
  first: ExecInput | undefined,
  { hub, nodeId, openExec }: ExecRelayOptions,
  context: CallContext,
): Promise<NodeStream> {
  if (first?.body?.kind !== 'start')
    throw new ClusterError('INVALID_ARGUMENT', 'the first message must be a start');
  const { start } = first.body;
  const expected = hub.expect();
  try {
    const { streamId } = expected.hello;
    const request = OpenExecRequest.create({ start, streamId, managerId: nodeId });
    const task = await openExec(request, context);
    const connected = await expected.opened;
    if (connected.nodeId === task.nodeId) return connected.stream;
    const error = new ClusterError('PERMISSION_DENIED', 'an unexpected node answered: try again');
    connected.stream.fail(error);
    throw error;
  } catch (error) {
    expected.cancel(error);
    throw error;
  }
}

async function sendInput(messages: AsyncIterator<ExecInput>, stream: NodeStream): Promise<void> {
  try {
    for (;;) {
      const { done, value } = await messages.next();
      if (done === true) break;
      await stream.send(ExecInput.encode(value));
    }
    stream.end();
  } catch (error) {
    stream.fail(
      error instanceof ClusterError ? error : new ClusterError('CANCELLED', 'the client has left'),
    );
  }
}
