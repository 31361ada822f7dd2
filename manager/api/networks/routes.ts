/** Lists routes, and has ingress nodes try their own ports and those of tasks. Read-only. */
import { ClusterError, mapBounded } from '#lib';
import { PortState, ProbeRoutesResponse, RouteProbe, WorkCheckProxy } from '#proto';
import { askProxy } from '../../base/agent-requests/ask-proxy.ts';
import { proxyPorts } from '../../ingress/routes.ts';
import { ingressNodes, listRoutes, taskTargets } from '../../monitoring/insight/route-status.ts';
import type { ProbeTarget } from '../../monitoring/insight/route-status.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';

const servicesMax = 50;
const nodesMax = 64;
const concurrentNodesMax = 32;
/** Of those nodes, this many connect to tasks. */
const nodesForTasks = 3;

const ownPorts: readonly ProbeTarget[] = proxyPorts.map((port) => ({
  serviceId: '',
  taskName: '',
  address: '127.0.0.1',
  port,
}));

export function routeHandlers(
  options: ControlOptions,
): Pick<ControlHandlers, 'listRoutes' | 'probeRoutes'> {
  const { store, clock } = options;
  const probe = async (
    nodeId: string,
    targets: readonly ProbeTarget[],
    signal: AbortSignal,
  ): Promise<RouteProbe[]> => {
    const checkProxy = WorkCheckProxy.create({
      probes: targets.map(({ address, port }) => ({ address, port })),
    });
    const states = (await askProxy(options, nodeId, checkProxy, signal))?.probes ?? [];
    return targets.map(({ serviceId, taskName, port }, at) =>
      RouteProbe.create({
        nodeId,
        serviceId,
        taskName,
        port,
        state: states[at] ?? PortState.UNKNOWN,
      }),
    );
  };
  return {
    async listRoutes(request, { signal }) {
      await store.readBarrier(signal);
      return store.view((tx) => listRoutes(tx, request, clock.now()));
    },
    async probeRoutes({ serviceIds }, { signal }) {
      if (serviceIds.length > servicesMax)
        throw new ClusterError('INVALID_ARGUMENT', `specify at most ${servicesMax} services`);
      await store.readBarrier(signal);
      const plan = store.view((tx) => {
        const withTasks = [...ownPorts, ...taskTargets(tx, serviceIds)];
        return ingressNodes(tx)
          .filter(({ isIngress, isReady }) => isIngress && isReady)
          .slice(0, nodesMax)
          .map(({ nodeId }, at) => ({
            nodeId,
            targets: at < nodesForTasks ? withTasks : ownPorts,
          }));
      });
      const probes = await mapBounded(plan, concurrentNodesMax, ({ nodeId, targets }) =>
        probe(nodeId, targets, signal),
      );
      return ProbeRoutesResponse.create({ probes: probes.flat() });
    },
  };
}
