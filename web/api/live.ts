/** The cluster's objects as signals, kept up to date by WatchSummary. Tasks are read on demand: see hooks.ts. */
import { batch, signal } from '@preact/signals';
import type { Signal } from '@preact/signals';
import { hasCode, messageOf, sleep } from '#lib';
import { ControlService } from '#proto';
import type { SummaryUpdate } from '#proto';
import { clock } from './clock.ts';
import { call, dropConnection, stream } from './connection.ts';
import { renewSession, session } from './session.ts';

const lists = [
  'nodes',
  'services',
  'stacks',
  'networks',
  'secrets',
  'configs',
  'volumes',
  'serviceSummaries',
  'nodeSummaries',
] as const;

type Live = {
  readonly [K in (typeof lists)[number]]: Signal<ReadonlyMap<string, SummaryUpdate[K][number]>>;
};

/** By id; a summary has the id of its service or node. An object that has not changed stays the same object. */
export const live = Object.fromEntries(
  lists.map((list) => [list, signal(new Map())]),
) as unknown as Live;

export type Status =
  /** `live` is still empty. `reason`: why the last attempt has failed, if one has. */
  | { readonly kind: 'connecting'; readonly reason: string }
  | { readonly kind: 'live' }
  /** `live` shows the cluster as it was at `sinceMs`, by the browser's clock. */
  | { readonly kind: 'stale'; readonly reason: string; readonly sinceMs: number };

export const status = signal<Status>({ kind: 'connecting', reason: '' });

/** Counts how often `live` was loaded afresh, such as after a change of leader or of the user's roles. */
export const generation = signal(0);

/** Three updates are missing. */
const silenceMaxMs = 15_000;
/** A change of leader is often over by then, and need not be shown. */
const staleAfterMs = 1_500;
const retryMinMs = 250;
const retryMaxMs = 3_000;
const identityPeriodMs = 30_000;
const renewPeriodMs = 5 * 60_000;

function apply(updates: readonly SummaryUpdate[], isFirst: boolean): void {
  const removed = updates.flatMap(({ removedIds }) => removedIds);
  for (const list of lists) {
    const target = live[list] as Signal<ReadonlyMap<string, { readonly id: string }>>;
    const changed = updates.flatMap((update): readonly { readonly id: string }[] => update[list]);
    const before = target.peek();
    if (!isFirst && changed.length === 0 && !removed.some((id) => before.has(id))) continue;
    const next = new Map(isFirst ? [] : before);
    for (const object of changed) next.set(object.id, object);
    for (const id of removed) next.delete(id);
    target.value = next;
  }
}

let heardAtMs = 0;
let restart = new AbortController();

/** Ends only with an error. */
async function follow(): Promise<void> {
  let silence = clock.after(silenceMaxMs, dropConnection);
  let updates: SummaryUpdate[] = [];
  let isFirst = true;
  restart = new AbortController();
  try {
    for await (const update of stream(ControlService.watchSummary, {}, restart.signal)) {
      silence.cancel();
      silence = clock.after(silenceMaxMs, dropConnection);
      updates.push(update);
      if (update.hasMore) continue;
      heardAtMs = clock.now();
      batch(() => {
        apply(updates, isFirst);
        if (isFirst) generation.value++;
        if (status.peek().kind !== 'live') status.value = { kind: 'live' };
      });
      [updates, isFirst] = [[], false];
    }
  } finally {
    silence.cancel();
  }
}

/** A stream keeps the roles that it was opened with, so it starts again when they change. */
async function readIdentity(): Promise<void> {
  const me = await call(ControlService.whoAmI);
  const known = session.peek();
  if (known.kind === 'out') return;
  const textOf = ({ name, grants }: typeof me): string => JSON.stringify([name, grants]);
  if (known.kind === 'in' && textOf(known.me) === textOf(me)) return;
  session.value = { kind: 'in', me };
  if (known.kind === 'in') restart.abort();
  else await renewSession();
}

function showFailure(error: unknown): void {
  const reason = messageOf(error);
  if (heardAtMs === 0) status.value = { kind: 'connecting', reason };
  else if (status.peek().kind === 'stale')
    status.value = { kind: 'stale', reason, sinceMs: heardAtMs };
  else {
    const sinceMs = heardAtMs;
    clock.after(clock.now() - sinceMs >= silenceMaxMs ? 0 : staleAfterMs, () => {
      if (heardAtMs === sinceMs) status.value = { kind: 'stale', reason, sinceMs };
    });
  }
}

async function keepFollowing(): Promise<void> {
  for (let pauseMs = retryMinMs; session.peek().kind !== 'out'; ) {
    const before = heardAtMs;
    readIdentity().catch(() => undefined);
    await follow().catch((error: unknown) => {
      // What the user may no longer see must not stay on the page.
      if (hasCode(error, 'PERMISSION_DENIED') || hasCode(error, 'UNAUTHENTICATED'))
        batch(() => apply([], true));
      showFailure(error);
    });
    pauseMs = heardAtMs === before ? Math.min(retryMaxMs, 2 * pauseMs) : retryMinMs;
    await sleep(clock, pauseMs);
  }
  batch(() => apply([], true));
}

function whileLoggedIn(periodMs: number, work: () => Promise<unknown>): void {
  setInterval(() => {
    if (session.peek().kind === 'in') work().catch(() => undefined);
  }, periodMs);
}

/** Logs in, and keeps `session`, `live` and `status` up to date. Call it once, before the first render. */
export function start(): void {
  // A link that is pasted into a tab of the dashboard changes only the hash.
  addEventListener('hashchange', () => location.hash.startsWith('#login=') && location.reload());
  whileLoggedIn(identityPeriodMs, readIdentity);
  whileLoggedIn(renewPeriodMs, renewSession);
  void keepFollowing();
}
