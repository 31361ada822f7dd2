/** A control API with a test store, and valid specs. */
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import type { Clock, Metrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import {
  ContainerSpec,
  NodeDescription,
  NodeRole,
  NodeSpec,
  NodeState,
  NodeStatus,
  ReplicatedMode,
  RootCa,
  ServiceSpec,
  TaskSpec,
} from '#proto';
import { GetClusterStatusResponse } from '#proto';
import { ImageIndex } from '#scheduler';
import { packBackup } from '#proto/backup-io';
import type { CallContext, Caller, Node } from '#proto';
import { certificateSigner } from '#manager/trust/ca/certificates-io';
import { controlHandlers } from '#manager/api/control';
import type { ControlHandlers, ControlOptions } from '#manager/api/options';
import type { ClusterStore } from '#manager/store/cluster-store';
import { AgentRequestRouter, hostsIn } from '#manager/base/agent-requests/router';
import type { CommitRingLimits } from '#manager/store/commit-ring';
import { aCluster, aNode } from './objects.ts';
import { makeTestStore } from './test-store.ts';

export interface TestControl {
  readonly control: ControlHandlers;
  readonly store: ClusterStore;
  readonly work: AgentRequestRouter;
}

export interface TestControlOptions extends Partial<ControlOptions> {
  readonly clock?: Clock;
  readonly metrics?: Metrics;
  readonly keep?: CommitRingLimits;
  /** Default: a new one. */
  readonly clusterStore?: ClusterStore;
}

/** The context of a call by local root, or by `caller`. */
export function aCall(
  caller: Caller = { kind: 'local' },
  signal: AbortSignal = new AbortController().signal,
): CallContext {
  return { caller, address: '', signal };
}

/** The store has a cluster object with a root certificate, and no nodes. */
export async function makeTestControl(options: TestControlOptions = {}): Promise<TestControl> {
  const clock = options.clock ?? systemClock();
  const { keep } = options;
  const store =
    options.clusterStore ?? makeTestStore({ clock, ...(keep === undefined ? {} : { keep }) }).store;
  const parts = { clock, random: seededRandom(1), log: silentLogger, metrics: silentMetrics };
  const work = new AgentRequestRouter({ ...parts, ...options, hostOf: hostsIn(store) });
  let tokens = 0;
  const control = controlHandlers({
    ...parts,
    store,
    work,
    images: new ImageIndex(),
    managerStatus: () => [],
    managerAddress: () => undefined,
    nodeId: 'm1',
    image: () => store.snapshot(),
    packBackup,
    canRemoveManager: () => undefined,
    expectRestart: () => undefined,
    handOver: () => Promise.resolve(false),
    clusterStatus: () => Promise.resolve(GetClusterStatusResponse.create()),
    makeSuccessor: (request) => certificateSigner.makeSuccessor(request),
    makeToken: (role) => `token-${role}-${++tokens}`,
    ...options,
  });
  const rootCa = RootCa.create({
    certificatePem: new TextEncoder().encode('certificate'),
    keyPem: new TextEncoder().encode('very secret key'),
    digest: 'digest',
    joinTokens: { worker: 'worker-secret', manager: 'manager-secret' },
  });
  const created = store.update((tx) => tx.create('cluster', { ...aCluster(), rootCa }));
  // With a virtual clock the caller decides when it is committed.
  if (options.clusterStore === undefined) await created;
  return { control, store, work };
}

/** A valid spec of a replicated service. */
export function aSpec(init: Partial<ServiceSpec> = {}): ServiceSpec {
  return ServiceSpec.create({
    name: 'web',
    task: TaskSpec.create({ containers: [ContainerSpec.create({ image: 'registry/web:1' })] }),
    mode: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas: 3 }) },
    ...init,
  });
}

/** `aSpec` with changes to its only container. */
export function withContainer(init: Partial<ContainerSpec>): ServiceSpec {
  const container = ContainerSpec.create({ image: 'registry/web:1', ...init });
  return aSpec({ task: TaskSpec.create({ containers: [container] }) });
}

/** A READY worker with this host name. */
export function aReadyNode(id: string, hostname: string, init: Partial<Node> = {}): Node {
  return aNode(id, {
    spec: NodeSpec.create({ role: NodeRole.WORKER }),
    description: NodeDescription.create({ hostname }),
    status: NodeStatus.create({ state: NodeState.READY }),
    ...init,
  });
}

/** Code and message of the error that `promise` rejects with. */
export async function refusal(promise: Promise<unknown>): Promise<string> {
  try {
    await promise;
    return 'accepted';
  } catch (error) {
    if (error instanceof Error && 'code' in error) return `${String(error.code)}: ${error.message}`;
    throw error;
  }
}
