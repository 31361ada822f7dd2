import { ClusterError, newId, seededRandom } from '#lib';
import type { Ms, Random } from '#lib';
import { Node, NodeDescription, NodeSpec, NodeState, NodeStatus, Service } from '#proto';
import type { DescribedCluster, SimulateRequest } from '#proto';
import type { ImageIndex } from '#scheduler';
import { normaliseSpec, validateServiceSpec } from '#spec/validation';
import type { SimulatedState } from '../../monitoring/insight/simulate/index.ts';
import {
  SimulatedCluster,
  simulate,
  simulationLimits,
} from '../../monitoring/insight/simulate/index.ts';
import { validateNodeSpec } from '../../cluster/write-node.ts';
import { clusterOf } from '../../base/objects/refs.ts';
import { withJobStatus } from '../../leader/orchestrator/job-runs.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { isJob } from '../../base/tasks/job-config.ts';
import { isGlobal, replicasOf } from '../../base/tasks/service-config.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { unscoped } from '../../store/unscoped.ts';

const servicesMax = 1_000;

/** Simulates changes to the cluster or to a described one. Read-only; keeps no state. */
export function simulateHandlers({
  store,
  clock,
  images,
  needsQuorum = () => true,
}: ControlOptions): Pick<ControlHandlers, 'simulate'> {
  return {
    async simulate({ steps, cluster }: SimulateRequest, { signal }) {
      const { stepsMax } = simulationLimits;
      if (steps.length > stepsMax)
        throw new ClusterError(
          'INVALID_ARGUMENT',
          `too many steps (${steps.length}): use at most ${stepsMax}`,
        );
      // IDs break ties between nodes. A fixed seed makes the same request return the same result.
      const own = seededRandom(1);
      if (cluster === undefined) await store.readBarrier(signal);
      const state =
        cluster === undefined
          ? currentState(store.readSnapshot(), images)
          : described(cluster, own, clock.now());
      const simulated = await SimulatedCluster.of(state, clock, own, signal);
      return simulate(simulated, steps, { random: own, needsQuorum: needsQuorum(), signal });
    },
  };
}

/** Only callers who see all stacks may simulate, and the result has no specs. */
function currentState(shown: ReadTransaction, images: ImageIndex): SimulatedState {
  const image = unscoped(shown);
  return {
    nodes: image.list('node'),
    services: image.list('service'),
    tasks: image.list('task'),
    volumes: image.list('volume'),
    movesData: true,
    scheduling: clusterOf(image).spec?.scheduling,
    images,
  };
}

function described(cluster: DescribedCluster, random: Random, nowMs: Ms): SimulatedState {
  const { nodesMax, replicasMax } = simulationLimits;
  const nodes = nodesOf(cluster, random);
  if (cluster.services.length > servicesMax)
    throw new ClusterError('INVALID_ARGUMENT', `too many services: use at most ${servicesMax}`);
  let replicas = 0;
  const services = cluster.services.map((given) => {
    const spec = normaliseSpec(given);
    validateServiceSpec(spec);
    const service = Service.create({ id: newId(random), spec, specVersion: 1 });
    replicas += isGlobal(service) ? nodes.length : replicasOf(service);
    return isJob(service) ? withJobStatus(service, undefined, nowMs) : service;
  });
  if (replicas > replicasMax)
    throw new ClusterError('INVALID_ARGUMENT', `too many replicas: use at most ${replicasMax}`);
  if (nodes.length > nodesMax)
    throw new ClusterError('INVALID_ARGUMENT', `too many nodes: use at most ${nodesMax}`);
  const { scheduling } = cluster;
  return { nodes, services, tasks: [], volumes: [], movesData: true, scheduling };
}

function nodesOf({ nodes }: DescribedCluster, random: Random): readonly Node[] {
  const created: Node[] = [];
  for (const { name, count, spec = NodeSpec.create(), resources } of nodes) {
    validateNodeSpec(spec);
    const copies = Math.max(1, count);
    // One above the limit is enough to fail the check.
    for (let at = 1; at <= copies && created.length <= simulationLimits.nodesMax; at++) {
      const hostname = copies === 1 ? name : `${name}-${at}`;
      created.push(
        Node.create({
          id: newId(random),
          spec,
          status: NodeStatus.create({ state: NodeState.READY }),
          description: NodeDescription.create({ hostname, resources }),
        }),
      );
    }
  }
  return created;
}
