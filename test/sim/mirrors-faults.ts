/** What goes wrong in the world `mirrors`, and what its user does. Each fault ends by itself, or at `heal`. */
import { abandonMove } from '#manager/volumes/volume-changes';
import { VolumeMove, VolumeMovePhase } from '#proto';
import type { Volume } from '#proto';
import type { MirrorsCluster } from './mirrors-cluster.ts';
import { volumeId } from './mirrors-files.ts';
import type { MirrorsHost } from './mirrors-host.ts';

export class MirrorFaults {
  readonly #cluster: MirrorsCluster;
  readonly #ends = new Set<() => void>();

  constructor(cluster: MirrorsCluster) {
    this.#cluster = cluster;
  }

  kinds(): readonly (() => void)[] {
    const cluster = this.#cluster;
    const onHost = (fault: (host: MirrorsHost) => void) => (): void => fault(this.#victim());
    return [
      onHost((host) => this.#cut(host, [this.#victim().id])),
      onHost((host) => this.#cut(host, ['leader'])),
      onHost((host) => this.#cut(host, ['leader', ...cluster.hosts.map(({ id }) => id)])),
      onHost((host) => this.#switchOff(host, false)),
      onHost((host) => this.#switchOff(host, true)),
      onHost((host) => this.#killDaemon(host)),
      onHost((host) => this.#fillDisk(host)),
      onHost((host) => this.#failDisk(host)),
      onHost((host) => this.#repeatOrder(host)),
      onHost(({ id }) => {
        cluster.trace(`FAULT the session of ${id} is slow`);
        cluster.slowUntilMs.set(id, cluster.clock.monotonic() + cluster.random.below(20_000));
      }),
      () => this.#loseQuorum(),
      () => this.#restore(),
      () => this.#move(this.#victim()),
      () => this.#move(this.#pick(cluster.hosts)),
      () => this.setCopies(1 + cluster.random.below(2)),
      () => {
        cluster.trace('FAULT five minutes pass');
        cluster.clock.jumpedMs += 300_000;
      },
    ];
  }

  heal(): void {
    for (const end of this.#ends) end();
    this.#cluster.slowUntilMs.clear();
  }

  setCopies(copies: number): void {
    this.#asUser(`copies ${copies}`, (volume) => {
      const { spec } = volume;
      return spec?.storage
        ? {
            ...volume,
            failedOperation: undefined,
            spec: { ...spec, storage: { ...spec.storage, copies } },
          }
        : volume;
    });
  }

  #pick<T>(all: readonly T[]): T {
    return all[this.#cluster.random.below(all.length)] as T;
  }

  /** Mostly one with a copy. */
  #victim(): MirrorsHost {
    const { volume, hosts } = this.#cluster;
    const { nodeId, mirror } = volume;
    const id = this.#pick([nodeId, nodeId, mirror?.secondaryId, mirror?.secondaryId, '']);
    return this.#cluster.host(id) ?? this.#pick(hosts);
  }

  #last(what: string, undo: () => void): void {
    const cluster = this.#cluster;
    const end = (): void => {
      if (!this.#ends.delete(end)) return;
      cluster.trace(`END of: ${what}`);
      undo();
      cluster.network.changed();
    };
    cluster.trace(`FAULT ${what}`);
    this.#ends.add(end);
    cluster.network.changed();
    cluster.clock.after(500 + cluster.random.below(this.#pick([2_000, 10_000, 45_000])), end);
  }

  #cut(host: MirrorsHost, others: readonly string[]): void {
    const { cuts } = this.#cluster;
    const ways = this.#pick([['up'], ['down'], ['up', 'down'], ['up', 'down']] as const);
    const links = others.flatMap((id) =>
      ways.map((way) => (way === 'up' ? `${host.id}>${id}` : `${id}>${host.id}`)),
    );
    cuts.push(...links);
    if (others.includes('leader')) this.#cluster.breakSession(host, ...ways);
    this.#last(`cut ${links.join(' ')}`, () => {
      for (const link of links) cuts.splice(cuts.indexOf(link), 1);
    });
  }

  #switchOff(host: MirrorsHost, isClean: boolean): void {
    if (!host.isOn) return;
    this.#last(`${host.id} ${isClean ? 'reboots' : 'loses power'}`, () => host.boot());
    this.#cluster.breakSession(host, 'up', 'down');
    host.switchOff(isClean);
  }

  #killDaemon(host: MirrorsHost): void {
    this.#last(`tesserad on ${host.id} is killed`, () => host.startDaemon());
    this.#cluster.endSession(host);
    host.killDaemon();
  }

  #fillDisk(host: MirrorsHost): void {
    const set = (isFull: boolean): void => {
      host.folder.isFull = isFull;
      this.#cluster.onFilesChange(host);
    };
    set(true);
    this.#last(`the disk of ${host.id} is full`, () => set(false));
  }

  #failDisk({ id, drbd }: MirrorsHost): void {
    drbd.disk.isFailing = true;
    this.#last(`the disk of ${id} fails`, () => void (drbd.disk.isFailing = false));
  }

  /** The node has a session with a deposed leader for a moment. */
  #repeatOrder(host: MirrorsHost): void {
    const cluster = this.#cluster;
    const sent = cluster.orders.filter(({ nodeId }) => nodeId === host.id);
    if (sent.length === 0) return;
    const { work } = this.#pick(sent.slice(-this.#pick([3, 10, 100])));
    const { role, mirror } = work.orders[0] ?? {};
    cluster.trace(`FAULT ${host.id} gets role ${role} of ${mirror?.sinceEpoch}.${mirror?.epoch}`);
    this.#cut(host, ['leader']);
    cluster.endSession(host);
    const reports = host.keeper?.follow(work, new AbortController().signal);
    void reports?.next().then(() => reports.return(undefined));
  }

  #loseQuorum(): void {
    if (!this.#cluster.hasLeader) return;
    this.#cluster.depose();
    this.#last('there is no leader', () => this.#cluster.elect());
  }

  /** From a backup, which has no mirrors, or with --force-new-cluster on a manager that was behind. */
  #restore(): void {
    const cluster = this.#cluster;
    const old = this.#pick(cluster.records.slice(-this.#pick([5, 30, 1_000])));
    const isBackup = cluster.random.below(2) === 0 || old.mirror === undefined;
    const nowMs = cluster.clock.now();
    cluster.trace(`FAULT ${isBackup ? 'restore' : 'new cluster'}`);
    cluster.depose();
    cluster.orders.length = 0;
    this.#last('the managers start', () => cluster.elect());
    cluster.write((tx) => {
      const lost = isBackup ? { mirror: undefined, move: undefined, operation: undefined } : {};
      const search = { startedAtMs: nowMs, formerManagers: [] };
      tx.update('volume', { ...old, ...lost, search, meta: tx.get('volume', volumeId)?.meta });
      for (const one of isBackup ? [...tx.list('cluster')] : [])
        tx.update('cluster', { ...one, restoredAtMs: nowMs });
      for (const node of [...tx.list('node')])
        tx.update('node', { ...node, description: undefined });
    });
  }

  #move({ id: nodeId }: MirrorsHost): void {
    this.#asUser(`move to ${nodeId}`, (volume) => {
      if (volume.move !== undefined) return abandonMove(volume);
      if (
        [nodeId, ''].includes(volume.nodeId) ||
        volume.isFresh ||
        (volume.operation ?? volume.search)
      )
        return volume;
      const fields = { startedAtMs: this.#cluster.clock.now(), phase: VolumeMovePhase.AHEAD };
      return { ...volume, move: VolumeMove.create({ ...fields, nodeId, isRequested: true }) };
    });
  }

  #asUser(what: string, change: (volume: Volume) => Volume): void {
    if (!this.#cluster.hasLeader) return;
    this.#cluster.trace(`USER ${what}`);
    this.#cluster.changeVolume(change);
  }
}
