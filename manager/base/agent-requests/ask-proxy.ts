import { hasCode } from '#lib';
import type { Ms } from '#lib';
import type { ProxyReport, WorkCheckProxy } from '#proto';
import { firstAnswer } from './first-answer.ts';

const timeoutMs: Ms = 5_000;

/** Has a node try ports and read the counters of its proxy. Undefined if it does not answer in time. */
export async function askProxy(
  options: Parameters<typeof firstAnswer>[0],
  nodeId: string,
  checkProxy: WorkCheckProxy,
  signal: AbortSignal,
): Promise<ProxyReport | undefined> {
  const limits = { what: 'trying ports', timeoutMs, signal };
  const answer = await firstAnswer(
    options,
    nodeId,
    { kind: 'checkProxy', checkProxy },
    limits,
  ).catch((error: unknown) => {
    if (signal.aborted || hasCode(error, 'NOT_LEADER')) throw error;
  });
  return answer?.kind === 'proxyReport' ? answer.proxyReport : undefined;
}
