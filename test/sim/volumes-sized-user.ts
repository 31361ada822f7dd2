/** What the user of the world `volumes` does with sizes, snapshots, clones and standby copies. */
import type { Ms, Random } from '#lib';
import { ControlService, isMissing, isUserSnapshot, snapshotsOf } from '#proto';
import type { Snapshot, Volume } from '#proto';
import { check } from './sim-failure.ts';
import type { Outcome, SimTsctl } from './sim-tsctl.ts';
import type { Machine, VolumesCluster } from './volumes-cluster.ts';
import { longMs } from './volumes-faults.ts';
import type { VolumeFaults } from './volumes-faults.ts';
import { textOf } from './volumes-records.ts';
import { pairNames } from './volumes-states.ts';

/** Longer than it takes to notice a lost node and to fail over. */
const failoverMs: Ms = longMs + 20_000;
/** The node is known to be down by then. */
const decisionMs: Ms = 30_000;

interface Shared {
  readonly tsctl: SimTsctl;
  readonly names: readonly string[];
  /** Restores an archive into the volume. */
  readonly restore: (name: string) => Promise<void>;
}

export class SizedUser {
  readonly #cluster: VolumesCluster;
  readonly #faults: VolumeFaults;
  readonly #random: Random;
  readonly #tsctl: SimTsctl;
  readonly #names: readonly string[];
  readonly #restore: Shared['restore'];
  #count = 0;

  constructor(
    cluster: VolumesCluster,
    faults: VolumeFaults,
    random: Random,
    { tsctl, names, restore }: Shared,
  ) {
    this.#cluster = cluster;
    this.#faults = faults;
    this.#random = random;
    this.#tsctl = tsctl;
    this.#names = names;
    this.#restore = restore;
  }

  /** One function for each kind of operation. */
  kinds(): readonly (() => Promise<unknown>)[] {
    const name = (): string => this.#pick([...this.#names, 'db', 'pg']);
    const every = (): string => this.#pick(['none', '3s', '20s']);
    return [
      () => this.#update(name(), ''),
      () => this.#update(name(), ` --standby-every ${every()}`),
      () => this.#update(name(), ` --snapshot-every ${this.#pick(['none', '1m'])}`),
      () => this.#snapshot(name()),
      () => this.#snapshotWhileMoving(name()),
      () => this.#removeSnapshot(name()),
      () => this.#restoreSnapshot(name()),
      () => this.#rollBackWithData(),
      () => this.#clone(name()),
      () => this.#adoptStandby(name()),
      () => this.#loseNodeOf(name()),
      () => this.#loseNodeWhileMoving(),
    ];
  }

  /**
   * What a person does for a volume whose data the managers cannot find: names a node with a copy, the newest if that
   * exists, or else restores an archive.
   */
  async recover(name: string): Promise<void> {
    const { machines, records, states } = this.#cluster;
    const volume = this.#volume(name);
    if (volume === undefined || !this.#needsPerson(volume)) return;
    const { id } = volume;
    const hasAll = ({ disk }: Machine): boolean =>
      records.current(name).some((one) => disk.read(id) === textOf(one));
    const hasSome = ({ disk }: Machine): boolean =>
      (disk.state(id)?.phase ?? 'receiving') !== 'receiving' || disk.standby(id) !== undefined;
    const holder = machines.filter(hasSome).find(hasAll) ?? machines.find(hasSome);
    if (holder === undefined) return this.#restore(name);
    states.chosen(name);
    records.mayReturn(id, holder.disk.read(id) ?? '', true);
    await this.#adoptStandby(name, holder.host.id);
  }

  #needsPerson(volume: Volume): boolean {
    const node = this.#cluster.view((tx) => tx.get('node', volume.nodeId));
    if (volume.search !== undefined) return true;
    if (volume.nodeId === '' || (node !== undefined && !isMissing(volume, node))) return false;
    const [first, second] = pairNames.map((name) => this.#volume(name));
    const failsOver =
      pairNames.includes(volume.spec?.name ?? '') &&
      first?.nodeId === second?.nodeId &&
      first?.standby?.snapshot === second?.standby?.snapshot &&
      [first, second].every((one) =>
        this.#machineOf(one?.standby?.nodeId)?.disk.standby(one?.id ?? ''),
      );
    return !failsOver;
  }

  #pick<const T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)] as T;
  }

