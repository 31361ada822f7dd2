/** Complete lists of objects, read page by page. */
import { ControlService, Task, Volume } from '#proto';
import type { ListTasksRequest, Network, Node, Service, ServiceCounts } from '#proto';
import type { AuditRecord, ListAuditRecordsRequest, TokenDetails, UserDetails } from '#proto';
import type { CertificateStatus, Secret } from '#proto';
import type { CallLimits, Connection } from './connection.ts';

/** Reads all pages. `readPage` returns the start of the next page, or '' after the last one. */
async function readPages(readPage: (afterId: string) => Promise<string>): Promise<void> {
  let afterId = '';
  do {
    afterId = await readPage(afterId);
  } while (afterId !== '');
}

/** All tasks that match. */
export async function listTasks(
  connection: Connection,
  request: Partial<ListTasksRequest>,
): Promise<Task[]> {
  const tasks: Task[] = [];
  await readPages(async (afterId) => {
    const page = await connection.call(ControlService.listTasks, { ...request, afterId });
    tasks.push(...page.tasks);
    return page.nextAfterId;
  });
  return tasks;
}

/** Oldest first. */
export async function listAuditRecords(
  connection: Connection,
  request: Partial<ListAuditRecordsRequest>,
): Promise<readonly AuditRecord[]> {
  const records: AuditRecord[] = [];
  await readPages(async (afterId) => {
    const page = await connection.call(ControlService.listAuditRecords, { ...request, afterId });
    records.push(...page.records);
    return page.nextAfterId;
  });
  return records;
}

export async function listNodes(
  connection: Connection,
  limits: CallLimits = {},
): Promise<readonly Node[]> {
  const nodes: Node[] = [];
  await readPages(async (afterId) => {
    const page = await connection.call(ControlService.listNodes, { afterId }, limits);
    nodes.push(...page.nodes);
    return page.nextAfterId;
  });
  return nodes;
}

export async function listNetworks(connection: Connection): Promise<readonly Network[]> {
  const networks: Network[] = [];
  await readPages(async (afterId) => {
    const page = await connection.call(ControlService.listNetworks, { afterId });
    networks.push(...page.networks);
    return page.nextAfterId;
  });
  return networks;
}

/** The names of networks and services by ID. */
export async function namesById(connection: Connection): Promise<ReadonlyMap<string, string>> {
  const [networks, { services }] = await Promise.all([
    listNetworks(connection),
    listServices(connection),
  ]);
  return new Map([...networks, ...services].map(({ id, spec }) => [id, spec?.name ?? id]));
}

export interface ListedServices {
  readonly services: readonly Service[];
  /** By service ID. */
  readonly counts: ReadonlyMap<string, ServiceCounts>;
}

export async function listServices(connection: Connection): Promise<ListedServices> {
  const services: Service[] = [];
  const counts = new Map<string, ServiceCounts>();
  await readPages(async (afterId) => {
    const page = await connection.call(ControlService.listServices, { afterId });
    services.push(...page.services);
    for (const one of page.counts) counts.set(one.serviceId, one);
    return page.nextAfterId;
  });
  return { services, counts };
}

/** `web.3`, or `web.<node id>` for a task of a global service. */
export function taskName(task: Pick<Task, 'serviceName' | 'slot' | 'nodeId'>): string {
  const place = task.slot > 0 ? String(task.slot) : task.nodeId;
  return `${task.serviceName}.${place}`;
}

export const nameOf = ({ spec, id }: Volume): string => spec?.name ?? id;

export async function listVolumes(connection: Connection): Promise<readonly Volume[]> {
  const volumes: Volume[] = [];
  await readPages(async (afterId) => {
    const page = await connection.call(ControlService.listVolumes, { afterId });
    volumes.push(...page.volumes);
    return page.nextAfterId;
  });
  return volumes.toSorted((a, b) => nameOf(a).localeCompare(nameOf(b), 'en', { numeric: true }));
}

/** Without their data. */
export async function listFiles(
  connection: Connection,
  kind: 'secret' | 'config',
): Promise<readonly Secret[]> {
  const files: Secret[] = [];
  await readPages(async (afterId) => {
    const page =
      kind === 'secret'
        ? await connection.call(ControlService.listSecrets, { afterId })
        : await connection.call(ControlService.listConfigs, { afterId });
    files.push(...('secrets' in page ? page.secrets : page.configs));
    return page.nextAfterId;
  });
  return files;
}

export async function listUsers(connection: Connection): Promise<readonly UserDetails[]> {
  const users: UserDetails[] = [];
  await readPages(async (afterId) => {
    const page = await connection.call(ControlService.listUsers, { afterId });
    users.push(...page.users);
    return page.nextAfterId;
  });
  return users;
}

export async function listCertificates(
  connection: Connection,
  limits: CallLimits = {},
): Promise<readonly CertificateStatus[]> {
  const certificates: CertificateStatus[] = [];
  await readPages(async (afterId) => {
    const page = await connection.call(ControlService.listCertificates, { afterId }, limits);
    certificates.push(...page.certificates);
    return page.nextAfterId;
  });
  return certificates;
}

export async function listTokens(connection: Connection): Promise<readonly TokenDetails[]> {
  const tokens: TokenDetails[] = [];
  await readPages(async (afterId) => {
    const page = await connection.call(ControlService.listTokens, { afterId });
    tokens.push(...page.tokens);
    return page.nextAfterId;
  });
  return tokens;
}
