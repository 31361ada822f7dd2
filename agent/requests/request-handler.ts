import type { Clock, Logger, Metrics } from '#lib';
import { ClusterError, messageOf } from '#lib';
import type { WorkRequest } from '#proto';
import { WorkDone } from '#proto';
import type { OpenObject } from '../object-store/object-store.ts';
import type { VolumeStreams } from '../volumes/volume-streams.ts';
import type { Mirrors } from '../volumes/mirror/lazy-mirrors-io.ts';
import type { HostFiles } from '../host/host-files.ts';
import type { Upgrader } from '../host/upgrade/upgrader.ts';
import type { Runtime } from '../runtime/port.ts';
import type { ManagerClient, WorkStream } from '../session/session-port.ts';
import type { StreamServer } from '../streams/stream-server.ts';
import type { TaskView } from '../task/task-record.ts';
import type { UsageSampler } from '../usage/sampler.ts';
import type { ProxyAccess, RequestContext } from './request-context.ts';
import {
  checkRegistryLogin,
  findBlobs,
  listImages,
  loadImage,
  pruneImages,
  pullImage,
  readImage,
  removeImage,
  resolveImage,
} from './images.ts';
import { streamLogs } from './logs.ts';
import { checkProxy, probeAddress } from './proxy.ts';
import { readStats } from './stats.ts';
import { diagnoseNetworks, tracePackets } from './networks.ts';
import type { NetworkDiagnostics } from './network-diagnostics.ts';
import { upgrade } from './upgrade.ts';
import { readRecentUsage, readUsage } from './usage.ts';
import {
  changeLocalVolume,
  listBackups,
  readBackup,
  receiveVolume,
  removeVolume,
  sendVolume,
  storeBackup,
  uploadVolume,
} from './volumes.ts';
import { runBackupCommand, runRestic, serveFolder } from './backups.ts';
import { changeSizedVolume, followMirrors } from './sized-volumes.ts';

/** Maximum concurrent requests; more are rejected with LIMIT_EXCEEDED. */
export const requestsMax = 64;

export interface RequestHandlerOptions extends Omit<ProxyAccess, 'startedAtMs'> {
  readonly nodeId: string;
  readonly runtime: Runtime;
  readonly files: HostFiles;
  /** Omitted on a host that serves no streams. */
  readonly volumeStreams?: VolumeStreams;
  readonly mirrors?: Mirrors | undefined;
  readonly managerClient: ManagerClient;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  readonly tasks: () => readonly TaskView[];
  /** Omitted on a host without networks of its own. */
  readonly networkDiagnostics?: NetworkDiagnostics;
  /** Omitted on a simulated host. */
  readonly upgrader?: Upgrader;
  /** Omitted on a simulated host. */
  readonly openObject?: OpenObject;
  /** Omitted on a simulated host. */
  readonly streams?: StreamServer | undefined;
  /** Omitted if the node does not sample its usage. */
  readonly usage?: UsageSampler | undefined;
  /** Called when a request may have changed the host's images. */
  readonly imagesChanged?: () => void;
  /** The same for its local volumes. */
  readonly volumesChanged?: () => void;
}

/** Handles manager requests other than tasks: logs, images, network diagnostics. Each has its own stream. */
export class RequestHandler {
  readonly #options: RequestHandlerOptions;
  readonly #running = new Map<string, AbortController>();
  readonly #done;
  readonly #proxy: ProxyAccess;

