/** Reads for components: of anything that `live` does not have. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { listTasks } from '#client/lists';
import { isTransient } from '#client/reconnect';
import { Wakeup, sleep } from '#lib';
import type { Timer } from '#lib';
import { ControlService, WatchEventKind } from '#proto';
import type { Task } from '#proto';
import { clock } from './clock.ts';
import { connection, stream } from './connection.ts';
import { generation, live } from './live.ts';

export interface Query<T> {
  /** Undefined until the first answer. It stays while the query is repeated, and if that fails. */
  readonly data: T | undefined;
  /** Of the latest attempt. */
  readonly error: Error | undefined;
}

export interface QueryOptions {
  /** Repeats the read with this pause, while the tab is visible. */
  readonly everyMs?: number;
  /** Repeats the read when one of these changes, such as an object of `live`. */
  readonly refreshOn?: readonly unknown[];
}

const empty = { data: undefined, error: undefined };
const retryMs = 1_000;
/** Between two reads of one query. */
const pauseMs = 200;

/** State that starts empty again when `keys` change. `run` is aborted then, and when the component goes. */
function useFeed<T>(
  keys: readonly unknown[],
  run: (show: (change: Partial<Query<T>>) => void, signal: AbortSignal) => Promise<void>,
): Query<T> {
  const owner = useMemo(() => ({}), [...keys]);
  const [state, setState] = useState<Query<T> & { readonly owner?: object }>(empty);
  useEffect(() => {
    const done = new AbortController();
    const show = (change: Partial<Query<T>>): void => {
      if (!done.signal.aborted)
        setState((old) => ({ ...(old.owner === owner ? old : empty), ...change, owner }));
    };
    run(show, done.signal).catch((error: unknown) => show({ error: error as Error }));
    return () => done.abort();
  }, [owner]);
  return state.owner === owner ? state : empty;
}

/** Runs `read`, starting empty when `keys` change, and again after a reconnect and as the options say. One read runs at a time. */
export function useQuery<T>(
  read: (signal: AbortSignal) => Promise<T>,
  keys: readonly unknown[],
  { everyMs, refreshOn = [] }: QueryOptions = {},
): Query<T> & { readonly reload: () => void } {
  const latest = useRef(read);
  latest.current = read;
  const due = useMemo(() => new Wakeup(), [...keys]);
  useEffect(() => due.trigger(), [due, generation.value, ...refreshOn]);
  const query = useFeed<T>(keys, async (show, signal) => {
    const poll = (): void => (document.hidden ? undefined : due.trigger());
    document.addEventListener('visibilitychange', poll, { signal });
    for (let timer: Timer | undefined; ; ) {
      await due.wait(signal);
      timer?.cancel();
      let nextMs = everyMs;
      try {
        show({ data: await latest.current(signal), error: undefined });
      } catch (error) {
        show({ error: error as Error });
        if (isTransient(error)) nextMs = retryMs;
      }
      if (nextMs !== undefined) timer = clock.after(nextMs, poll);
      await sleep(clock, pauseMs, signal);
    }
  });
  return { ...query, reload: () => due.trigger() };
}

/** The tasks of a service, ended ones included, in no particular order. */
export function useServiceTasks(serviceId: string): Query<readonly Task[]> {
  return useFeed([serviceId], async (show, signal) => {
    for (;;) {
      const tasks = new Map<string, Task>();
      let frame = 0;
      const draw = (): void => {
        frame = 0;
        show({ data: [...tasks.values()], error: undefined });
      };
      try {
        const watch = stream(ControlService.watch, { serviceRef: serviceId }, signal);
        for await (const { events, hasMore, isSnapshot } of watch) {
          for (const { kind, object } of events)
            if (object?.kind === 'task' && kind === WatchEventKind.REMOVE)
              tasks.delete(object.task.id);
            else if (object?.kind === 'task') tasks.set(object.task.id, object.task);
          if (!hasMore && (isSnapshot || events.length > 0)) frame ||= requestAnimationFrame(draw);
        }
      } catch (error) {
        if (!isTransient(error)) show({ error: error as Error });
      }
      await sleep(clock, retryMs, signal);
    }
  });
}

/** The tasks on a node, without those that have ended and were replaced. */
export function useNodeTasks(nodeId: string): Query<readonly Task[]> {
  const refreshOn = [live.nodeSummaries.value.get(nodeId)];
  return useQuery(() => listTasks(connection, { nodeRef: nodeId }), [nodeId], { refreshOn });
}
