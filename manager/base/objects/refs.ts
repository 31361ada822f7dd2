/** Finds objects by id, unique id prefix, or name. */
import { ClusterError, hasCode, shortId } from '#lib';
import { NodeState, kindLabel, nameLabel } from '#proto';
import type { Cluster, Config, Network, Node, Secret, Service, Stack, Task, Volume } from '#proto';
import { quoted } from '#spec/validation';
import { stackOf } from '#spec/stack-label';
import type { ReadTransaction, TableName } from '../../store/types.ts';
import { bySuccession } from '../tasks/slot.ts';
import { findGuest } from './find-guest.ts';

const seeAlso = {
  node: 'node ls',
  service: 'service ls',
  task: 'service ps SERVICE',
  network: 'network ls',
  secret: 'secret ls',
  config: 'config ls',
  volume: 'volume ls',
  stack: 'stack ls',
} as const;

type Named = keyof typeof seeAlso;

function notFound(
  table: Named,
  ref: string,
  advice = `see 'tsctl ${seeAlso[table]}'`,
): ClusterError {
  return new ClusterError('NOT_FOUND', `${table} ${oneWord(ref)} not found: ${advice}`, {
    details: { [table]: ref.slice(0, 128) },
  });
}

function ambiguous(table: Named, ref: string, matches: readonly string[]): ClusterError {
  return new ClusterError(
    'AMBIGUOUS_NAME',
    `${table} ${oneWord(ref)} is ambiguous: it matches ${matches.join(', ')}: use a full ID`,
    { details: { [table]: ref } },
  );
}

function oneWord(ref: string): string {
  return /^[\w.-]{1,64}$/.test(ref) ? ref : quoted(ref);
}

function requireRef(table: Named, ref: string): void {
  if (ref === '')
    throw new ClusterError('INVALID_ARGUMENT', `no ${table} specified: use a name or ID`);
}

/** A shorter prefix could be a name such as `db` that no longer exists. */
const prefixLengthMin = 6;

/** Short prefixes are for looking only. Clients look up stacks and volumes by name before they change them. */
const takesShortPrefix = (tx: ReadTransaction, table: Named): boolean =>
  !('update' in tx) && table !== 'stack' && table !== 'volume';

/** NOT_FOUND if `ref` may be a name, and only by chance the beginning of the object's ID. */
export function requireLongPrefix(table: Named, ref: string, id: string): void {
  if (ref.length >= prefixLengthMin || id === ref || !id.startsWith(ref)) return;
  throw notFound(
    table,
    ref,
    `for the ID ${shortId(id)}, give at least ${prefixLengthMin} characters`,
  );
}

function idByPrefix(
  tx: ReadTransaction,
  table: Named & TableName,
  ref: string,
  advice?: () => string | undefined,
): string {
  const ids = tx.idsWithPrefix(table, ref, 3);
  const [id] = ids;
  if (id === undefined) throw notFound(table, ref, advice?.());
  if (!takesShortPrefix(tx, table)) requireLongPrefix(table, ref, id);
  if (ids.length > 1) throw ambiguous(table, ref, ids.map(shortId));
  return id;
}

/** Suggests stack services that have this name in their Compose file, e.g. "do you mean shop_db?". */
function serviceAdvice(tx: ReadTransaction, ref: string): string | undefined {
  const names: string[] = [];
  for (const { spec } of tx.list('service')) {
    const stack = stackOf(spec);
    if (stack !== '' && spec?.name === `${stack}_${ref}`) names.push(spec.name);
  }
  return names.length === 0 ? undefined : `do you mean ${names.slice(0, 3).join(' or ')}?`;
}

/** The pods of a StatefulSet are counted from 0, and its tasks from 1. `ref`: as in `db-0` or `shop_db-0`. */
function podAdvice(tx: ReadTransaction, ref: string): string | undefined {
  const [, set, index] = /^(.+)-(\d{1,6})$/.exec(ref) ?? [];
  if (set === undefined) return undefined;
  const names = [...tx.list('service')].flatMap(({ spec }) =>
    spec?.labels[kindLabel] === 'StatefulSet' && [spec.name, spec.labels[nameLabel]].includes(set)
      ? `${spec.name}.${Number(index) + 1}`
      : [],
  );
  return names.length === 0 ? undefined : `that pod is the task ${names.slice(0, 3).join(' or ')}`;
}

/** NOT_FOUND, AMBIGUOUS_NAME, or INVALID_ARGUMENT for an empty `ref`. */
export function findService(tx: ReadTransaction, ref: string): Service {
  requireRef('service', ref);
  const found = tx.get('service', ref) ?? tx.serviceByName(ref);
  if (found !== undefined) return found;
  const service = tx.get(
    'service',
    idByPrefix(tx, 'service', ref, () => serviceAdvice(tx, ref)),
  );
  if (service === undefined) throw notFound('service', ref);
  return service;
}

/** As `findService`. */
export function findNetwork(tx: ReadTransaction, ref: string): Network {
  requireRef('network', ref);
  const found = tx.get('network', ref) ?? tx.byName('network', ref);
  if (found !== undefined) return found;
  const network = tx.get('network', idByPrefix(tx, 'network', ref));
  if (network === undefined) throw notFound('network', ref);
  return network;
}

/** As `findService`. */
export function findVolume(tx: ReadTransaction, ref: string): Volume {
  requireRef('volume', ref);
  const found = tx.get('volume', ref) ?? tx.byName('volume', ref);
  if (found !== undefined) return found;
  const volume = tx.get('volume', idByPrefix(tx, 'volume', ref));
  if (volume === undefined) throw notFound('volume', ref);
  return volume;
}

