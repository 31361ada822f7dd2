/** Follows the change of a DNS zone, and prints its names. */
import { ClusterError, hasCode, sleep } from '#lib';
import { ControlService, DnsEntryState, DnsZoneDetails } from '#proto';
import type { DnsZone, DnsZoneChanged } from '#proto';
import type { Connection } from '#client/connection';
import { entryStateText, zoneState } from '#client/routes/dns-zones';
import { warner } from '../cli.ts';
import type { Cli } from '../cli.ts';
import { printable } from '../output/safe-terminal.ts';
import { renderTable } from '../output/table.ts';

const waitMs = 120_000;
const pollMs = 250;
/** The manager reads the zone at the provider before it answers. */
export const providerLimits = { deadlineMs: 60_000 };

export interface ChangeOptions {
  readonly dryRun?: boolean;
  readonly detach?: boolean;
}

export async function getZone(connection: Connection, name: string): Promise<DnsZoneDetails> {
  // An empty name would ask for all.
  const { zones } = await connection.call(ControlService.listDnsZones, { name: name || '.' });
  return zones[0] ?? DnsZoneDetails.create();
}

export function entriesText(zone: DnsZone | undefined): string {
  const names = zone?.status?.names ?? [];
  if (names.length === 0) return 'No route has a name in the zone.\n';
  const rows = names.map((one) => [one.name, entryStateText(one), one.addresses.join(', ')]);
  return `${renderTable(['NAME', 'STATE', 'ADDRESSES'], rows)}${remarksOf(zone).join('')}`;
}

const remarksOf = (zone: DnsZone | undefined): readonly string[] =>
  (zone?.status?.names ?? [])
    .filter(({ state }) => state !== DnsEntryState.PUBLISHED && state !== DnsEntryState.PENDING)
    .map(({ name, message, remedy }) => `\n${name}: ${printable(message)}\n  fix: ${remedy}\n`);

function printPreview(cli: Cli, { zone, changes, changeCount }: DnsZoneChanged): void {
  const rows = changes.map(({ isRemoval, name, type, value }) => [
    isRemoval ? 'remove' : 'add',
    name,
    type,
    value,
  ]);
  const table = renderTable(['CHANGE', 'NAME', 'TYPE', 'VALUE'], rows);
  const more = changeCount > rows.length ? `and ${changeCount - rows.length} more\n` : '';
  cli.terminal.out(rows.length === 0 ? 'No record would change.\n' : table + more);
  cli.terminal.out(remarksOf(zone).join(''));
}

/** Undefined once the zone is gone. */
async function settled(
  cli: Cli,
  connection: Connection,
  name: string,
): Promise<DnsZoneDetails | undefined> {
  for (const untilMs = cli.clock.monotonic() + waitMs; cli.clock.monotonic() < untilMs; ) {
    const details = await getZone(connection, name).catch((error: unknown) => {
      if (!hasCode(error, 'NOT_FOUND')) throw error;
    });
    if (!details) return undefined;
    if (!['pending', 'removing'].includes(zoneState(details).state)) return details;
    await sleep(cli.clock, pollMs, cli.signal);
  }
  throw new ClusterError(
    'DEADLINE_EXCEEDED',
    `the leader is still working on DNS zone ${name}: see 'tsctl dns-zone ls'`,
  );
}

/** Rejects if the change is stored, but the records do not follow it. */
export async function followChange(
  cli: Cli,
  connection: Connection,
  changed: DnsZoneChanged,
  { dryRun, detach }: ChangeOptions,
): Promise<void> {
  if (dryRun === true) return printPreview(cli, changed);
  const name = changed.zone?.spec?.name ?? '';
  const details = detach === true ? undefined : await settled(cli, connection, name);
  if (details !== undefined) {
    const { state, message } = zoneState(details);
    if (state === 'paused') warner(cli)(message);
    else cli.terminal.err(entriesText(details.zone));
    if (state === 'failing')
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `the change of DNS zone ${name} is stored, and the leader keeps trying to apply it: ${message}`,
      );
  }
  cli.terminal.out(`${name}\n`);
}
