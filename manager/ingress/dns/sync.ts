/** Reads names at a provider, and writes their plans. */
import { DnsEntry, DnsEntryState } from '#proto';
import { byName } from './intent.ts';
import type { Intent } from './intent.ts';
import { namesToRead, planName } from './plan.ts';
import type { NamePlan } from './plan.ts';
import { ChangeRefused } from './provider.ts';
import type { ZoneClient } from './provider.ts';

const sizeOf = ({ add, remove }: NamePlan): number => add.length + remove.length;

/** Reads the zone's own name too, so that it fails without any name if the provider does. */
export async function readPlans(
  client: ZoneClient,
  intent: Intent,
  names: readonly string[],
): Promise<readonly NamePlan[]> {
  const zone = intent.spec.name;
  const needed = new Set([zone, ...names.flatMap((name) => namesToRead(name, zone))]);
  const records = Map.groupBy(await client.read([...needed]), ({ name }) => name);
  return names.map((name) => planName(name, intent, (one) => records.get(one) ?? []));
}

/** Calls `onDone` for each plan with what has become of it. A name that is refused does not hold up the others. */
export async function writePlans(
  client: ZoneClient,
  plans: readonly NamePlan[],
  onDone: (plan: NamePlan, refusal?: string) => void,
): Promise<void> {
  const write = async (batch: readonly NamePlan[]): Promise<void> => {
    const [first, second] = batch;
    if (first === undefined) return;
    try {
      await client.write({
        add: batch.flatMap(({ add }) => add),
        remove: batch.flatMap(({ remove }) => remove),
      });
    } catch (error) {
      if (!(error instanceof ChangeRefused)) throw error;
      if (second === undefined) return onDone(first, error.message);
      await write(batch.slice(0, batch.length >> 1));
      return write(batch.slice(batch.length >> 1));
    }
    for (const plan of batch) onDone(plan);
  };
  for (const plan of plans) if (sizeOf(plan) === 0) onDone(plan);
  let [batch, size]: [NamePlan[], number] = [[], 0];
  for (const plan of plans.filter((one) => sizeOf(one) > 0)) {
    if (size + sizeOf(plan) > client.batchMax) {
      await write(batch);
      [batch, size] = [[], 0];
    }
    batch.push(plan);
    size += sizeOf(plan);
  }
  await write(batch);
}

export const refusedName = (name: string, message: string, old: DnsEntry | undefined): DnsEntry =>
  DnsEntry.create({
    name,
    state: DnsEntryState.FAILING,
    addresses: old?.addresses ?? [],
    message,
    remedy: "check the permissions of the zone's secret, and the provider's limits",
  });

/** The names of a zone's status. A denied name is listed as such once its records are gone. */
export function listedNames(claimed: readonly DnsEntry[], { denied }: Intent): readonly DnsEntry[] {
  const names = new Set(claimed.map(({ name }) => name));
  return [...claimed, ...denied.filter(({ name }) => !names.has(name))].sort(byName);
}
