/**
 * The ports of a task's routes. The first tasks of a version must listen on all of them (`Task.listenTimeoutMs`), or the
 * version would replace one that works. Pure.
 */
import type { Ms } from '#lib';
import type { ListeningSockets } from '../runtime/network-port.ts';

/** How long a program may take to listen, unless it is busy. */
export const routeTimeoutMs: Ms = 2 * 60_000;
/** One that listens on loopback is up. Some images do that only while they initialize their data, and are busy meanwhile. */
const loopbackTimeoutMs: Ms = 15_000;
/** For a program that keeps the processor busy, as with migrations or a compiler. */
const busyTimeoutMs: Ms = 10 * 60_000;
/** Busy = it has used this share of a core during one window, no longer than `quietMs` ago. */
const busyShare = 0.02;
const windowMs: Ms = 5_000;
const quietMs: Ms = 10_000;
const othersMax = 5;

/** The first port of a route on which nothing listens. Times are monotonic. */
export interface ClosedRoute {
  readonly port: number;
  /** Set while a process listens on this port at a loopback address only. */
  readonly loopback: { readonly address: string; readonly sinceMs: Ms } | undefined;
  /** Open TCP ports that no route names. */
  readonly others: readonly number[];
  readonly busyAtMs: Ms;
  /** The start of the current window. */
  readonly sample: { readonly atMs: Ms; readonly cpuUs: number };
}

export function closedRouteOf(
  ports: readonly number[],
  sockets: ListeningSockets,
  sample: ClosedRoute['sample'],
  before: ClosedRoute | undefined,
): ClosedRoute | undefined {
  const closed = ports.filter((one) => !sockets.has(`${one}/tcp`));
  const port = closed.find((one) => sockets.loopback?.has(`${one}/tcp`)) ?? closed[0];
  if (port === undefined) return undefined;
  const address = sockets.loopback?.get(`${port}/tcp`);
  const sinceMs = before?.loopback?.sinceMs ?? sample.atMs;
  const open = [...sockets.keys()].flatMap((key) =>
    key.endsWith('/tcp') ? Number.parseInt(key) : [],
  );
  const { sample: first = sample, busyAtMs = sample.atMs } = before ?? {};
  const passedMs = sample.atMs - first.atMs;
  const isOver = passedMs >= windowMs;
  const isBusy = isOver && (sample.cpuUs - first.cpuUs) / 1_000 >= passedMs * busyShare;
  return {
    port,
    loopback: address === undefined ? undefined : { address, sinceMs },
    others: open.filter((one) => !ports.includes(one)).slice(0, othersMax),
    busyAtMs: isBusy ? sample.atMs : busyAtMs,
    sample: isOver ? sample : first,
  };
}

/** When the task has failed. `timeoutMs`: the user's, or 0. */
export function routeDeadlineMs(route: ClosedRoute, firstAtMs: Ms, timeoutMs: Ms): Ms {
  if (timeoutMs > 0) return firstAtMs + timeoutMs;
  const loopbackMs = (route.loopback?.sinceMs ?? Infinity) + loopbackTimeoutMs;
  const idleMs = Math.min(firstAtMs + routeTimeoutMs, loopbackMs);
  return Math.min(firstAtMs + busyTimeoutMs, Math.max(idleMs, route.busyAtMs + quietMs));
}

export function closedRouteText({ port, loopback, others }: ClosedRoute): string {
  if (loopback !== undefined)
    return `listens only on ${loopback.address}:${port}, where its route cannot reach it: make it listen on 0.0.0.0`;
  const instead = others.length === 0 ? '' : `, only on ${others.join(', ')}`;
  return `nothing listens on port ${port} of its route${instead}`;
}

export function routeFailureText(route: ClosedRoute, afterMs: Ms): string {
  if (route.loopback !== undefined) return closedRouteText(route);
  return `after ${Math.round(afterMs / 1_000)} s, ${closedRouteText(route)}: correct the port, or allow more time with --update-start-timeout`;
}
