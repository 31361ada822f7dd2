import { ClusterError, parseIpAddress } from '#lib';
import { PortState, ProxyReport } from '#proto';
import type { PortProbe, WorkCheckProxy, WorkProbeAddress } from '#proto';
import { sendUp } from './request-context.ts';
import type { RequestContext } from './request-context.ts';

/** They run at the same time. */
const probesMax = 256;

/** Tasks that this node's proxy does not know are omitted. */
export async function checkProxy(request: WorkCheckProxy, context: RequestContext): Promise<void> {
  const { ingressProxy, probePort, startedAtMs } = context.proxy;
  if (request.probes.length > probesMax)
    throw new ClusterError('LIMIT_EXCEEDED', `a node tries at most ${probesMax} ports at once`);
  const probe = async ({ address, port }: PortProbe): Promise<PortState> =>
    probePort === undefined || parseIpAddress(address) === undefined
      ? PortState.UNKNOWN
      : await probePort(address, port);
  const probes = await Promise.all(request.probes.map(probe));
  const stats = request.taskIds.length > 0 ? await ingressProxy?.stats() : undefined;
  const tasks = request.taskIds.flatMap((taskId) => {
    const counts = stats?.tasks.get(taskId);
    return counts === undefined ? [] : [{ taskId, ...counts }];
  });
  const proxyReport = ProxyReport.create({ agentStartedAtMs: startedAtMs, tasks, probes });
  await sendUp(context, { kind: 'proxyReport', proxyReport });
}

export async function probeAddress(
  request: WorkProbeAddress,
  context: RequestContext,
): Promise<void> {
  const addressProbe = await context.proxy.floatingAddresses?.probe(request);
  if (addressProbe === undefined)
    throw new ClusterError('UNIMPLEMENTED', 'this node does not support floating addresses');
  await sendUp(context, { kind: 'addressProbe', addressProbe });
}