  async #run(line: string): Promise<Outcome> {
    return (await this.#tsctl.run(line)).outcome;
  }

  #volume(name: string): Volume | undefined {
    return this.#cluster.view((tx) => tx.byName('volume', name));
  }

  #machineOf(nodeId: string | undefined): Machine | undefined {
    return this.#cluster.machines.find(({ host }) => host.id === nodeId);
  }

  /** Those that users see. */
  #snapshotsOf(volume: Volume | undefined): readonly (Snapshot & { readonly data: string })[] {
    const all = (volume && this.#cluster.states.homeOf(volume)?.snapshots(volume.id)) ?? {};
    return snapshotsOf(Object.keys(all))
      .filter(isUserSnapshot)
      .map((one) => ({ ...one, data: all[one.id] ?? '' }));
  }

  /** A folder is converted. Another volume grows, unless there are flags. */
  async #update(name: string, flags: string): Promise<void> {
    const { storage } = this.#volume(name)?.spec ?? {};
    const size = storage === undefined || flags === '' ? ` --size ${256 + ++this.#count}M` : '';
    await this.#run(
      `volume update --detach${size}${storage?.filesystem === 'ext4' ? '' : flags} ${name}`,
    );
  }

  async #snapshot(name: string): Promise<void> {
    const { states, clock } = this.#cluster;
    const [volume, snapshot, atMs] = [this.#volume(name), `s${++this.#count}`, clock.now()];
    const outcome = await this.#run(`volume snapshot create ${name} ${snapshot}`);
    if (outcome !== 'done' || volume === undefined) return;
    states.snapshotTaken(volume, snapshot);
    const data = this.#snapshotsOf(volume).find((one) => one.name === snapshot)?.data;
    check(
      data === undefined || states.since(volume.id, atMs).includes(data),
      () => `snapshot ${snapshot} of ${name} has the earlier state '${data}'`,
    );
  }

  async #snapshotWhileMoving(name: string): Promise<void> {
    const { machines, clock } = this.#cluster;
    await this.#run(`volume move --detach ${name} ${this.#pick(machines).host.id}`);
    for (let count = 0; count < 6 && this.#volume(name)?.move !== undefined; count++) {
      await clock.advance(this.#random.below(3_000));
      await this.#snapshot(name);
    }
  }

  async #removeSnapshot(name: string): Promise<void> {
    const volume = this.#volume(name);
    const snapshot = this.#snapshotsOf(volume).find(({ kind }) => kind === 'manual');
    if (volume === undefined || snapshot === undefined) return;
    this.#cluster.states.snapshotRemoved(volume.id, snapshot.name);
    await this.#run(`volume snapshot rm ${name}@${snapshot.name}`);
  }

  async #restoreSnapshot(name: string): Promise<void> {
    if (this.#snapshotsOf(this.#volume(name)).length === 0) await this.#snapshot(name);
    await this.#cluster.clock.advance(this.#random.below(2_000));
    const all = this.#snapshotsOf(this.#volume(name));
    if (all.length === 0) return;
    const { id } = this.#pick(all);
    const isAll = pairNames.includes(name) && this.#random.below(3) > 0;
    await this.#returning(
      isAll ? pairNames : [name],
      (one) => one.id === id,
      `volume snapshot restore --detach ${isAll ? '--all' : '--only'} ${name} ${id}`,
    );
  }

  #rollBackWithData(): Promise<void> {
    const isOfRevision = ({ kind }: Snapshot): boolean => ['deployment', 'restore'].includes(kind);
    return this.#returning(['shop_data'], isOfRevision, 'stack rollback --detach --with-data shop');
  }

  /** Runs a command with which the user asks for the data of such a snapshot. */
  async #returning(
    names: readonly string[],
    isMeant: (snapshot: Snapshot) => boolean,
    line: string,
  ): Promise<void> {
    const { records, states } = this.#cluster;
    const withdrawals = names.flatMap((name) => {
      const volume = this.#volume(name);
      return this.#snapshotsOf(volume)
        .filter(isMeant)
        .map(({ data }) => records.mayReturn(volume?.id ?? '', data, false));
    });
    if ((await this.#run(line)) === 'refused') for (const withdraw of withdrawals) withdraw();
    else for (const name of names) states.chosen(name);
  }

  async #clone(name: string): Promise<void> {
    const { states, clock, machines } = this.#cluster;
    const earlier = this.#cluster
      .view((tx) => [...tx.list('volume')])
      ?.find(({ spec }) => spec?.name.startsWith('clone'));
    if (earlier !== undefined && this.#random.below(2) === 0)
      await this.#run(`volume rm ${earlier.spec?.name}`);
    const source = this.#volume(name);
    if (source === undefined) return;
    const snapshot = this.#random.below(2) === 0 ? this.#snapshotsOf(source)[0] : undefined;
    const clone = `clone${++this.#count}`;
    states.clones.set(clone, { sourceId: source.id, atMs: clock.now(), data: snapshot?.data });
    const node = this.#random.below(2) === 0 ? '' : ` --node ${this.#pick(machines).host.id}`;
    await this.#run(
      `volume clone --detach${node} ${name}${snapshot ? `@${snapshot.id}` : ''} ${clone}`,
    );
  }

  async #adoptStandby(ref: string, nodeRef = ''): Promise<void> {
    const { states } = this.#cluster;
    const wasAsked = states.adopting.has(ref);
    states.adopting.add(ref);
    const outcome = await this.#tsctl.call(`tsctl volume adopt ${ref} ${nodeRef}`, (connection) =>
      connection.call(ControlService.adoptVolume, { ref, nodeRef }),
    );
    if (outcome !== 'refused') states.chosen(ref);
    if (outcome !== 'unknown' && !wasAsked) states.adopting.delete(ref);
  }

  /** For a while or for ever. Volumes that do not fail over by themselves get the user's decision. */
  async #loseNodeOf(name: string): Promise<void> {
    const { clock, machines } = this.#cluster;
    const machine = this.#machineOf(this.#volume(name)?.nodeId);
    if (machine === undefined || (machine.isManager && machines[1]?.isManager !== true)) return;
    if (machine.isManager || this.#random.below(2) === 0) this.#faults.lose(machine, failoverMs);
    else {
      this.#cluster.trace(`${machine.host.id} is destroyed`);
      await this.#cluster.replace(machine);
    }
    await clock.advance(decisionMs);
    if (pairNames.includes(name) || name === 'cache') await clock.advance(failoverMs - decisionMs);
    else if (this.#random.below(2) === 0) await this.#adoptStandby(name);
    else await this.#restore(name);
  }

  /** The passes of a move to the standby's node change that copy, for one volume at a time. */
  async #loseNodeWhileMoving(): Promise<void> {
    const { clock, machines } = this.#cluster;
    const standby = this.#machineOf(this.#volume('pg')?.standby?.nodeId);
    const { host, disk } = this.#pick([standby, standby, undefined]) ?? this.#pick(machines);
    const homeId = this.#volume('pg')?.nodeId;
    const arrived = (): string =>
      pairNames
        .flatMap((name) => this.#volume(name) ?? [])
        .map(({ id, nodeId }) => `${nodeId} ${disk.standby(id)}`)
        .join();
    await this.#run(`volume move --detach pg ${host.id}`);
    const isMoving = (name: string): boolean => this.#volume(name)?.move !== undefined;
    for (let count = this.#random.below(5); count >= 0; count--) {
      const [before, endMs] = [arrived(), clock.monotonic() + 5_000];
      while (arrived() === before && pairNames.some(isMoving) && clock.monotonic() < endMs)
        await clock.advance(20);
    }
    await this.#loseNodeOf(pairNames.find((name) => this.#volume(name)?.nodeId === homeId) ?? 'pg');
  }
}
