import { ControlService, Stack } from '#proto';
import type { Connection } from '../connection.ts';
import { listServices } from '../lists.ts';
import type { ListedServices } from '../lists.ts';
import { isInStack, stackOf } from '#spec/stack-label';

export interface ListedStack {
  readonly stack: Stack;
  readonly services: number;
}

const byName = (a: ListedStack, b: ListedStack): number =>
  a.stack.name.localeCompare(b.stack.name, 'en', { numeric: true });

/** Sorted by name. */
export async function listStacks(connection: Connection): Promise<readonly ListedStack[]> {
  const rows: ListedStack[] = [];
  let afterId = '';
  do {
    const page = await connection.call(ControlService.listStacks, { afterId });
    rows.push(...page.stacks.map((stack, at) => ({ stack, services: page.services[at] ?? 0 })));
    afterId = page.nextAfterId;
  } while (afterId !== '');
  return rows.sort(byName);
}

/** Also those that are only a label of services, as `docker stack deploy` makes them. They have a name and nothing else. */
export async function listAllStacks(connection: Connection): Promise<readonly ListedStack[]> {
  // In this order, a stack that is removed in between has no services left either.
  const stored = await listStacks(connection);
  const { services } = await listServices(connection);
  const known = new Set(['', ...stored.map(({ stack }) => stack.name)]);
  const kept = services.filter(({ isRemoving }) => !isRemoving);
  const others = [...Map.groupBy(kept, ({ spec }) => stackOf(spec))]
    .filter(([name]) => !known.has(name))
    .map(([name, own]) => ({ stack: Stack.create({ name }), services: own.length }));
  return [...stored, ...others].sort(byName);
}

/** A stack's services, including those no longer in its latest files. NOT_FOUND if there is no such stack. */
export async function servicesOf(connection: Connection, name: string): Promise<ListedServices> {
  const { services, counts } = await listServices(connection);
  const own = services.filter(({ spec }) => isInStack(spec, name));
  if (own.length === 0) await connection.call(ControlService.getStack, { ref: name });
  return { services: own, counts };
}
