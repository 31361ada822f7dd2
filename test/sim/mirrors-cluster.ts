/**
 * Hosts, and a leader with the real `MirrorLoop` and `planVolume` on a store without Raft. The dispatcher and the
 * orchestrator are reduced to what concerns one volume with one task.
 */
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import type { Ms, Random } from '#lib';
import type { WriteTransaction } from '#manager/store/types';
import { isLeaving } from '#manager/base/tasks/volume-location';
import { lastUsedCopies } from '#manager/volumes/find-data';
import { MirrorLoop } from '#manager/volumes/mirror/mirror-loop';
import { planVolume } from '#manager/volumes/plan-volume';
import { abandonMove, startEmpty, withoutCopy } from '#manager/volumes/volume-changes';
import { Availability, MirrorPhase, NodeDescription, NodeSpec, NodeState } from '#proto';
import { NodeStatus, TaskState, TaskStatus, TaskVolume, VolumeReport } from '#proto';
import type { Node, Volume, WorkMirrors } from '#proto';
import { DrbdNetwork } from '#test/_support/drbd-network';
import { aCluster, aNode, aTask } from '#test/_support/objects';
import { aSizedVolume } from '#test/_support/sized-objects';
import { makeTestStore } from '#test/_support/test-store';
import { VirtualClock } from '#test/_support/virtual-clock';
import { volumeDisk, volumeId } from './mirrors-files.ts';
import { MirrorsHost } from './mirrors-host.ts';
import type { Surroundings } from './mirrors-host.ts';
import { Ledger } from './mirrors-ledger.ts';
import { Session } from './mirrors-session.ts';
import { Trace } from './sim-trace.ts';

const tickMs: Ms = 1_000;
const downAfterMs: Ms = 8_000;

/** Its wall clock can jump, so that the leader's deadlines of minutes pass. */
class JumpingClock extends VirtualClock {
  jumpedMs: Ms = 0;

  override now(): Ms {
    return super.now() + this.jumpedMs;
  }
}

export class MirrorsCluster implements Surroundings {
  readonly clock = new JumpingClock();
  readonly events = new Trace(400);
  readonly ledger = new Ledger();
  readonly random: Random;
  readonly network: DrbdNetwork;
  readonly pace: Surroundings['pace'];
  readonly hosts: readonly MirrorsHost[];
  readonly store = makeTestStore({ clock: this.clock, isFrozen: false, commitDelayMs: 20 }).store;
  /** "FROM>TO", with `leader` for the managers. A link that is cut several times is listed as often. */
  readonly cuts: string[] = [];
  /** By node id. */
  readonly sessions = new Map<string, Session>();
  readonly slowUntilMs = new Map<string, Ms>();
  /** Every record and every order so far. */
  readonly records: Volume[] = [];
  readonly orders: { readonly nodeId: string; readonly work: WorkMirrors }[] = [];
  /** Counts the lines of the trace, except for writes. */
  changeCount = 0;
  #loop: MirrorLoop | undefined;
  readonly #heardAtMs = new Map<string, Ms>();
  readonly #described = new Map<string, string>();
  #taskCount = 0;

