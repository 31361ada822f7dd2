/** DNS zones. The leader's loop writes their records; these handlers only read at the provider. */
import { AssertionError, ClusterError, messageOf, withDeadline } from '#lib';
import { DnsRecordChange, DnsZoneChanged, DnsZoneDetails, DnsZoneSpec } from '#proto';
import { DnsZoneStatus, ListDnsZonesResponse } from '#proto';
import type { DnsZone } from '#proto';
import { printable } from '../../base/agent-requests/printable.ts';
import { claimedNames, intentOf } from '../../ingress/dns/intent.ts';
import type { Intent } from '../../ingress/dns/intent.ts';
import type { NamePlan } from '../../ingress/dns/plan.ts';
import { listedNames, readPlans } from '../../ingress/dns/sync.ts';
import { emptiedZone, findZone, newZone, updatedZone } from '../../ingress/dns/write-zone.ts';
import { isPaused, nameOf } from '../../ingress/dns/zones.ts';
import type { ReadTransaction } from '../../store/types.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { unscoped } from '../../store/unscoped.ts';

/** Below the deadline of a forwarded call. */
const readDeadlineMs = 50_000;
const changesShownMax = 5_000;

const accessOf = ({ spec }: DnsZone): string =>
  [spec?.provider, spec?.secret, spec?.server, spec?.url].join(' ');

/** `names`: which to plan. FAILED_PRECONDITION if the provider fails: UNAVAILABLE would blame the manager. */
async function consult(
  { store, clock, openZone }: ControlOptions,
  zone: DnsZone,
  names: (intent: Intent) => readonly string[],
  callSignal: AbortSignal,
): Promise<{ readonly intent: Intent; readonly plans: readonly NamePlan[] }> {
  const tx = store.readSnapshot();
  const { intent } = intentOf(tx, zone, clock.now());
  const abort = new AbortController();
  const stop = (): void => abort.abort();
  callSignal.addEventListener('abort', stop);
  try {
    if (openZone === undefined) throw new Error('this manager has no DNS providers');
    const client = await openZone(tx, intent.spec, abort.signal);
    const reading = readPlans(client, intent, names(intent));
    return { intent, plans: await withDeadline(clock, readDeadlineMs, 'reading it', reading) };
  } catch (error) {
    if (error instanceof AssertionError) throw error;
    const message = `cannot use DNS zone ${nameOf(zone)}: ${printable(messageOf(error))}`;
    throw new ClusterError('FAILED_PRECONDITION', message);
  } finally {
    callSignal.removeEventListener('abort', stop);
    stop();
  }
}

async function preview(
  options: ControlOptions,
  zone: DnsZone,
  signal: AbortSignal,
): Promise<DnsZoneChanged> {
  const claimed = claimedNames(zone).map(({ name }) => name);
  const all = ({ wanted }: Intent): string[] => [...new Set([...wanted, ...claimed])].sort();
  const { intent, plans } = await consult(options, zone, all, signal);
  const changes = plans.flatMap(({ add, remove }) =>
    [...add, ...remove].map(({ name, type, value }, at) =>
      DnsRecordChange.create({ name, type, value, isRemoval: at >= add.length }),
    ),
  );
  const names = listedNames(
    plans.flatMap(({ status }) => status ?? []),
    intent,
  );
  return DnsZoneChanged.create({
    zone: { ...zone, status: DnsZoneStatus.create({ targets: intent.targets, names }) },
    changes: changes.slice(0, changesShownMax),
    changeCount: changes.length,
  });
}

/** The list of all zones would be too large with the addresses of each name. */
function brief(zone: DnsZone): DnsZone {
  const { status } = zone;
  const names = status?.names.map((one) => ({ ...one, addresses: [] })) ?? [];
  return { ...zone, status: status && { ...status, names } };
}

export function dnsZoneHandlers(
  options: ControlOptions,
): Pick<ControlHandlers, 'listDnsZones' | 'createDnsZone' | 'updateDnsZone' | 'removeDnsZone'> {
  const { store, clock, random } = options;
  /** `next` runs again in the transaction, since the state may change while the provider answers. */
  const change = async (
    next: (tx: ReadTransaction) => DnsZone,
    isDryRun: boolean,
    signal: AbortSignal,
  ): Promise<DnsZoneChanged> => {
    await store.readBarrier(signal);
    const draft = store.view(next);
    if (isDryRun) return preview(options, draft, signal);
    const old = store.view((tx) => tx.get('dnsZone', draft.id));
    if (old === undefined || accessOf(old) !== accessOf(draft))
      await consult(options, draft, () => [], signal);
    const { value: zone } = await store.update((tx) => {
      const made = next(tx);
      if (tx.get('dnsZone', made.id) === undefined) tx.create('dnsZone', made);
      else tx.update('dnsZone', made);
      return made;
    });
    return DnsZoneChanged.create({ zone });
  };
  return {
    async listDnsZones({ name }, { signal }) {
      await store.readBarrier(signal);
      return store.view((scoped) => {
        // The method needs a role in the whole cluster.
        const tx = unscoped(scoped);
        const zones = name === '' ? [...tx.list('dnsZone')].map(brief) : [findZone(tx, name)];
        return ListDnsZonesResponse.create({
          zones: zones
            .sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
            .map((zone) => DnsZoneDetails.create({ zone, isPaused: isPaused(tx, zone) })),
        });
      });
    },

    createDnsZone: ({ spec = DnsZoneSpec.create(), isDryRun }, { signal }) =>
      change((tx) => newZone(tx, spec, clock.now(), random), isDryRun, signal),

    updateDnsZone(request, { signal }) {
      const { spec = DnsZoneSpec.create(), isDryRun } = request;
      return change((tx) => updatedZone(tx, spec, request, clock.now()), isDryRun, signal);
    },

    async removeDnsZone({ name, isDryRun, deletesRecords }, { signal }) {
      if (deletesRecords) return change((tx) => emptiedZone(tx, name), isDryRun, signal);
      await store.readBarrier(signal);
      const zone = store.view((tx) => findZone(tx, name));
      if (!isDryRun) await store.update((tx) => tx.remove('dnsZone', findZone(tx, name).id));
      return DnsZoneChanged.create({ zone });
    },
  };
}
