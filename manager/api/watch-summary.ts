/**
 * WatchSummary. A commit only marks objects as changed, and each update is read from the latest state: a slow client
 * gets fewer updates, and nothing queues up for it.
 */
import { Pacer, Wakeup, sleep } from '#lib';
import type { Ms } from '#lib';
import { SummaryUpdate } from '#proto';
import type { Node } from '#proto';
import { redactFile, redactService } from '../base/objects/redact.ts';
import { countSlice } from '../workloads/services/service-counts.ts';
import { summariseNode, summariseService } from '../workloads/services/task-summaries.ts';
import type { Commit, ReadTransaction } from '../store/types.ts';
import { withManagerStatus } from './cluster/manager-status.ts';
import type { ControlHandlers, ControlOptions } from './options.ts';
import { bookmarkPeriodMs, countWatch } from './watch.ts';

const tables = ['node', 'service', 'stack', 'network', 'secret', 'config', 'volume'] as const;
type Table = (typeof tables)[number];
type Lists = Omit<SummaryUpdate, 'hasMore' | 'atMs'>;
/** One entry of one list of an update. */
type Item = { [K in keyof Lists]: readonly [K, Lists[K][number]] }[keyof Lists];

/** Of one message, which is encoded without a break. */
const messageLimits = { itemsMax: 200, bytesMax: 256 << 10 };
/** Between two updates. The pause is longer after one that took long, so that a watch uses little of the manager's time. */
const pauseMinMs: Ms = 50;
const pauseMaxMs: Ms = 1_000;
const pauseFactor = 4;

const isShown = (table: string): table is Table => (tables as readonly string[]).includes(table);

/** What the next update has to send. */
class Changes {
  readonly objects = new Map<string, Table>();
  readonly serviceTasks = new Set<string>();
  readonly nodeTasks = new Set<string>();
  /** Whether a node is down decides whether its tasks count as running. */
  readonly nodeStates = new Set<string>();

  get isEmpty(): boolean {
    return this.objects.size === 0 && this.serviceTasks.size === 0;
  }

  addObject(table: Table, id: string): void {
    this.objects.set(id, table);
    if (table === 'service') this.serviceTasks.add(id);
    if (table === 'node') this.nodeTasks.add(id);
  }

  addCommit({ events }: Commit): void {
    for (const event of events) {
      if (isShown(event.table)) this.addObject(event.table, event.object.id);
      if (event.table === 'node' && event.old?.status?.state !== event.object.status?.state)
        this.nodeStates.add(event.object.id);
      if (event.table !== 'task') continue;
      this.serviceTasks.add(event.object.serviceId);
      if (event.object.nodeId !== '') this.nodeTasks.add(event.object.nodeId);
    }
  }
}

function itemOf(
  { managerStatus }: ControlOptions,
  image: ReadTransaction,
  table: Table,
  id: string,
): Item | undefined {
  switch (table) {
    case 'node': {
      const node = image.get(table, id);
      return node && ['nodes', withManagerStatus(node, managerStatus())];
    }
    case 'service': {
      const service = image.get(table, id);
      return service && ['services', redactService({ ...service, previousSpec: undefined })];
    }
    case 'secret':
    case 'config': {
      const file = image.get(table, id);
      return file && ([`${table}s`, redactFile(file)] as Item);
    }
    default: {
      const object = image.get(table, id);
      return object && ([`${table}s`, object] as Item);
    }
  }
}

async function* itemsOf(
  options: ControlOptions,
  image: ReadTransaction,
  changes: Changes,
  signal: AbortSignal,
): AsyncGenerator<Item> {
  const pacer = new Pacer(options.clock, countSlice);
  const pace = async (): Promise<void> => (pacer.shouldYield() ? pacer.yield(signal) : undefined);
  for (const [id, table] of changes.objects) {
    yield itemOf(options, image, table, id) ?? ['removedIds', id];
    await pace();
  }
  for (const id of changes.nodeStates) {
    for (const task of image.tasksOfNode(id)) changes.serviceTasks.add(task.serviceId);
    await pace();
  }
  for (const id of changes.serviceTasks) {
    const service = image.get('service', id);
    if (service !== undefined)
      yield ['serviceSummaries', await summariseService(image, service, pacer, signal)];
    await pace();
  }
  for (const id of changes.nodeTasks)
    if (image.get('node', id) !== undefined)
      yield ['nodeSummaries', await summariseNode(image, id, pacer, signal)];
}

/** At least one message. */
async function* pack(items: AsyncIterable<Item>, atMs: Ms): AsyncGenerator<SummaryUpdate> {
  let update = SummaryUpdate.create({ atMs });
  let count = 0;
  let bytes = 0;
  for await (const [list, item] of items) {
    if (count >= messageLimits.itemsMax || bytes >= messageLimits.bytesMax) {
      yield { ...update, hasMore: true };
      update = SummaryUpdate.create({ atMs });
      count = bytes = 0;
    }
    (update[list] as unknown[]).push(item);
    count++;
    bytes += SummaryUpdate.encode(SummaryUpdate.create({ [list]: [item] })).length;
  }
  yield update;
}

export function summaryHandlers(options: ControlOptions): Pick<ControlHandlers, 'watchSummary'> {
  const { store, clock, managerStatus, openWatches = { count: 0 } } = options;
  const isManager = (node: Node): boolean => node.managerStatus !== undefined;
  return {
    async *watchSummary(_request, { signal }) {
      countWatch(openWatches);
      const wakeup = new Wakeup();
      let changes = new Changes();
      const onCommit = (commit: Commit): void => {
        changes.addCommit(commit);
        if (!changes.isEmpty) wakeup.trigger();
      };
      const watch = store.watch(onCommit, { name: 'summary' });
      try {
        await store.readBarrier(signal);
        const pacer = new Pacer(clock, countSlice);
        const first = store.readSnapshot();
        for (const table of tables)
          for (const { id } of first.list(table)) {
            changes.addObject(table, id);
            if (pacer.shouldYield()) await pacer.yield(signal);
          }
        let members = JSON.stringify(managerStatus());
        for (;;) {
          const [due, image, startedMs] = [changes, store.readSnapshot(), clock.monotonic()];
          changes = new Changes();
          // Who leads and who is reachable is not in the store.
          const known = members;
          members = JSON.stringify(managerStatus());
          if (members !== known)
            for (const node of image.list('node'))
              if (isManager(node)) due.addObject('node', node.id);
          yield* pack(itemsOf(options, image, due, signal), clock.now());
          const pauseMs = pauseFactor * (clock.monotonic() - startedMs);
          const timer = clock.after(bookmarkPeriodMs, () => wakeup.trigger());
          try {
            await sleep(clock, Math.min(pauseMaxMs, Math.max(pauseMinMs, pauseMs)), signal);
            await wakeup.wait(signal);
          } finally {
            timer.cancel();
          }
          // An empty update says that the client is up to date, which a deposed leader cannot know.
          if (changes.isEmpty) await store.readBarrier(signal);
        }
      } finally {
        openWatches.count--;
        watch.cancel();
      }
    },
  };
}
