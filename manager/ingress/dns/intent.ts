/** What a zone should contain, from the cluster's state. Pure. */
import type { Ms } from '#lib';
import { DnsEntryState, DnsZoneSpec } from '#proto';
import type { DnsEntry, DnsZone } from '#proto';
import { stackOf } from '#spec/stack-label';
import { routesOf, wildcardOver } from '../../store/route-keys.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { gatewayRouteOf } from '../gateway-route.ts';
import { routedServices } from '../routes.ts';
import { targetsOf } from './targets.ts';
import { ancestorsOf, denialOf, denied, isGranted, isUnder, nameOf } from './zones.ts';

const namesMax = 1_000;
/** So that one stack cannot use up the zone. */
const namesPerStackMax = 250;
const deniedShownMax = 200;

export interface Intent {
  readonly spec: DnsZoneSpec;
  readonly clusterId: string;
  readonly ownedSinceMs: Ms;
  readonly targets: readonly string[];
  readonly wanted: readonly string[];
  /** Of `wanted`, those that may take the place of somebody else's wildcard. */
  readonly granted: readonly string[];
  readonly denied: readonly DnsEntry[];
}

/** The stacks of each name. Most have one. */
export function routedNames(tx: ReadTransaction): ReadonlyMap<string, readonly string[]> {
  const names = new Map<string, string[]>();
  const gateway = gatewayRouteOf(tx);
  if (gateway !== undefined) names.set(gateway.host, ['']);
  for (const service of routedServices(tx))
    for (const { host } of routesOf(service))
      names.getOrInsert(host, []).push(stackOf(service.spec));
  return names;
}

/** The names that the cluster may have records for. */
export const claimedNames = ({ status }: DnsZone): readonly DnsEntry[] =>
  status?.names.filter(({ state }) => state !== DnsEntryState.DENIED) ?? [];

function namesOf(tx: ReadTransaction, zone: DnsZone, routed: ReturnType<typeof routedNames>) {
  const apex = nameOf(zone);
  const inner = [...tx.list('dnsZone')].map(nameOf).filter((one) => one.length > apex.length);
  const claimed = new Set(claimedNames(zone).map(({ name }) => name));
  const isOwn = (host: string): boolean =>
    !zone.isRemoving && isUnder(host, apex) && !inner.some((one) => isUnder(host, one));
  const own = new Map([...routed].filter(([host]) => isOwn(host)));
  // A record at a.b.example.com makes b.example.com exist, and then no wildcard answers for it (RFC 4592, 2.2.2).
  for (const host of [...own.keys()])
    for (const parent of ancestorsOf(host, apex).slice(0, -1)) {
      const stacks = own.get(wildcardOver(parent));
      if (stacks !== undefined && !own.has(parent)) own.set(parent, stacks);
    }
  // At a limit, new names do not displace old ones.
  return [...own].sort(([a], [b]) => Number(claimed.has(b)) - Number(claimed.has(a)));
}

export function intentOf(
  tx: ReadTransaction,
  zone: DnsZone,
  nowMs: Ms,
  routed = routedNames(tx),
): { readonly intent: Intent; readonly recheckAtMs: Ms } {
  const [wanted, granted]: [string[], string[]] = [[], []];
  const refused: DnsEntry[] = [];
  const counts = new Map<string, number>();
  for (const [host, stacks] of namesOf(tx, zone, routed)) {
    const stack = stacks.find((one) => !denialOf(zone, host, one)) ?? stacks[0] ?? '';
    const count = counts.get(stack) ?? 0;
    const isFull = wanted.length >= namesMax || (stack !== '' && count >= namesPerStackMax);
    const limit = `a zone has at most ${namesMax} names, and ${namesPerStackMax} of one stack`;
    const denial =
      denialOf(zone, host, stack) ??
      (isFull ? denied(host, limit, 'use a wildcard route') : undefined);
    if (denial !== undefined) refused.push(denial);
    else {
      counts.set(stack, count + 1);
      wanted.push(host);
      if (isGranted(zone, host, stack)) granted.push(host);
    }
  }
  const { addresses: targets, recheckAtMs } = targetsOf(tx, zone, nowMs);
  const intent = {
    spec: zone.spec ?? DnsZoneSpec.create(),
    clusterId: [...tx.list('cluster')][0]?.id ?? '',
    ownedSinceMs: zone.ownedSinceMs,
    targets,
    wanted: wanted.sort(),
    granted: granted.sort(),
    denied: refused.sort(byName).slice(0, deniedShownMax),
  };
  return { intent, recheckAtMs };
}

export const byName = (a: DnsEntry, b: DnsEntry): number => (a.name < b.name ? -1 : 1);
