import type { Clock, Ms } from '#lib';
import type { PortState, WorkUp } from '#proto';
import type { FloatingAddresses } from '../addresses/port.ts';
import type { IngressProxy } from '../ingress/proxy-port.ts';
import type { HostFiles } from '../host/host-files.ts';
import type { Upgrader } from '../host/upgrade/upgrader.ts';
import type { ClusterVolumes } from '../volumes/cluster-volumes.ts';
import type { Mirrors } from '../volumes/mirror/lazy-mirrors-io.ts';
import type { OpenObject } from '../object-store/object-store.ts';
import type { VolumeStreams } from '../volumes/volume-streams.ts';
import type { Runtime } from '../runtime/port.ts';
import type { StreamServer } from '../streams/stream-server.ts';
import type { WorkStream } from '../session/session-port.ts';
import type { TaskView } from '../task/task-record.ts';
import type { UsageSampler } from '../usage/sampler.ts';
import type { NetworkDiagnostics } from './network-diagnostics.ts';

export interface ProxyAccess {
  readonly ingressProxy?: IngressProxy | undefined;
  readonly floatingAddresses?: FloatingAddresses | undefined;
  /** Omitted on a simulated host. */
  readonly probePort?: ((address: string, port: number) => Promise<PortState>) | undefined;
  /** The proxy's counts begin anew with each start of the agent. */
  readonly startedAtMs: Ms;
}

/** What the handler of a work request gets. */
export interface RequestContext {
  readonly nodeId: string;
  readonly runtime: Runtime;
  readonly clock: Clock;
  /** As they were when the request began. */
  readonly tasks: readonly TaskView[];
  readonly currentTasks: () => readonly TaskView[];
  readonly networkDiagnostics: NetworkDiagnostics | undefined;
  readonly upgrader: Upgrader | undefined;
  readonly streams: StreamServer | undefined;
  readonly files: HostFiles;
  readonly volumes: ClusterVolumes;
  readonly mirrors?: Mirrors | undefined;
  readonly volumeStreams: VolumeStreams | undefined;
  readonly openObject: OpenObject | undefined;
  readonly proxy: ProxyAccess;
  readonly usage: UsageSampler | undefined;
  readonly stream: WorkStream;
  /** Aborted when the request is cancelled. */
  readonly signal: AbortSignal;
}

/** Sends a message to the manager unless the request is cancelled. */
export async function sendUp(context: RequestContext, body: WorkUp['body']): Promise<void> {
  context.signal.throwIfAborted();
  await context.stream.send({ body });
}
