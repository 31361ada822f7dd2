/**
 * The leader's loop that fires and resolves alerts. It judges every object once when it starts, and then only those that
 * have changed or whose verdict names a time. Firing alerts are in the store, so a new leader continues them.
 */
import { Pacer } from '#lib';
import type { Ms } from '#lib';
import { AlertState } from '#proto';
import type { Alert, Service, Task } from '#proto';
import { DelayQueue } from '../../base/loops/delay-queue.ts';
import { objectsPerSlice } from '../../base/loops/initial-sync.ts';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import { subjectOf } from '../../store/alert-keys.ts';
import type { Commit, ReadTransaction, Subscription } from '../../store/types.ts';
import { isKnownToAll } from '../../store/version-gate.ts';
import { minuteMs } from './kinds.ts';
import { planAlerts } from './plan-alerts.ts';
import type { AlertChange, Observation } from './plan-alerts.ts';
import { judge } from './rules/judge.ts';
import type { Sources } from './rules/judge.ts';
import { TaskTally, hasFailed, wasOutOfMemory } from './rules/task-tally.ts';
import type { Verdict } from './rules/verdict.ts';
import { everySubject, expand, subjectsOfEvent } from './subjects.ts';
import { alertWrites } from './write-alerts.ts';

/** Passes start at multiples of this, so that what happens together is one write. */
const tickMs: Ms = 1_000;
/** A new leader first hears from the other managers, and starts its other loops. */
const startDelayMs: Ms = 2_000;
/** Judging a service reads all its tasks, so it waits this long for each: 100,000 are read once in 50 s. */
const restPerTaskMs: Ms = 0.5;
/** Of each service. */
const rememberedMax = 8;

export interface AlertMonitorOptions extends LoopDependencies, Sources {
  readonly routes: (serviceId: string) => Verdict;
}

export class AlertMonitor implements LeaderLoop {
  readonly #options: AlertMonitorOptions;
  readonly #loop: ReconcileLoop;
  /** Subjects that have changed, and are in `#changes`. */
  readonly #changed = new Set<string>();
  readonly #changes = new DelayQueue();
  readonly #rechecks = new DelayQueue();
  readonly #observations = new Map<string, readonly Observation[]>();
  /** For large services, by subject. */
  readonly #restsMs = new Map<string, Ms>();
  /** The latest failed tasks, by subject. With a short task history, they are deleted before their service is judged. */
  readonly #failed = new Map<string, readonly Task[]>();
  #startsAtMs: Ms = 0;
  #watch: Subscription | undefined;

  constructor(options: AlertMonitorOptions) {
    this.#options = options;
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'alerts',
      pass: (signal) => this.#pass(signal),
      onFailure: () => this.#startOver(),
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    const { store, clock } = this.#options;
    this.#startsAtMs = clock.monotonic() + startDelayMs;
    this.#watch = store.watch((commit) => this.#onCommit(commit), { name: 'alerts' });
    this.#mark(everySubject, 0);
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    await this.#loop.stop();
    this.#observations.clear();
  }

  /** The conditions that hold, with their current texts. Those that have fired have the id of the stored alert. */
  *observed(): Generator<Alert> {
    for (const observations of this.#observations.values())
      for (const { alert } of observations) yield alert;
  }

  /** Call when something that is not in the store has changed. */
  noteChange(subject: string): void {
    this.#mark(subject);
  }

  #startOver(): void {
    this.#changed.clear();
    this.#changes.clear();
    this.#mark(everySubject, 0);
  }

