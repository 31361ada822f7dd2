import { ClusterError, withDeadline } from '#lib';
import type { Clock, Ms } from '#lib';
import type { AgentAnswer, AgentRequestKind, AgentRequestRouter } from './router.ts';

interface Limits {
  /** Names the request in the timeout error, e.g. "the network check". */
  readonly what: string;
  readonly timeoutMs: Ms;
  readonly signal: AbortSignal;
}

/** Sends a request and returns its single response; undefined if there is none. An abort cancels it on the node. */
export async function firstAnswer(
  { work, clock }: { readonly work: AgentRequestRouter; readonly clock: Clock },
  nodeId: string,
  kind: AgentRequestKind,
  { what, timeoutMs, signal }: Limits,
): Promise<AgentAnswer | undefined> {
  signal.throwIfAborted();
  const exchange = work.request(nodeId, kind, '', timeoutMs);
  const iterator = exchange.answers[Symbol.asyncIterator]();
  const onAbort = (): void =>
    exchange.cancel(new ClusterError('CANCELLED', 'the client disconnected'));
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    const { done, value } = await withDeadline(clock, timeoutMs, what, iterator.next());
    return done === true ? undefined : value;
  } finally {
    signal.removeEventListener('abort', onAbort);
    exchange.cancel();
  }
}
