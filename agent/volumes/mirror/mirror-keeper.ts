/** Follows the leader's orders for this host's copies of volumes, also without managers, and reports their state. */
import { ClusterError, Wakeup, messageOf, sleep } from '#lib';
import type { Basics, Ms } from '#lib';
import { MirrorOrder, MirrorReports, MirrorRole, VolumeMirror, WorkMirrors } from '#proto';
import type { ShareKeeper } from '../share/share-keeper.ts';
import { CopyFollower } from './copy-follower.ts';
import type { FollowerOptions } from './copy-follower.ts';
import type { MirrorHost } from './ports.ts';

/** Something else may have changed the tunnel or its rules. */
const tunnelCheckMs: Ms = 30_000;
const tunnelRetryMs: Ms = 3_000;
const takeDown = { tries: 100, pauseMs: 200 } as const;

export interface MirrorKeeperOptions
  extends Basics,
    MirrorHost,
    Pick<FollowerOptions, 'nodeId' | 'isUsed' | 'hasSession'> {
  /** For the volumes that several nodes mount, whose orders come with the others. */
  readonly makeShares?: (onReport: () => void) => ShareKeeper;
}

export class MirrorKeeper {
  readonly #options: MirrorKeeperOptions;
  readonly #followers = new Map<string, CopyFollower>();
  /** Followers that were stopped, until their last step has ended. */
  readonly #stopping = new Map<string, Promise<void>>();
  readonly #listeners = new Set<Wakeup>();
  readonly #tunnelWakeup = new Wakeup();
  readonly #abort = new AbortController();
  readonly #shares: ShareKeeper | undefined;
  #work: WorkMirrors | undefined;
  #tunnel = { publicKey: '', error: '' };
  #tunnelEnded: Promise<void> | undefined;

  constructor(options: MirrorKeeperOptions) {
    this.#options = options;
    this.#shares = options.makeShares?.(() => this.#changed());
  }

