/** Reads logs into a ring, and hands the view a snapshot a few times a second, however many lines arrive. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { listTasks } from '#client/lists';
import { readLogs } from '#client/logs/log-stream';
import { unlessMissing } from '#client/stack/deployed-stack';
import { Wakeup, sleep } from '#lib';
import { ControlService } from '#proto';
import type { LogOptions, Task } from '#proto';
import { call, clock, connection } from '../../api/index.ts';
import { LogRing } from '../../model/log-ring.ts';
import type { LogSnapshot } from '../../model/log-ring.ts';

const drawPeriodMs = 80;
/** A stream that is followed does not say when the past is over. */
const quietAfterMs = 1_500;
/** The clocks of nodes differ, so a line is late only if it is this much older than the newest. */
const lateMs = 5_000;
const taskReadPeriodMs = 500;

export interface Logs extends LogSnapshot {
  /** `filling`: lines still arrive that are older than others, since every task sends its past at its own pace. */
  readonly phase: 'loading' | 'filling' | 'open' | 'ended';
  /** Those that have written lines, unless the cluster has forgotten them. */
  readonly tasks: ReadonlyMap<string, Task>;
  /** Errors by the id of a node that has sent no line since. */
  readonly unreachable: ReadonlyMap<string, string>;
  readonly error: unknown;
}

const none: Logs = {
  lines: [],
  dropped: 0,
  phase: 'loading',
  tasks: new Map(),
  unreachable: new Map(),
  error: undefined,
};

async function tasksOf(ref: string): Promise<readonly Task[]> {
  const all = await unlessMissing(listTasks(connection, { serviceRef: ref, includeHistory: true }));
  return all ?? [(await call(ControlService.getTask, { ref })).task ?? []].flat();
}

async function readInto(
  show: (logs: Logs) => void,
  refs: readonly string[],
  options: LogOptions,
  signal: AbortSignal,
): Promise<void> {
  const ring = new LogRing();
  const [tasks, unreachable] = [new Map<string, Task>(), new Map<string, string>()];
  const state: { phase: Logs['phase']; error: unknown } = { phase: 'loading', error: undefined };
  const changed = new Wakeup();
  let [newestMs, lastLateAtMs] = [0, 0];
  const open = (): void => {
    if (state.phase === 'loading') state.phase = 'open';
    changed.trigger();
  };

  const nameTasks = async (ref: string, due: Wakeup): Promise<void> => {
    for (;;) {
      await due.wait(signal);
      for (const task of await tasksOf(ref).catch(() => [])) tasks.set(task.id, task);
      changed.trigger();
      await sleep(clock, taskReadPeriodMs, signal);
    }
  };
  const read = async (ref: string): Promise<void> => {
    const [seen, due] = [new Set<string>(), new Wakeup()];
    nameTasks(ref, due).catch(() => undefined);
    for await (const chunk of readLogs({ clock, signal }, connection, ref, options)) {
      open();
      if (chunk.error !== '') {
        unreachable.set(chunk.nodeId, chunk.error);
        continue;
      }
      // The managers have the last output of a failed task, which says nothing about its node.
      if (options.follow && tasks.get(chunk.taskId)?.isLost === false && chunk.atMs > startMs)
        unreachable.delete(chunk.nodeId);
      if (!seen.has(chunk.taskId) && !tasks.has(chunk.taskId)) due.trigger();
      seen.add(chunk.taskId);
      newestMs = Math.max(newestMs, chunk.atMs);
      if (chunk.atMs < newestMs - lateMs) lastLateAtMs = clock.now();
      ring.add(chunk);
    }
  };
  const fail = (error: unknown): void => {
    state.error ??= error;
    open();
  };

  const startMs = clock.now();
  if (options.follow) clock.after(quietAfterMs, open);
  void Promise.all(refs.map((ref) => read(ref).catch(fail))).then(() => {
    state.phase = 'ended';
    changed.trigger();
  });
  for (;;) {
    await changed.wait(signal);
    const isFilling = state.phase === 'open' && clock.now() - lastLateAtMs < quietAfterMs;
    if (isFilling) changed.trigger();
    const phase = isFilling ? 'filling' : state.phase;
    show({ ...ring.snapshot(), phase, error: state.error, tasks, unreachable });
    await sleep(clock, drawPeriodMs, signal);
  }
}

/** `refs`: services or tasks. It starts afresh when they or `options`, by identity, change. */
export function useLogs(refs: readonly string[], options: LogOptions): Logs {
  const owner = useMemo(() => ({}), [refs.join(' '), options]);
  const [shown, setShown] = useState<{ readonly logs: Logs; readonly owner: object }>();
  useEffect(() => {
    const done = new AbortController();
    // It ends only when it is aborted.
    readInto((logs) => setShown({ logs, owner }), refs, options, done.signal).catch(
      () => undefined,
    );
    return () => done.abort();
  }, [owner]);
  return shown?.owner === owner ? shown.logs : none;
}
