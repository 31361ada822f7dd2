/** Which zone a name belongs to, and who may have records there. Pure. */
import { DnsEntry, DnsEntryState } from '#proto';
import type { DnsZone } from '#proto';
import { matchesStack } from '#spec/stack-label';
import type { ReadTransaction } from '../../store/types.ts';

/** A name has 253 characters at most, and the cluster puts a label in front of it. */
const nameLengthMax = 253 - '_acme-challenge.'.length;

export const nameOf = ({ spec }: DnsZone): string => spec?.name ?? '';

export const isUnder = (name: string, zone: string): boolean =>
  name === zone || name.endsWith(`.${zone}`);

/** The names above `name`, the nearest first, up to and with the zone's own. */
export function ancestorsOf(name: string, zone: string): readonly string[] {
  if (name === zone) return [];
  const parent = name.slice(name.indexOf('.') + 1);
  return [parent, ...ancestorsOf(parent, zone)];
}

/** The one with the longest name. */
export function zoneOf(zones: Iterable<DnsZone>, host: string): DnsZone | undefined {
  const covering = [...zones].filter((zone) => isUnder(host, nameOf(zone)));
  return covering.sort((a, b) => nameOf(b).length - nameOf(a).length)[0];
}

/** A restored cluster may be a rehearsal, while the original still serves the names. */
export function isPaused(tx: ReadTransaction, zone: DnsZone): boolean {
  const [cluster] = tx.list('cluster');
  return (cluster?.restoredAtMs ?? 0) !== zone.restoredAtMs;
}

export const pauseText = 'the cluster was restored from a backup, and writes no records';

export const takeOverText = (zone: string): string =>
  `if this cluster is to serve the names, run 'tsctl dns-zone update --take-over ${zone}'`;

/** Whether an entry of `--allow` gives the name to the stack. Only deployers of the whole cluster work outside stacks. */
export function isGranted({ spec }: DnsZone, host: string, stack: string): boolean {
  return (spec?.allowed ?? []).some((entry) => {
    const [name = '', pattern = ''] = entry.split('=');
    const isCovered = name.startsWith('*.') ? host.endsWith(name.slice(1)) : host === name;
    return isCovered && (stack === '' || matchesStack(pattern, stack));
  });
}

export const denied = (name: string, message: string, remedy: string): DnsEntry =>
  DnsEntry.create({ name, state: DnsEntryState.DENIED, message, remedy });

/** Undefined if the stack may have records for the name. */
export function denialOf(zone: DnsZone, host: string, stack: string): DnsEntry | undefined {
  if (host.length > nameLengthMax)
    return denied(host, `it is longer than ${nameLengthMax} characters`, 'choose a shorter name');
  if (/(?:^|\.)_/.test(host))
    return denied(host, 'labels that begin with _ are reserved', 'choose another name');
  if (stack === '' || zone.spec?.allowed.length === 0 || isGranted(zone, host, stack))
    return undefined;
  return denied(
    host,
    `the zone does not allow it for stack ${stack}`,
    `have an admin run 'tsctl dns-zone update --allow-add ${host}=${stack} ${nameOf(zone)}'`,
  );
}

/** The state of the name of a route; undefined if no zone covers it. `tx` is not filtered. */
export function dnsEntryOf(tx: ReadTransaction, host: string, stack: string): DnsEntry | undefined {
  const zone = zoneOf(tx.list('dnsZone'), host);
  if (zone === undefined) return undefined;
  const stored = zone.status?.names.find(({ name }) => name === host);
  const known = stored ?? denialOf(zone, host, stack) ?? DnsEntry.create({ name: host });
  const own = { ...known, zone: nameOf(zone) };
  const failing = { ...own, state: DnsEntryState.FAILING };
  if (own.state === DnsEntryState.DENIED) return own;
  if (isPaused(tx, zone)) return { ...failing, message: pauseText, remedy: takeOverText(own.zone) };
  const message = zone.status?.error ?? '';
  const remedy = `see 'tsctl dns-zone inspect --pretty ${own.zone}'`;
  return message === '' ? own : { ...failing, message, remedy };
}
