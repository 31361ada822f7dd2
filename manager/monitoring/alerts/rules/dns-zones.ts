/** The rule for DNS zones. Foreign records and denied names are no failure: somebody has decided on them. Pure. */
import { DnsEntryState } from '#proto';
import type { DnsZone } from '#proto';
import { isPaused, nameOf, pauseText, takeOverText } from '../../../ingress/dns/zones.ts';
import type { ReadTransaction } from '../../../store/types.ts';
import { namesText } from './verdict.ts';
import type { Verdicts } from './verdict.ts';

export function judgeDnsZone(tx: ReadTransaction, zone: DnsZone): Verdicts {
  const name = nameOf(zone);
  const failing = (cause: string, remedy: string): Verdicts => ({
    'dns-zone-failing': {
      condition: { summary: `the records in DNS zone ${name} are not kept up`, cause, remedy },
    },
  });
  if (isPaused(tx, zone)) return failing(pauseText, takeOverText(name));
  const { error = '', names = [] } = zone.status ?? {};
  if (error !== '')
    return failing(error, `check the provider, and see 'tsctl dns-zone inspect --pretty ${name}'`);
  const stuck = names.filter(
    ({ state }) => state === DnsEntryState.FAILING || state === DnsEntryState.TAKEN,
  );
  const [first] = stuck;
  if (first === undefined) return {};
  const same = stuck.filter(({ message }) => message === first.message);
  return failing(`${namesText(same.map((one) => one.name))}: ${first.message}`, first.remedy);
}