  constructor(options: RequestHandlerOptions) {
    this.#options = options;
    const { ingressProxy, floatingAddresses, probePort, clock } = options;
    this.#proxy = {
      ingressProxy,
      floatingAddresses,
      probePort,
      startedAtMs: Math.round(clock.now()),
    };
    this.#done = options.metrics.counter(
      'tessera_agent_work_total',
      'Work requests from managers, by kind and outcome.',
      ['kind', 'outcome'],
    );
  }

  /** Idempotent by the request's id. */
  begin(request: WorkRequest): void {
    if (this.#running.has(request.id)) return;
    const controller = new AbortController();
    const isRefused = this.#running.size >= requestsMax;
    if (!isRefused) this.#running.set(request.id, controller);
    void this.#serve(request, controller, isRefused);
  }

  cancel(id: string): void {
    this.#running
      .get(id)
      ?.abort(new ClusterError('CANCELLED', 'the manager cancelled the request'));
  }

  /** Call on a new session: cancels the old session's requests. */
  reset(): void {
    for (const id of this.#running.keys()) this.cancel(id);
  }

  stop(): void {
    this.reset();
  }

  async #serve(
    request: WorkRequest,
    controller: AbortController,
    isRefused: boolean,
  ): Promise<void> {
    const { managerClient, log } = this.#options;
    const kind = request.kind?.kind ?? 'none';
    let stream: WorkStream | undefined;
    let outcome = 'ok';
    // Aborts any remaining work on completion. The stream itself must stay open until the response is sent.
    const over = new AbortController();
    const signal = AbortSignal.any([controller.signal, over.signal]);
    try {
      stream = managerClient.openWork(controller.signal);
      await stream.send({ body: { kind: 'id', id: request.id } });
      // Some handlers read the stream themselves; for the others, it is only read to detect that the manager closed it.
      if (!readsStream(request)) void this.#watch(request.id, stream);
      const done = await this.#answer(request, stream, signal, isRefused);
      if (done.errorCode !== '') outcome = 'refused';
      await stream.send({ body: { kind: 'done', done } });
    } catch (error) {
      outcome = 'failed';
      // Normal for logs: the client stopped reading.
      const level = controller.signal.aborted ? 'debug' : 'info';
      log[level]('work request aborted', { workId: request.id, kind, err: messageOf(error) });
      controller.abort(error);
    } finally {
      this.#running.delete(request.id);
      over.abort(new ClusterError('CANCELLED', 'the request is done'));
      stream?.close();
      this.#done.inc({ kind, outcome });
    }
  }

  async #watch(id: string, stream: WorkStream): Promise<void> {
    try {
      for await (const message of stream.incoming)
        this.#options.log.debug('unexpected message for a work request', {
          kind: message.body?.kind,
        });
    } catch (error) {
      this.#options.log.debug('work stream closed', { workId: id, err: messageOf(error) });
    }
    this.cancel(id);
  }

  /** Errors of the work itself are sent as its response. */
  async #answer(
    request: WorkRequest,
    stream: WorkStream,
    signal: AbortSignal,
    isRefused: boolean,
  ): Promise<WorkDone> {
    const { nodeId, runtime, clock, networkDiagnostics, upgrader, streams } = this.#options;
    const { openObject, usage } = this.#options;
    try {
      if (isRefused)
        throw new ClusterError(
          'LIMIT_EXCEEDED',
          `this node is already handling ${requestsMax} requests`,
        );
      const tasks = this.#options.tasks();
      const { volumeStreams, files, mirrors } = this.#options;
      const volumes = files.clusterVolumes;
      const data = {
        files,
        volumes,
        mirrors,
        volumeStreams,
        openObject,
        currentTasks: this.#options.tasks,
      };
      const parts = { networkDiagnostics, upgrader, streams, ...data, stream, proxy: this.#proxy };
      await perform(request, { nodeId, runtime, clock, tasks, usage, ...parts, signal });
      if (changesImages.has(request.kind?.kind)) this.#options.imagesChanged?.();
      if (request.kind?.kind === 'localVolume') this.#options.volumesChanged?.();
      return WorkDone.create();
    } catch (error) {
      const errorCode = error instanceof ClusterError ? error.code : 'INTERNAL';
      if (errorCode === 'INTERNAL')
        this.#options.log.error('work request failed', { workId: request.id, err: error });
      return WorkDone.create({ errorCode, error: messageOf(error) });
    }
  }
}

const streamReaders: ReadonlySet<string> = new Set([
  'loadImage',
  'upgrade',
  'receiveVolume',
  'storeBackup',
  'serveRepository',
]);

const readsStream = ({ kind }: WorkRequest): boolean =>
  kind?.kind === 'restic'
    ? kind.restic.repository?.isRemote === true
    : streamReaders.has(kind?.kind ?? '');

const changesImages: ReadonlySet<string | undefined> = new Set([
  'loadImage',
  'pullImage',
  'removeImage',
  'pruneImages',
]);

function perform(request: WorkRequest, context: RequestContext): Promise<void> {
  const { kind } = request;
  switch (kind?.kind) {
    case 'logs':
      return streamLogs(kind.logs, context);
    case 'readStats':
      return readStats(kind.readStats, context);
    case 'readUsage':
      return readUsage(kind.readUsage, context);
    case 'readRecentUsage':
      return readRecentUsage(kind.readRecentUsage, context);
    case 'checkProxy':
      return checkProxy(kind.checkProxy, context);
    case 'probeAddress':
      return probeAddress(kind.probeAddress, context);
    case 'loadImage':
      return loadImage(kind.loadImage, context);
    case 'pullImage':
      return pullImage(kind.pullImage, context);
    case 'listImages':
      return listImages(context);
    case 'readImage':
      return readImage(kind.readImage, context);
    case 'findBlobs':
      return findBlobs(kind.findBlobs, context);
    case 'removeImage':
      return removeImage(kind.removeImage, context);
    case 'diagnoseNetworks':
      return diagnoseNetworks(kind.diagnoseNetworks, context);
    case 'tracePackets':
      return tracePackets(kind.tracePackets, context);
    case 'checkRegistryLogin':
      return checkRegistryLogin(kind.checkRegistryLogin, context);
    case 'resolveImage':
      return resolveImage(kind.resolveImage, context);
    case 'pruneImages':
      return pruneImages(kind.pruneImages, context);
    case 'upgrade':
      return upgrade(kind.upgrade, context);
    case 'openStream':
      if (context.streams !== undefined) return context.streams.open(kind.openStream);
      throw new ClusterError('UNIMPLEMENTED', 'this node does not serve streams');
    case 'sendVolume':
      return sendVolume(kind.sendVolume, context);
    case 'receiveVolume':
      return receiveVolume(kind.receiveVolume, context);
    case 'removeVolume':
      return removeVolume(kind.removeVolume, context);
    case 'sizedVolume':
      return changeSizedVolume(kind.sizedVolume, context);
    case 'localVolume':
      return changeLocalVolume(kind.localVolume, context);
    case 'storeBackup':
      return storeBackup(kind.storeBackup, context);
    case 'listBackups':
      return listBackups(kind.listBackups, context);
    case 'readBackup':
      return readBackup(kind.readBackup, context);
    case 'restic':
      return runRestic(kind.restic, context);
    case 'serveRepository':
      return serveFolder(kind.serveRepository, context);
    case 'backupCommand':
      return runBackupCommand(kind.backupCommand, context);
    case 'uploadVolume':
      return uploadVolume(kind.uploadVolume, context);
    case 'mirrors':
      return followMirrors(kind.mirrors, context);
    case undefined:
      throw new ClusterError(
        'UNIMPLEMENTED',
        'this node does not support this request: update its tesserad',
      );
  }
}