  constructor(seed: number) {
    const random = seededRandom(seed);
    const pick = (...all: readonly number[]): number => all[random.below(all.length)] ?? 0;
    this.random = random;
    this.pace = {
      stepMs: pick(20, 100, 400),
      blockMs: pick(50, 1_000, 4_000),
      writeMs: pick(600, 2_000, 8_000),
    };
    this.network = new DrbdNetwork(this.clock, random, (from, to) => this.#reaches(from, to));
    const ids = ['n1', 'n2', 'n3', 'n4'].slice(0, pick(3, 4));
    this.hosts = ids.map((id) => new MirrorsHost(id, this));
  }

  get volume(): Volume {
    return this.records.at(-1) ?? aSizedVolume();
  }

  get nodes(): readonly Node[] {
    return [...this.store.readSnapshot().list('node')];
  }

  get hasLeader(): boolean {
    return this.#loop !== undefined;
  }

  host(id: string | undefined): MirrorsHost | undefined {
    return this.hosts.find((host) => host.id === id);
  }

  trace(text: string): void {
    if (!text.includes('acknowledges')) this.changeCount++;
    this.events.add(this.clock.monotonic(), text);
  }

  start(): void {
    const note = (volume: Volume): void => {
      const [before, after] = [describe(this.volume), describe(volume)];
      this.records.push(volume);
      if (before !== after) this.trace(`RECORD ${after}`);
    };
    this.store.watch(
      ({ events }) => {
        for (const event of events) if (event.table === 'volume') note(event.object);
      },
      { name: 'records' },
    );
    this.write((tx) => {
      const spec = NodeSpec.create({ availability: Availability.ACTIVE });
      tx.create('cluster', aCluster());
      for (const { id } of this.hosts) tx.create('node', aNode(id, { spec }));
      tx.create('volume', startEmpty(aSizedVolume({}, { ...volumeDisk, copies: 2 }), 'n1'));
    });
    for (const host of this.hosts) host.boot();
    this.elect();
    this.clock.after(100, () => this.#tick());
  }

  write(change: (tx: WriteTransaction) => void): void {
    this.store.update(change).catch((error: unknown) => this.ledger.fail(String(error)));
  }

  changeVolume(change: (volume: Volume, nodes: readonly Node[]) => Volume): void {
    this.write((tx) => {
      const volume = tx.get('volume', volumeId);
      const next = volume && change(volume, [...tx.list('node')]);
      if (next !== undefined && next !== volume) tx.update('volume', next);
    });
  }

  elect(): void {
    if (this.#loop !== undefined) return;
    const { clock, random, store } = this;
    for (const { id } of this.hosts) this.#heardAtMs.set(id, clock.monotonic());
    this.#loop = new MirrorLoop({
      ...{ clock, random, store, log: silentLogger, metrics: silentMetrics },
      transfers: { pull: () => Promise.resolve() },
      work: {
        isConnected: (id) => this.sessions.has(id),
        request: (nodeId, request) => {
          const [session, host] = [this.sessions.get(nodeId), this.host(nodeId)];
          if (request.kind !== 'mirrors' || session === undefined) throw new Error('no session');
          const keeper = host?.keeper;
          this.orders.push({ nodeId, work: request.mirrors });
          return session.request(nodeId, request.mirrors, () =>
            host?.keeper === keeper ? keeper : undefined,
          );
        },
      },
    });
    this.#loop.start();
  }

  depose(): void {
    void this.#loop?.stop();
    this.#loop = undefined;
    for (const host of this.hosts) this.endSession(host);
  }

  endSession(host: MirrorsHost): void {
    this.sessions.get(host.id)?.end();
    this.sessions.delete(host.id);
    host.hasSession = false;
  }

  /** Nothing passes this way any more, and both sides notice after a while. */
  breakSession(host: MirrorsHost, ...ways: readonly ('up' | 'down')[]): void {
    const session = this.sessions.get(host.id);
    if (session === undefined) return;
    for (const way of ways) session.cut[way] = true;
    this.clock.after(this.random.below(6_000), () => {
      if (!session.isOver) this.endSession(host);
    });
  }

  onFilesChange(host: MirrorsHost): void {
    const { id, folder } = host;
    const volumeReport = VolumeReport.create({
      copies: folder.copies(),
      filesystems: [volumeDisk.filesystem],
      freeBytes: folder.isFull ? 0 : 2 ** 30,
      canMirror: true,
    });
    const text = JSON.stringify(volumeReport);
    if (text === this.#described.get(id)) return;
    this.#described.set(id, text);
    const description = NodeDescription.create({ hostname: id, volumeReport });
    this.sessions.get(id)?.send('up', () => this.#changeNode(id, { description }));
  }

  #reaches(fromId: string, toId: string): boolean {
    const [from, to] = [this.host(fromId), this.host(toId)];
    if (!from?.publicKey || !to?.publicKey || this.cuts.includes(`${fromId}>${toId}`)) return false;
    return from.peerKeys.get(toId) === to.publicKey && to.peerKeys.get(fromId) === from.publicKey;
  }

  #changeNode(id: string, change: Partial<Node>): void {
    this.write((tx) => {
      const node = tx.get('node', id);
      if (node !== undefined) tx.update('node', { ...node, ...change });
    });
  }

  #tick(): void {
    this.clock.after(tickMs, () => this.#tick());
    if (!this.hasLeader) return;
    for (const host of this.hosts) this.#dispatch(host);
    this.write((tx) => {
      this.#planVolume(tx);
      this.#orchestrate(tx);
    });
  }

  #dispatch(host: MirrorsHost): void {
    const { id } = host;
    const { clock, random } = this;
    const isCut = this.cuts.includes(`${id}>leader`) || this.cuts.includes(`leader>${id}`);
    if (!this.sessions.has(id) && host.keeper !== undefined && !isCut && random.below(3) > 0) {
      const isSlow = (): boolean => clock.monotonic() < (this.slowUntilMs.get(id) ?? 0);
      this.sessions.set(id, new Session(clock, () => random.below(isSlow() ? 5_000 : 30)));
      host.hasSession = true;
      this.#described.delete(id);
      this.onFilesChange(host);
    }
    const session = this.sessions.get(id);
    const isHeard = session?.cut.up === false;
    if (isHeard) this.#heardAtMs.set(id, clock.monotonic());
    const image = this.store.readSnapshot();
    const isDown = clock.monotonic() > (this.#heardAtMs.get(id) ?? 0) + downAfterMs;
    const state = isDown ? NodeState.DOWN : NodeState.READY;
    if ((isDown || isHeard) && image.get('node', id)?.status?.state !== state) {
      this.trace(`${id} is ${isDown ? 'down' : 'ready'}`);
      this.#changeNode(id, { status: NodeStatus.create({ state, changedAtMs: clock.now() }) });
    }
    const [task] = image.tasksOfNode(id);
    const [mount] = task?.desiredState === TaskState.RUNNING ? task.volumes : [];
    const assignment = task && mount && { ...mount, id: task.id };
    if (session === undefined) return;
    if (session.taskId !== (assignment?.id ?? ''))
      session.send('down', () => host.assign(assignment));
    else if (task && !assignment && host.assignment === undefined && !host.isBusy)
      session.send('up', () =>
        this.write((tx) => tx.get('task', task.id) && tx.remove('task', task.id)),
      );
    session.taskId = assignment?.id ?? '';
  }

  #planVolume(tx: WriteTransaction): void {
    const volume = tx.get('volume', volumeId);
    if (volume === undefined) return;
    const nodes = [...tx.list('node')];
    const step = planVolume(volume, {
      ...{ nowMs: this.clock.now(), nodes, node: (id) => tx.get('node', id) },
      lastUsed: lastUsedCopies(nodes).get(volumeId),
      userCount: [...tx.tasksOfNode(volume.nodeId)].length,
      ...{ isNeededElsewhere: false, isStackRunning: false, emptyAcceptedAtMs: Infinity },
      ...{ acceptedStandby: undefined, meetingNodeId: undefined, failedMoves: volume.failedMoves },
      wasOpened: () => false,
      targets: () => [],
    });
    if (step.kind === 'write') tx.update('volume', step.volume);
    // The world `volumes` has the moves of volumes with one copy.
    if (step.kind === 'copy') tx.update('volume', abandonMove(volume));
    if (step.kind === 'remove') tx.update('volume', withoutCopy(volume, step.copy));
  }