  #onCommit({ events }: Commit): void {
    for (const event of events) {
      // The status of a container that is restarted in its task soon forgets why.
      if (
        event.table === 'task' &&
        (event.kind === 'remove' ? hasFailed : wasOutOfMemory)(event.object)
      )
        this.#remember(event.object);
      for (const subject of subjectsOfEvent(event)) this.#mark(subject);
    }
  }

  /** Always keeps the last task that ran out of memory. */
  #remember(task: Task): void {
    const subject = `service/${task.serviceId}`;
    const all = [...(this.#failed.get(subject) ?? []).filter(({ id }) => id !== task.id), task];
    const killed = all.findLast(wasOutOfMemory);
    const kept = all.filter((one, at) => one === killed || at >= all.length - rememberedMax);
    this.#failed.set(subject, kept);
  }

  #mark(subject: string, givenMs?: Ms): void {
    if (this.#changed.has(subject)) return;
    const atMs = this.#options.clock.now() + (givenMs ?? this.#restsMs.get(subject) ?? 0);
    this.#changed.add(subject);
    this.#changes.set(subject, atMs);
    this.#wakeAt(atMs);
  }

  #wakeAt(atMs: Ms): void {
    const soonestMs = Math.max(atMs, this.#options.clock.now() + 1);
    this.#loop.triggerAt(Math.ceil(soonestMs / tickMs) * tickMs);
  }

  async #pass(signal: AbortSignal): Promise<Ms> {
    const { clock, store, random } = this.#options;
    const nowMs = clock.now();
    if (clock.monotonic() < this.#startsAtMs) {
      this.#wakeAt(nowMs);
      return 0;
    }
    const tx = store.readSnapshot();
    const pacer = new Pacer(clock, { itemsMax: objectsPerSlice, bytesMax: Infinity });
    const pause = (): Promise<void> => pacer.yield(signal);
    const changed = this.#changes.takeDue(nowMs);
    for (const subject of changed) this.#changed.delete(subject);
    const due = new Set(this.#rechecks.takeDue(nowMs));
    for (const one of changed)
      for (const subject of expand(tx, one, this.#observations.keys())) {
        if (subject !== one && this.#restsMs.has(subject)) this.#mark(subject);
        else due.add(subject);
        if (pacer.shouldYield()) await pause();
      }
    const tally = (service: Service): Promise<TaskTally> => this.#tally(tx, service, pacer, pause);
    const changes: AlertChange[] = [];
    for (const subject of due) {
      const judgement = await judge(subject, { ...this.#options, tx, nowMs, tally });
      const observations = this.#observations.get(subject) ?? [];
      const plan = planAlerts({ tx, nowMs, random, subject, judgement, observations });
      if (plan.observations.length > 0) this.#observations.set(subject, plan.observations);
      else this.#observations.delete(subject);
      if (judgement === undefined) this.#forget(subject);
      this.#rechecks.set(subject, plan.recheckAtMs);
      changes.push(...plan.changes);
      if (pacer.shouldYield()) await pause();
    }
    const costMs = clock.now() - nowMs;
    if (changes.length > 0 && isKnownToAll(tx, 'StoreAction.alert')) await this.#write(changes);
    this.#wakeAt(Math.min(this.#changes.nextAtMs, this.#rechecks.nextAtMs));
    return Math.max(0, costMs);
  }

  #forget(subject: string): void {
    this.#restsMs.delete(subject);
    this.#failed.delete(subject);
  }

  async #tally(
    tx: ReadTransaction,
    service: Service,
    pacer: Pacer,
    pause: () => Promise<void>,
  ): Promise<TaskTally> {
    const subject = `service/${service.id}`;
    const tally = new TaskTally(tx, service);
    let restMs = 0;
    for (const task of tx.tasksOfService(service.id)) {
      tally.add(task);
      restMs += restPerTaskMs;
      if (pacer.shouldYield()) await pause();
    }
    for (const task of this.#failed.get(subject) ?? [])
      if (tx.get('task', task.id) === undefined) tally.addEnds(task);
      else tally.addKill(task);
    if (restMs > tickMs) this.#restsMs.set(subject, restMs);
    else this.#restsMs.delete(subject);
    return tally;
  }

  async #write(changes: readonly AlertChange[]): Promise<void> {
    const { store, clock, log } = this.#options;
    const { writes, refused } = store.view((tx) => alertWrites(tx, changes, clock.now()));
    await store.batch(writes, (tx, { action, alert }) => {
      if (action === 'remove') tx.remove('alert', alert.id);
      else tx[action]('alert', alert);
    });
    for (const alert of refused) this.#rechecks.set(subjectOf(alert), clock.now() + minuteMs);
    for (const { action, alert } of writes) {
      if (action === 'remove') continue;
      const isFiring = alert.state === AlertState.FIRING;
      // The next plan knows when its silence ends.
      if (isFiring && alert.firingSequence === 0) this.#mark(subjectOf(alert));
      const { id, kind, summary } = alert;
      log.info(isFiring ? 'alert firing' : 'alert resolved', { alertId: id, kind, summary });
    }
  }
}
