/** Removes revisions of secrets and configs that a rotation has replaced, once no service or task needs them. */
import type { Ms } from '#lib';
import type { Service } from '#proto';
import { filesOfSpec } from '../../store/file-keys.ts';
import type { Commit, ReadTransaction, Subscription } from '../../store/types.ts';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import { isUpdatePaused } from '../../base/tasks/update-state.ts';
import { canaryMaxOf } from './held-slots.ts';

const kinds = ['secret', 'config'] as const;

interface Replaced {
  readonly kind: (typeof kinds)[number];
  readonly id: string;
}

export class ReplacedFiles implements LeaderLoop {
  readonly #options: LoopDependencies;
  readonly #loop: ReconcileLoop;
  #watch: Subscription | undefined;
  /** There may be replaced revisions that no stack keeps: service and task changes must trigger a pass. */
  #isWaiting = true;

  constructor(options: LoopDependencies) {
    this.#options = options;
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'replaced files',
      pass: () => this.#pass(),
      onFailure: () => undefined,
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    this.#watch = this.#options.store.watch((commit) => this.#onCommit(commit), {
      name: 'replaced files',
    });
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    await this.#loop.stop();
  }

  #onCommit({ events }: Commit): void {
    for (const { table, kind, object } of events) {
      if ((table === 'secret' || table === 'config') && object.isReplaced) this.#isWaiting = true;
      if (table === 'stackRevision' && kind === 'remove') this.#isWaiting = true;
    }
    if (this.#isWaiting && events.some(({ table }) => table !== 'node')) this.#loop.trigger();
  }

  async #pass(): Promise<Ms> {
    const { store, clock, log } = this.#options;
    const startedAtMs = clock.monotonic();
    const unused: Replaced[] = [];
    this.#isWaiting = false;
    store.view((tx) => {
      for (const kind of kinds)
        for (const { id } of tx.byIndex(kind, 'state', 'replaced')) {
          if (isOfStackRevision(tx, id)) continue;
          this.#isWaiting = true;
          if (!isNeeded(tx, id)) unused.push({ kind, id });
        }
    });
    const costMs = clock.monotonic() - startedAtMs;
    if (unused.length === 0) return costMs;
    await store.batch(unused, (tx, { kind, id }) => {
      if (!isNeeded(tx, id)) tx.remove(kind, id);
    });
    for (const { kind, id } of unused) log.info(`replaced ${kind} removed`, { id });
    return costMs;
  }
}

/** Whether a stack revision refers to it, which keeps it regardless of services and tasks. */
function isOfStackRevision(tx: ReadTransaction, id: string): boolean {
  for (const _ of tx.byIndex('stackRevision', 'file', id)) return true;
  return false;
}

function isNeeded(tx: ReadTransaction, id: string): boolean {
  for (const _ of tx.byIndex('service', 'file', id)) return true;
  for (const _ of tx.byIndex('task', 'file', id)) return true;
  if (isOfStackRevision(tx, id)) return true;
  for (const service of tx.list('service'))
    if (mayRestartOldTasks(service))
      for (const { spec } of tx.tasksOfService(service.id))
        if (filesOfSpec(spec).includes(id)) return true;
  return false;
}

/** Whether a task that has ended may be restarted with its own version, even one older than the previous spec. */
const mayRestartOldTasks = (service: Service): boolean =>
  isUpdatePaused(service) || canaryMaxOf(service) !== Infinity;