  /** A task is replaced without waiting for one on another node: only the fencing keeps them apart. */
  #orchestrate(tx: WriteTransaction): void {
    const volume = tx.get('volume', volumeId);
    if (volume === undefined) return;
    const { nodeId, epoch, sinceEpoch } = volume;
    const isStopping = isLeaving(volume) || volume.operation?.isStopping === true;
    const isReady = (id: string): boolean => tx.get('node', id)?.status?.state === NodeState.READY;
    if (nodeId === '') {
      // A search has found that the volume was never used. The ledger knows better, if it was.
      const first = this.hosts.find(({ id }) => isReady(id));
      if (first && volume.search === undefined) tx.update('volume', startEmpty(volume, first.id));
      return;
    }
    for (const task of [...tx.list('task')]) {
      const isOver =
        isStopping || task.nodeId !== nodeId || task.volumes[0]?.sinceEpoch !== sinceEpoch;
      if (isOver && task.desiredState === TaskState.RUNNING)
        tx.update('task', { ...task, desiredState: TaskState.SHUTDOWN });
    }
    const hasTask = [...tx.tasksOfNode(nodeId)].length > 0;
    if (hasTask || isStopping || volume.search !== undefined || !isReady(nodeId)) return;
    const volumes = [TaskVolume.create({ volumeId, epoch, sinceEpoch })];
    const status = TaskStatus.create({ state: TaskState.RUNNING });
    const id = `t${++this.#taskCount}`;
    tx.create('task', aTask({ id, nodeId, volumes, status, desiredState: TaskState.RUNNING }));
  }
}

export function describe({
  nodeId,
  epoch,
  sinceEpoch,
  mirror,
  search,
  move,
  operation,
}: Volume): string {
  const flags = { search, operation, ...mirror };
  const shown = ['search', 'operation', 'isReleasing', 'isBlank', 'isHeld'] as const;
  const phase = Object.keys(MirrorPhase)[Object.values(MirrorPhase).indexOf(mirror?.phase ?? 0)];
  const marks = [mirror?.primaryAttachment, mirror?.secondaryAttachment].map((one) =>
    one ? '+' : '-',
  );
  return [
    `${nodeId} ${sinceEpoch}..${epoch}`,
    mirror && `${phase} ${mirror.sinceEpoch}.${mirror.epoch} with ${mirror.secondaryId || 'none'}`,
    mirror && `pairing ${mirror.pairing} ${marks.join('')} ${mirror.sealingId}`,
    move && `move ${move.phase} to ${move.nodeId}`,
    ...shown.filter((name) => flags[name]),
  ]
    .filter(Boolean)
    .join(' ');
}
