import {
  Alert,
  AlertChannel,
  AlertRule,
  AlertSilence,
  AuditRecord,
  Certificate,
  Cluster,
  Config,
  Credential,
  CredentialKind,
  DnsZone,
  FloatingAddress,
  Issuer,
  Network,
  Node,
  Provider,
  Revision,
  Secret,
  Service,
  Stack,
  StackRevision,
  Task,
  User,
  Volume,
} from '#proto';
import type { MessageCodec } from '#proto';
import { stackOf } from '#spec/stack-label';
import { firingSubjectOf, silenceKeyOf } from './alert-keys.ts';
import { filesOfService, filesOfTask } from './file-keys.ts';
import type { KeysOf } from './index-tree.ts';
import {
  addressesOfService,
  addressesOfTask,
  namedNetworksOfService,
  selectingNetworksOfService,
  networksOfService,
  networksOfTask,
  publishedPortsOfService,
} from './network-keys.ts';
import { routeKeysOfService } from './route-keys.ts';

/** Common to all stored objects. */
interface Stored {
  readonly id: string;
}

export interface TableDefinition<T, Index extends string> {
  readonly codec: MessageCodec<T>;
  /** Unique within the table, case-insensitive; '' = none. */
  readonly nameOf?: (object: T) => string;
  /** By index name. */
  readonly indexes: Readonly<Record<Index, KeysOf<T>>>;
}

function table<T extends Stored, Index extends string = never>(
  codec: MessageCodec<T>,
  how: Partial<Omit<TableDefinition<T, Index>, 'codec'>> = {},
): TableDefinition<T, Index> {
  return { indexes: {} as Readonly<Record<Index, KeysOf<T>>>, ...how, codec };
}

/** A replaced revision has no name in the index: the name belongs to its successor. */
function nameOfFile({ spec, isReplaced }: Secret | Config): string {
  return isReplaced ? '' : (spec?.name ?? '');
}

function stateOfFile({ isReplaced }: Secret | Config): string {
  return isReplaced ? 'replaced' : '';
}

/**
 * All tables in snapshot order, with their unique names and indexes. A new kind of object takes one
 * line here and one in each message of store.proto.
 */
export const tables = {
  cluster: table(Cluster),
  node: table(Node, {
    indexes: { hostname: (node) => node.description?.hostname.toLowerCase() ?? '' },
  }),
  service: table(Service, {
    nameOf: (service) => service.spec?.name ?? '',
    indexes: {
      network: networksOfService,
      namedNetwork: namedNetworksOfService,
      selectingNetwork: selectingNetworksOfService,
      address: addressesOfService,
      publishedPort: publishedPortsOfService,
      file: filesOfService,
      route: routeKeysOfService,
      restartedWith: ({ spec }) =>
        (spec?.dependsOn ?? [])
          .filter(({ isRestarted }) => isRestarted)
          .map(({ service }) => service.toLowerCase()),
      state: ({ dependencyStatus }) =>
        (dependencyStatus?.waitingFor.length ?? 0) > 0 ? 'waiting' : '',
      stack: ({ spec }) => stackOf(spec),
    },
  }),
  task: table(Task, {
    indexes: {
      service: (task) => task.serviceId,
      node: (task) => task.nodeId,
      network: networksOfTask,
      address: addressesOfTask,
      file: filesOfTask,
    },
  }),
  network: table(Network, { nameOf: (network) => network.spec?.name ?? '' }),
  secret: table(Secret, { nameOf: nameOfFile, indexes: { state: stateOfFile } }),
  config: table(Config, { nameOf: nameOfFile, indexes: { state: stateOfFile } }),
  revision: table(Revision, { indexes: { service: ({ serviceId }) => serviceId } }),
  volume: table(Volume, {
    nameOf: ({ spec, isRemoving }) => (isRemoving ? '' : (spec?.name ?? '')),
  }),
  floatingAddress: table(FloatingAddress, { nameOf: ({ spec }) => spec?.address ?? '' }),
  stack: table(Stack, { nameOf: ({ name }) => name }),
  stackRevision: table(StackRevision, {
    indexes: {
      stack: ({ stackId }) => stackId,
      file: ({ secretIds, configIds, baseline }) => [
        ...new Set([
          ...secretIds,
          ...configIds,
          ...(baseline?.objects ?? []).flatMap(({ type, id }) =>
            (type === 'secret' || type === 'config') && id !== '' ? id : [],
          ),
        ]),
      ],
    },
  }),
  provider: table(Provider, { nameOf: ({ spec }) => spec?.name ?? '', indexes: {} }),
  user: table(User, {
    nameOf: ({ name }) => name,
    indexes: { identity: ({ issuer, subject }) => (issuer === '' ? '' : `${issuer} ${subject}`) },
  }),
  credential: table(Credential, {
    nameOf: ({ kind, name }) => (kind === CredentialKind.TOKEN ? name : ''),
    indexes: {
      user: ({ userId }) => userId,
      rule: ({ ruleIds }) => ruleIds[0] ?? '',
      sessionHolder: ({ session }) => session?.holder ?? '',
    },
  }),
  certificate: table(Certificate),
  issuer: table(Issuer),
  dnsZone: table(DnsZone, { nameOf: ({ spec }) => spec?.name ?? '' }),
  alert: table(Alert, { indexes: { subject: firingSubjectOf } }),
  alertRule: table(AlertRule),
  alertSilence: table(AlertSilence, { indexes: { stack: silenceKeyOf } }),
  alertChannel: table(AlertChannel, { nameOf: ({ spec }) => spec?.name ?? '' }),
  auditRecord: table(AuditRecord),
  auditRefusal: table(AuditRecord),
} as const;

type Tables = typeof tables;
export type TableName = keyof Tables;
type ObjectTypes = {
  readonly [T in TableName]: Tables[T] extends TableDefinition<infer O, infer _> ? O : never;
};
/** The object type of each table. */
export interface TableTypes extends ObjectTypes {}
export type AnyObject = TableTypes[TableName];
/** The names of a table's indexes. */
export type IndexName<T extends TableName> = keyof Tables[T]['indexes'] & string;

export const tableNames = Object.keys(tables) as readonly TableName[];

/** Watchers get no events for the audit log. */
export const isWatched = (name: TableName): boolean =>
  name !== 'auditRecord' && name !== 'auditRefusal';

/** The definition of a table by name. */
export function definitionOf(name: TableName): TableDefinition<AnyObject, string> {
  return tables[name] as unknown as TableDefinition<AnyObject, string>;
}

/** The object's unique name, in lower case; undefined if it has none. */
export function uniqueNameOf(name: TableName, object: AnyObject): string | undefined {
  const unique = definitionOf(name).nameOf?.(object) ?? '';
  return unique === '' ? undefined : unique.toLowerCase();
}