  /** Continues with the orders of an earlier process. */
  async start(): Promise<void> {
    const saved = await this.#options.files.loadOrders();
    if (saved !== undefined && this.#work === undefined) this.#take(saved);
  }

  /** Replaces all orders. Yields the reports at once and after every change, until `signal` is aborted. */
  async *follow(work: WorkMirrors, signal: AbortSignal): AsyncGenerator<MirrorReports> {
    signal.throwIfAborted();
    this.#take(work);
    const wakeup = new Wakeup();
    this.#listeners.add(wakeup);
    try {
      for (;;) {
        yield this.#reports();
        await wakeup.wait(AbortSignal.any([signal, this.#abort.signal]));
      }
    } finally {
      this.#listeners.delete(wakeup);
    }
  }

  /** Takes the copy out of DRBD, so that its files can be deleted. UNAVAILABLE while it is still mounted. */
  async forget(volumeId: string): Promise<void> {
    const { clock, drbd } = this.#options;
    if (this.#work !== undefined) {
      const orders = this.#work.orders.filter((order) => order.volumeId !== volumeId);
      const shares = this.#work.shares.filter((order) => order.volumeId !== volumeId);
      this.#take({ ...this.#work, orders, shares });
    }
    await this.#shares?.forget(volumeId);
    await this.#stopping.get(volumeId);
    if ((await drbd.status(volumeId)) === undefined) return;
    const mirror = VolumeMirror.create({ sinceEpoch: 2 ** 32 - 1 });
    const order = MirrorOrder.create({ volumeId, role: MirrorRole.RETIRED, mirror });
    const follower = new CopyFollower({ ...this.#options, onReport: () => undefined }, order);
    for (let tries = 0; tries < takeDown.tries && follower.report?.isSettled !== true; tries++)
      await sleep(clock, takeDown.pauseMs);
    await follower.stop();
    if (follower.report?.isSettled !== true)
      throw new ClusterError('UNAVAILABLE', follower.report?.error || 'its copy is still in use');
  }

  /** For a node that leaves the cluster. The files stay. */
  async leave(): Promise<void> {
    await this.#shares?.leave();
    const ids = [...this.#followers.keys()];
    await Promise.all(ids.map((volumeId) => this.forget(volumeId)));
    const hadTunnel = this.#tunnelEnded !== undefined;
    await this.stop();
    if (hadTunnel) await this.#options.tunnel.apply(WorkMirrors.create());
  }

  /** Replication goes on. */
  async stop(): Promise<void> {
    this.#shares?.stop();
    this.#abort.abort(new ClusterError('CANCELLED', 'the agent is stopping'));
    const followers = [...this.#followers.values()].map((follower) => follower.stop());
    await Promise.all([...followers, ...this.#stopping.values(), this.#tunnelEnded]);
  }

  #take(work: WorkMirrors): void {
    if (this.#abort.signal.aborted) return;
    const { files, log } = this.#options;
    this.#work = work;
    files
      .saveOrders(work)
      .catch((error: unknown) => log.warn('saving the orders for copies failed', { err: error }));
    const wanted = new Set(work.orders.map(({ volumeId }) => volumeId));
    for (const [id, follower] of this.#followers) {
      if (wanted.has(id)) continue;
      this.#followers.delete(id);
      const ended = follower.stop().then(() => {
        if (this.#stopping.get(id) === ended) this.#stopping.delete(id);
      });
      this.#stopping.set(id, ended);
    }
    const options = { ...this.#options, onReport: () => this.#changed() };
    for (const order of work.orders) {
      const { volumeId: id } = order;
      const known = this.#followers.get(id);
      if (known !== undefined) known.follow(order);
      else this.#followers.set(id, new CopyFollower(options, order, this.#stopping.get(id)));
    }
    this.#shares?.follow(work.shares);
    this.#tunnelEnded ??= this.#keepTunnel();
    this.#tunnelWakeup.trigger();
  }

  #changed(): void {
    for (const wakeup of this.#listeners) wakeup.trigger();
  }

  #reports(): MirrorReports {
    const { publicKey, error } = this.#tunnel;
    const reports = [...this.#followers.values()]
      .flatMap(({ report }) => report ?? [])
      .map((report) => (report.error === '' && report.isSettled ? { ...report, error } : report));
    return MirrorReports.create({ reports, publicKey, shares: this.#shares?.reports ?? [] });
  }

  /** Apart from the copies: a primary that is alone needs no tunnel. */
  async #keepTunnel(): Promise<void> {
    const { clock, tunnel, log } = this.#options;
    const { signal } = this.#abort;
    let applied = { text: '', untilMs: 0 };
    for (;;) {
      // It only fails when it is aborted.
      await this.#tunnelWakeup.wait(signal).catch(() => undefined);
      const work = this.#work;
      if (signal.aborted || work === undefined) return;
      const text = JSON.stringify([
        work.peers,
        work.orders.map(({ volumeId }) => volumeId),
        work.shares,
      ]);
      if (text === applied.text && clock.monotonic() < applied.untilMs) continue;
      const before = this.#tunnel;
      this.#tunnel = await tunnel.apply(work).then(
        (publicKey) => ({ publicKey, error: '' }),
        (error: unknown) => ({ ...before, error: messageOf(error) }),
      );
      const { publicKey, error } = this.#tunnel;
      if (error !== '' && error !== before.error)
        log.warn('the tunnel for volumes cannot be set up', { err: error });
      if (publicKey !== before.publicKey || error !== before.error) this.#changed();
      const delayMs = error === '' ? tunnelCheckMs : tunnelRetryMs;
      const isUnused = error === '' && work.peers.length === 0;
      applied = { text, untilMs: isUnused ? Infinity : clock.monotonic() + delayMs - 1 };
      if (!isUnused)
        sleep(clock, delayMs, signal).then(
          () => this.#tunnelWakeup.trigger(),
          () => undefined,
        );
    }
  }
}