/** As `findService`. */
export function findStack(tx: ReadTransaction, ref: string): Stack {
  requireRef('stack', ref);
  const found = tx.get('stack', ref) ?? tx.byName('stack', ref);
  if (found !== undefined) return found;
  if ([...tx.byIndex('service', 'stack', ref)].some(({ isRemoving }) => !isRemoving))
    throw notFound(
      'stack',
      ref,
      "it has services, but no revisions: use 'docker stack', or take it over with 'tsctl stack deploy'",
    );
  const stack = tx.get('stack', idByPrefix(tx, 'stack', ref));
  if (stack === undefined) throw notFound('stack', ref);
  return stack;
}

export type FileKind = 'secret' | 'config';

/** As `findService`. An earlier revision is found only by its id. */
export function findFile(tx: ReadTransaction, kind: FileKind, ref: string): Secret | Config {
  requireRef(kind, ref);
  const found = tx.get(kind, ref) ?? tx.byName(kind, ref);
  if (found !== undefined) return found;
  const file = tx.get(kind, idByPrefix(tx, kind, ref));
  if (file === undefined) throw notFound(kind, ref);
  return file;
}

/** A host that left and joined again has two nodes, one of them down. */
function shortNode({ id, status }: Node): string {
  return status?.state === NodeState.DOWN ? `${shortId(id)} (down)` : shortId(id);
}

/** As `findService`; a host name that two nodes share is ambiguous. */
export function findNode(tx: ReadTransaction, ref: string): Node {
  requireRef('node', ref);
  const exact = tx.get('node', ref);
  if (exact !== undefined) return exact;
  const named = [...tx.byIndex('node', 'hostname', ref.toLowerCase())];
  if (named.length > 1) throw ambiguous('node', ref, named.slice(0, 3).map(shortNode));
  const node = named[0] ?? tx.get('node', idByPrefix(tx, 'node', ref));
  if (node === undefined) throw notFound('node', ref);
  return node;
}

/** What commands print after the service's name and a dot. */
function placesOf(tx: ReadTransaction, { id, slot, nodeId }: Task): readonly string[] {
  if (slot > 0) return [String(slot)];
  const hostname = tx.get('node', nodeId)?.description?.hostname ?? '';
  return [nodeId, shortId(nodeId), hostname.toLowerCase(), id].filter((place) => place !== '');
}

function taskByName(tx: ReadTransaction, ref: string): Task | undefined {
  const [, name = '', rest = ''] = /^([^.]+)\.(.+)$/.exec(ref) ?? [];
  const service = tx.serviceByName(name);
  if (service === undefined) return undefined;
  const tasks = [...tx.tasksOfService(service.id)];
  const tasksAt = (place: string): readonly Task[] =>
    tasks.filter((task) => placesOf(tx, task).includes(place.toLowerCase()));
  // A host name may contain dots, so the last part is a task ID only if the whole is not a place.
  let found = tasksAt(rest);
  if (found.length === 0) {
    const [, place = '', prefix = ''] = /^(.+)\.([^.]+)$/.exec(rest) ?? [];
    found = tasksAt(place).filter(({ id }) => id.startsWith(prefix));
  }
  const newest = found.toSorted(bySuccession).at(-1);
  const other = found.find(({ slot, nodeId }) => slot === 0 && nodeId !== newest?.nodeId);
  if (newest !== undefined && other !== undefined)
    throw ambiguous('task', ref, [newest.id, other.id].map(shortId));
  return newest;
}

/**
 * As `findService`; also accepts `web.3` (the newest task of slot 3) and `web.3.<id>`. For global services and global jobs
 * the node's ID, short ID or host name takes the place of the slot.
 */
export function findTask(tx: ReadTransaction, ref: string): Task {
  requireRef('task', ref);
  const found = tx.get('task', ref) ?? taskByName(tx, ref);
  if (found !== undefined) return found;
  const task = tx.get('task', idByPrefix(tx, 'task', ref));
  if (task === undefined) throw notFound('task', ref);
  return task;
}

/** The service or else the task with this reference. NOT_FOUND when there is neither; otherwise as `findService`. */
export function findScope(
  tx: ReadTransaction,
  ref: string,
): { readonly service?: Service; readonly task?: Task } {
  try {
    return { service: findService(tx, ref) };
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
  }
  try {
    return { task: findTask(tx, ref) };
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
    const guest = findGuest(tx, ref);
    const advice =
      guest === undefined
        ? (serviceAdvice(tx, ref) ?? podAdvice(tx, ref) ?? "see 'tsctl service ls'")
        : `it is a container of service ${guest.service}: use e.g. 'tsctl exec -c ${guest.container} ${guest.service} sh'`;
    throw new ClusterError('NOT_FOUND', `service or task ${quoted(ref)} not found: ${advice}`);
  }
}

/** The only cluster object. */
export function clusterOf(tx: ReadTransaction): Cluster {
  for (const cluster of tx.list('cluster')) return cluster;
  throw new ClusterError('NOT_FOUND', 'the cluster is not initialized yet: try again in a moment');
}

/** PERMISSION_DENIED for a node that is not, or no longer, in the cluster. */
export function requireMember(tx: ReadTransaction, nodeId: string): Node {
  const node = tx.get('node', nodeId);
  if (node !== undefined) return node;
  throw new ClusterError(
    'PERMISSION_DENIED',
    `node ${nodeId} is not in the cluster: it was removed, or joined after the backup that the cluster was restored from. Run 'tsctl leave --force' there, then join again`,
    { details: { nodeId } },
  );
}
