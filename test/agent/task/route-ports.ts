/** A task with routes is RUNNING once it listens on their ports; one of a new version fails if it does not. */
import test from 'ava';
import { TaskState } from '#proto';
import type { Task, TaskStatus } from '#proto';
import { closedRouteOf } from '#agent/task/route-ports';
import { listenFailure, startTargetsOf, waitForListeners } from '#agent/task/port-steps';
import type { ListeningSockets } from '#agent/runtime/network-port';
import type { TaskView } from '#agent/task/task-record';
import { viewOf } from '#test/_support/task-views';

const listening = (...ports: number[]): ListeningSockets =>
  new Map(ports.map((port) => [`${port}/tcp`, 0]));
const onLoopback = Object.assign(new Map(), { loopback: new Map([['80/tcp', '127.0.0.1']]) });

interface Program {
  readonly sockets: (second: number) => ListeningSockets;
  /** It uses a whole core until then. */
  readonly busySeconds?: number;
  readonly routedPorts?: readonly number[];
  readonly task?: Partial<Task>;
}

/** Checks the ports every second, until the task runs or fails. */
function start({ sockets, busySeconds = 0, routedPorts = [80], task }: Program) {
  const base = viewOf({ state: TaskState.STARTING, view: { routedPorts } });
  let view: TaskView = { ...base, task: { ...base.task, listenTimeoutMs: 0, ...task } };
  let shown: TaskStatus | undefined;
  for (let second = 0; second < 1_000; second++) {
    const [atMs, open] = [second * 1_000, sockets(second)];
    const sample = { atMs, cpuUs: Math.min(second, busySeconds) * 1e6 };
    const closedRoute = closedRouteOf(routedPorts, open, sample, view.portCheck?.closedRoute);
    const closed = startTargetsOf(view).filter((target) => !open.has(target));
    const portCheck = { reason: 'start', firstAtMs: 0, atMs, closed, waiting: 0 } as const;
    view = { ...view, portCheck: { ...portCheck, closedRoute } };
    const error = listenFailure(view)?.error;
    const step = waitForListeners(view, atMs);
    if (error !== undefined || step === undefined) return { second, error, shown: shown?.error };
    if (step.kind === 'status') shown = step.status;
  }
  throw new Error('the task is still starting');
}

test('a slow program runs once it listens, and its status says what it waits for', (t) => {
  t.deepEqual(start({ sockets: (second) => (second < 100 ? listening() : listening(80)) }), {
    second: 100,
    error: undefined,
    shown: 'nothing listens on port 80 of its route',
  });
});

test('a program on loopback fails soon', (t) => {
  const { second, error = '' } = start({ sockets: (at) => (at < 3 ? listening() : onLoopback) });
  t.is(second, 18);
  t.regex(error, /^listens only on 127\.0\.0\.1:80/);
});

test('every route needs its port', (t) => {
  const { second, error = '' } = start({ routedPorts: [80, 81], sockets: () => listening(80, 90) });
  t.is(second, 120);
  t.regex(error, /nothing listens on port 81 of its route, only on 90/);
});

test('a busy program gets up to ten minutes, also on loopback', (t) => {
  const sockets = (second: number) => (second < 300 ? onLoopback : listening(80));
  t.like(start({ sockets, busySeconds: 300 }), { second: 300, error: undefined });
  t.is(start({ sockets: () => listening(), busySeconds: 200 }).second, 210);
  t.is(start({ sockets: () => listening(), busySeconds: 999 }).second, 600);
});

test('a start timeout replaces these times', (t) => {
  t.is(start({ sockets: () => onLoopback, task: { listenTimeoutMs: 900_000 } }).second, 900);
});

test('a task of an established version runs although a port stays closed', (t) => {
  const task = { listenTimeoutMs: undefined };
  const some = start({ task, routedPorts: [80, 81], sockets: () => listening(80) });
  t.like(some, { second: 10, error: undefined });
  t.like(start({ task, sockets: () => onLoopback }), { second: 120, error: undefined });
});
