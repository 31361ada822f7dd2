/** What a running HAProxy has, from its answers. Pure. */
import { isSpare } from './config.ts';
import type { RequestCounts } from './proxy-port.ts';

/** A line of `show stat`. */
export interface StatRow extends RequestCounts {
  readonly backend: string;
  /** Undefined for the backend as a whole. */
  readonly server: string | undefined;
  readonly isEnabled: boolean;
  readonly weight: number;
  /** Requests and WebSockets in progress. */
  readonly open: number;
  /** Since the last request began; negative if there was none. */
  readonly quietSeconds: number;
  /** The mean time until the headers of an answer, over the latest requests. */
  readonly responseMs: number;
}

const good = ['hrsp_1xx', 'hrsp_2xx', 'hrsp_3xx', 'hrsp_4xx'];
const counters = ['weight', 'scur', 'stot', 'hrsp_5xx', 'econ', 'eresp', ...good];

export function parseStat(text: string): StatRow[] {
  const [head = '', ...lines] = text.split('\n');
  const names = head.split(',');
  const columns = ['status', 'lastsess', 'rtime', ...counters].map((name) => names.indexOf(name));
  const count = Math.max(...columns) + 1;
  return lines.flatMap((line) => {
    const fields = line.split(',', count);
    const [backend = '', name] = fields;
    if (name === undefined) return [];
    const [status = '', lastSession, responseTime, ...numbers] = columns.map((at) => fields[at]);
    const [weight = 0, open = 0, total = 0, failed = 0, unreached = 0, broken = 0, ...rest] =
      numbers.map(Number);
    const server = name === 'BACKEND' ? undefined : name;
    // A server's count lacks the 502, 503 and 504 that HAProxy answers in its place.
    const errors = server === undefined ? failed : failed + unreached + broken;
    const isEnabled = !status.startsWith('MAINT');
    const requests = Math.max(total, errors);
    const answered = rest.reduce((sum, one) => sum + (one || 0), 0);
    const times = {
      quietSeconds: Number(lastSession || -1),
      responseMs: Number(responseTime || 0),
    };
    return [{ backend, server, isEnabled, weight, open, requests, errors, answered, ...times }];
  });
}

/** From `show proc` on the master's socket. Old workers finish their connections after a reload; the oldest is last. */
export function parseProcesses(text: string): {
  reloads: number;
  worker: number | undefined;
  old: number[];
} {
  const [current = '', old = ''] = text.split('# old workers');
  const workers = (part: string): number[] =>
    [...part.matchAll(/^(\d+) +worker +(?:\[.*?\] +)?(\d+)/gm)]
      .toSorted((a, b) => Number(a[2]) - Number(b[2]))
      .map(([, pid]) => Number(pid));
  return {
    reloads: Number(/^\d+ +master +(\d+)/m.exec(text)?.[1]),
    worker: workers(current)[0],
    old: workers(old),
  };
}

export interface RunningServer {
  isEnabled: boolean;
  weight: number;
}

/** The state of one worker process. The agent keeps it up to date as its commands succeed. */
export interface Running {
  readonly pid: number;
  /** The servers of tasks, by backend and name. */
  readonly backends: Map<string, Map<string, RunningServer>>;
  /** Spare backends in use, by the planned backend that they stand for. */
  readonly places: Map<string, string>;
  /** Spare backends that have never been used. One that has might still retry a request of its former service. */
  readonly spares: string[];
  map: ReadonlyMap<string, string>;
  /** The filters of each certificate in the crt-list, by name. */
  readonly certificates: Map<string, readonly string[]>;
}

export function parseRunning(
  pid: number,
  rows: readonly StatRow[],
  mapText: string,
  listText: string,
): Running {
  const backends: Running['backends'] = new Map();
  for (const { backend, server, isEnabled, weight } of rows) {
    const servers = backends.getOrInsert(backend, new Map());
    if (server?.includes(':') === true) servers.set(server, { isEnabled, weight });
  }
  const map = new Map(
    Array.from(mapText.matchAll(/^0x\w+ (\S+) (\S+)$/gm), ([, key = '', value = '']) => [
      key,
      value,
    ]),
  );
  const places = new Map<string, string>();
  for (const [key, place] of map)
    if (key.startsWith('backend:') && isSpare(place))
      places.set(key.slice('backend:'.length, -1), place);
  const taken = new Set(places.values());
  const spares = rows
    .filter(
      ({ backend, requests }) =>
        isSpare(backend) && requests === 0 && backends.get(backend)?.size === 0,
    )
    .map(({ backend }) => backend)
    .filter((backend) => !taken.has(backend));
  const certificates = new Map(
    Array.from(listText.matchAll(/^\/\S*\/(\w+)\.pem (.+)$/gm), ([, name = '', filters = '']) => [
      name,
      filters.trim().split(' '),
    ]),
  );
  return { pid, backends, places, spares, map, certificates };
}
