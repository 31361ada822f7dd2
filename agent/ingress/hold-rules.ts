/**
 * How HAProxy holds the requests of a service while it has no task, because it autoscales or is being updated. Pure.
 *
 *   route's backend ──► tasks
 *        │ backup server: no task is enabled
 *        ▼
 *   frontend `hold` ──► holding backend ──► the same tasks
 *
 * A request reaches the backup server only after the route's rules have admitted it, and HAProxy chooses between a task and
 * that server in one step, so no request falls between them. The holding backend does not apply the rules a second time.
 */
import type { Ms } from '#lib';

export interface HoldLimits {
  /** Held at the same time on this node, for one service and for all. */
  readonly requestsPerServiceMax: number;
  readonly requestsMax: number;
  readonly waitMs: Ms;
}

export const holdLimits: HoldLimits = {
  requestsPerServiceMax: 1_000,
  requestsMax: 5_000,
  waitMs: 60_000,
};

/** By service: the requests in the frontend, and those refused for their number (gpc0) and after their time (gpc1). */
export const heldTable = 'held';
/** HAProxy's built-in ring. It gets an event for each request that is held. */
export const heldRing = 'buf0';
/** Stands for the address of the frontend's socket. */
export const holdSocket = '<hold socket>';

export const holdingPrefix = 'h_';
export const isHolding = (backend: string): boolean => backend.startsWith(holdingPrefix);

/** The PROXY protocol names the holding backend and the service, so no header is needed that a client or task could see. */
const serverOptions = 'send-proxy-v2 proxy-v2-options unique-id pool-max-conn 0';
export const holdIdFormat = 'unique-id-format %[var(txn.hold)]';

/**
 * HAProxy 2.6.12 can stall for good if a chunk ends exactly where its buffer is full (haproxy/haproxy#2262). The frontend
 * cuts the first chunk of an answer to just that size, unless a header is added after the cut.
 */
const padding = { name: 'x-tessera-padding', value: '0'.repeat(128) };

const isCookieRule = (rule: string): boolean => /^(?:cookie|dynamic-cookie-key) /.test(rule);

/** Only the holding backend knows the task that a sticky cookie has to name. */
export const holdingRules = (routeRules: readonly string[]): string[] => [
  // With a rule it never takes a spare backend, and so keeps its name.
  'description requests that were held',
  ...routeRules.filter(isCookieRule),
];

/** The rules of the route's backend. `serviceKey`: hexadecimal. `waitMs`: 0 = that of `HoldLimits`. */
export const withHold = (
  routeRules: readonly string[],
  holdingBackend: string,
  serviceKey: string,
  waitMs: Ms,
): string[] => [
  ...routeRules.map((rule) => (rule.startsWith('cookie ') ? `${rule} preserve` : rule)),
  `http-request set-var(txn.hold) str(${holdingBackend}+${serviceKey}${waitMs > 0 ? `+${waitMs}` : ''})`,
  `http-response del-header ${padding.name}`,
  `server hold ${holdSocket} backup ${serverOptions}`,
];

/** The frontend's lines after `bind`. */
export function holdFrontendRules(limits: HoldLimits): string[] {
  const refuse = (text: string): string =>
    `http-request return status 503 content-type text/plain string "${text}\\n" hdr retry-after 5`;
  const isFull = `!ready { sc0_conn_cur gt ${limits.requestsPerServiceMax} } || !ready { fe_conn gt ${limits.requestsMax} }`;
  // After a reload, this process learns of no new task.
  const passOn = [
    'http-request set-var(txn.backend) str(successor_hold) if { stopping }',
    'http-request allow if { stopping }',
  ];
  return [
    'timeout client 1h',
    holdIdFormat,
    'http-request disable-l7-retry unless METH_GET',
    'http-request set-var(txn.hold) fc_pp_unique_id',
    'http-request set-var(txn.backend) var(txn.hold),field(1,+)',
    ...passOn,
    'acl ready var(txn.backend),nbsrv -m int gt 0',
    `http-request track-sc0 var(txn.hold),field(2,+) table ${heldTable}`,
    `http-request set-var(txn.is_full) bool(1) if ${isFull}`,
    'http-request sc-inc-gpc0(0) if { var(txn.is_full) -m found }',
    `${refuse('Too many requests are waiting for this service to start')} if { var(txn.is_full) -m found }`,
    `http-request set-var(txn.event) var(txn.backend),debug(held,${heldRing}) unless ready`,
    `http-request lua.hold ${limits.waitMs} unless ready`,
    ...passOn,
    'http-request sc-inc-gpc1(0) unless ready',
    `${refuse('This service has not started in time')} unless ready`,
    `http-response add-header ${padding.name} ${padding.value}`,
    'use_backend %[var(txn.backend)]',
  ];
}

export const holdSuccessorServer = (socket: string): string =>
  `server successor ${socket} ${serverOptions}`;

export interface HeldRow {
  /** Includes those that have reached a task and are still open. */
  readonly entered: number;
  readonly tooMany: number;
  readonly tooLate: number;
}

/** By service key, from `show table`. */
export function parseHeld(text: string): Map<string, HeldRow> {
  const rows = new Map<string, HeldRow>();
  for (const [line, key = ''] of text.matchAll(/ key=(\w+) .*/g)) {
    const field = (name: string): number => Number(line.split(` ${name}=`)[1]?.split(' ')[0] ?? 0);
    rows.set(key, { entered: field('conn_cur'), tooMany: field('gpc0'), tooLate: field('gpc1') });
  }
  return rows;
}
