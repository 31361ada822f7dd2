/** Which objects have to be judged again after a change. */
import { AlertState } from '#proto';
import type { Node } from '#proto';
import { subjectOf } from '../../store/alert-keys.ts';
import type { ReadTransaction, StoreEvent, TableName } from '../../store/types.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { isDown } from './rules/nodes.ts';

const types = {
  cluster: 'cluster',
  node: 'node',
  stack: 'stack',
  volume: 'volume',
  floatingAddress: 'address',
  certificate: 'certificate',
  dnsZone: 'dns-zone',
  alertChannel: 'channel',
  service: 'service',
} as const satisfies Partial<Record<TableName, string>>;

/** Subjects that stand for others, so that a watcher does constant work for each event. */
const groups = {
  everything: 'group/everything',
  /** Those with a condition or a firing alert. */
  unwell: 'group/unwell',
  table: (table: keyof typeof types): string => `group/table/${table}`,
  servicesOfNode: (id: string): string => `group/node/${id}`,
  servicesOfStack: (name: string): string => `group/stack/${name}`,
} as const;

export const everySubject = groups.everything;

const hasOtherCopies = (node: Node, old: Node | undefined): boolean =>
  !isSame(node.description?.volumeReport?.copies, old?.description?.volumeReport?.copies);

export function subjectsOfEvent(event: StoreEvent): readonly string[] {
  switch (event.table) {
    case 'task':
      return [`service/${event.object.serviceId}`];
    case 'node': {
      const { kind, object: node, old } = event;
      const subjects = [`node/${node.id}`];
      if ([node, old].some((one) => one?.description?.floatingAddresses.length))
        subjects.push(groups.table('floatingAddress'));
      if ((node.managerStatus ?? old?.managerStatus) !== undefined)
        subjects.push(groups.table('cluster'));
      if (kind === 'remove' || isDown(node) !== isDown(old))
        subjects.push(groups.servicesOfNode(node.id), groups.table('volume'));
      else if (node.status?.state !== old?.status?.state || hasOtherCopies(node, old))
        subjects.push(groups.table('volume'));
      return subjects;
    }
    case 'stack':
      return [`stack/${event.object.id}`, groups.servicesOfStack(event.object.name)];
    case 'service':
    case 'volume':
    case 'floatingAddress':
    case 'certificate':
    case 'dnsZone':
    case 'alertChannel':
      return [`${types[event.table]}/${event.object.id}`];
    // The settings of ACME, the root, log drains, and the cluster version.
    case 'cluster':
      return [groups.table('cluster'), groups.table('certificate'), groups.unwell];
    case 'issuer':
      return [groups.table('certificate'), groups.unwell];
    case 'alertRule':
    case 'alertSilence':
      return [groups.unwell];
    default:
      return [];
  }
}

/** `subject`, or the subjects that it stands for. `observed`: those with a condition. */
export function* expand(
  tx: ReadTransaction,
  subject: string,
  observed: Iterable<string>,
): Generator<string> {
  const [type, group, key = ''] = subject.split('/');
  if (type !== 'group') yield subject;
  else if (group === 'node')
    for (const { serviceId } of tx.tasksOfNode(key)) yield `service/${serviceId}`;
  else if (group === 'stack')
    for (const { id } of tx.byIndex('service', 'stack', key)) yield `service/${id}`;
  else {
    for (const [table, name] of Object.entries(types))
      if (group === 'everything' || table === key)
        for (const { id } of tx.list(table as TableName)) yield `${name}/${id}`;
    if (group === 'everything' || key === 'cluster')
      for (const { logDrains } of tx.list('cluster'))
        for (const { name } of logDrains) yield `log-drain/${name}`;
    if (group === 'table') return;
    yield* observed;
    for (const alert of tx.list('alert'))
      if (alert.state === AlertState.FIRING) yield subjectOf(alert);
  }
}
