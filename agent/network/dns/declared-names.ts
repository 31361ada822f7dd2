/** The records of services' `dnsNames`, SRV records, and the long forms of names in a namespace. Pure. */
import { DnsName, DnsNameKind, Protocol } from '#proto';
import type { MappedPort } from '#proto';
import { portsOf, virtualAddressOf } from '../view/names.ts';
import { canonical } from './address.ts';
import { RecordType } from './message.ts';
import type { AnswerRecord } from './message.ts';
import { addressed, recordsAt } from './zone.ts';
import type { Found, NamedTask, Pointer, Zone } from './zone.ts';

const domain = 'svc.cluster.local';

/** The name server itself, as configurations of nginx that were written for Kubernetes name it. */
export const serverName = `kube-dns.kube-system.${domain}`;

/** Whether no server outside the cluster can know the name. */
export const isClusterName = (name: string): boolean =>
  name.endsWith('.cluster.local') || name.endsWith('.svc') || name.endsWith('.pod');

/** `web` for web.NS, web.NS.svc and web.NS.svc.cluster.local; undefined for other names. */
export function withoutNamespace(namespace: string, name: string): string | undefined {
  if (namespace === '') return undefined;
  const endings = [`.${namespace}.${domain}`, `.${namespace}.svc`, `.${namespace}`];
  const ending = endings.find((one) => name.endsWith(one));
  return ending === undefined ? undefined : name.slice(0, -ending.length);
}

const fullName = ({ namespace }: Zone, name: string): string =>
  namespace === '' ? name : `${name}.${namespace}.${domain}`;

/** The services that have a name, by id. */
type Holders = readonly (readonly [string, DnsName])[];

const holdersOf = (zone: Zone, name: string): Holders => [...(zone.declared.get(name) ?? [])];

const isHeadless = ({ kind }: DnsName): boolean =>
  kind === DnsNameKind.HEADLESS || kind === DnsNameKind.HEADLESS_ALL;

const isFor = (one: DnsName, { slot }: Pick<NamedTask, 'slot'>): boolean =>
  one.slot === 0 || one.slot === slot;

const rankOf = ({ isServing, isStarted }: NamedTask): number =>
  Number(isServing) + Number(isStarted);

/** The tasks that a name stands for. While a task is replaced, its slot counts with the one that is further. */
function tasksOf(zone: Zone, serviceId: string, one: DnsName): readonly NamedTask[] {
  const tasks = [...(zone.tasks.get(serviceId)?.values() ?? [])].filter((task) => isFor(one, task));
  if (one.kind !== DnsNameKind.HEADLESS_ALL) return tasks.filter(({ isServing }) => isServing);
  const best = new Map<number, number>();
  for (const task of tasks) best.set(task.slot, Math.max(best.get(task.slot) ?? 0, rankOf(task)));
  return tasks.filter(
    (task) => !task.isLost && (task.slot === 0 || rankOf(task) === best.get(task.slot)),
  );
}

/** `web-0`, or without a prefix the task's address: `10-0-1-5`. */
const labelOf = ({ taskPrefix }: DnsName, { slot, v4 }: NamedTask): string =>
  taskPrefix !== '' && slot > 0 ? `${taskPrefix}-${slot - 1}` : (v4?.address.join('-') ?? '');

/** A virtual IP without tasks refuses connections, so it is left out if another has some. */
function usable(zone: Zone, holders: Holders): Holders {
  if (holders.length < 2) return holders;
  const isServed = ([id, one]: Holders[number]): boolean =>
    isHeadless(one) || tasksOf(zone, id, one).length > 0;
  return holders.some(isServed) ? holders.filter(isServed) : holders;
}

function addressRecords(zone: Zone, holders: Holders): readonly AnswerRecord[] {
  return usable(zone, holders).flatMap(([id, one]) => {
    if (isHeadless(one)) return tasksOf(zone, id, one).flatMap(recordsAt);
    const named = zone.services.get(id);
    const at = named && virtualAddressOf(named.service, one);
    return at === undefined ? [] : recordsAt(addressed(at.address, at.addressV6));
  });
}

/** `isAsked`: selects entries of the port map; undefined = all, or the port 0 if there are none. */
function serviceRecords(
  zone: Zone,
  holders: Holders,
  isAsked?: (port: MappedPort) => boolean,
): readonly AnswerRecord[] {
  const records = new Map<string, AnswerRecord>();
  for (const [id, one] of usable(zone, holders)) {
    const service = zone.services.get(id)?.service;
    const all = service === undefined ? [] : portsOf(service, one);
    const asked = isAsked === undefined ? all : all.filter(isAsked);
    const ports = asked.map(({ port, targetPort }) => (isHeadless(one) ? targetPort : port));
    const names = isHeadless(one)
      ? tasksOf(zone, id, one).map((task) => `${labelOf(one, task)}.${one.name}`)
      : [one.name];
    for (const target of names.map((name) => fullName(zone, name)))
      for (const port of ports.length === 0 && isAsked === undefined ? [0] : ports)
        records.set(`${target} ${port}`, { type: RecordType.SRV, target, port });
  }
  return [...records.values()];
}

/** For SRV records, the name and the aliases of a service with a port map are names of its virtual IP. */
function portHolders(zone: Zone, name: string): Holders {
  if (zone.declared.has(name)) return holdersOf(zone, name);
  return [...(zone.byName.get(name) ?? [])]
    .filter((id) => (zone.services.get(id)?.service.portMap.length ?? 0) > 0)
    .map((id) => [id, DnsName.create({ name })]);
}

/** A task finds itself before it is ready: servers bind to their own name. */
function taskRecords(
  zone: Zone,
  holders: Holders,
  label: string,
  asking: string,
): readonly AnswerRecord[] {
  return holders.flatMap(([id, one]) => {
    const own = zone.tasks.get(id)?.get(asking);
    if (own !== undefined && isFor(one, own) && labelOf(one, own) === label) return recordsAt(own);
    return tasksOf(zone, id, one)
      .filter((task) => labelOf(one, task) === label)
      .flatMap(recordsAt);
  });
}

const orNone = (records: readonly AnswerRecord[]): Found => (records.length > 0 ? records : 'none');

/** The records of NAME, TASK.NAME or _PORT._PROTOCOL.NAME. `asking`: the id of the task that asks. */
export function declaredLookup(zone: Zone, name: string, type: number, asking: string): Found {
  const holders = holdersOf(zone, name);
  const external = holders.find(([, { kind }]) => kind === DnsNameKind.EXTERNAL)?.[1];
  if (external !== undefined) return [{ type: RecordType.CNAME, target: external.target }];
  if (holders.length > 0)
    return orNone((type === RecordType.SRV ? serviceRecords : addressRecords)(zone, holders));
  const [, portName, protocolName, base = ''] = /^_([^.]+)\._(tcp|udp)\.(.+)$/.exec(name) ?? [];
  if (portName !== undefined) {
    const protocol = protocolName === 'tcp' ? Protocol.TCP : Protocol.UDP;
    const isAsked = (port: MappedPort): boolean =>
      port.name === portName && port.protocol === protocol;
    const named = portHolders(zone, base);
    return named.length === 0 ? undefined : orNone(serviceRecords(zone, named, isAsked));
  }
  const dot = name.indexOf('.');
  const parent = name.slice(dot + 1);
  const parents = holdersOf(zone, parent).filter(([, one]) => one.kind !== DnsNameKind.EXTERNAL);
  if (parents.length === 0) return undefined;
  const label = name.slice(0, dot);
  const records = taskRecords(zone, parents, label, asking);
  if (records.length > 0) return records;
  // A name such as `dev` must not hide a whole domain of the internet.
  const isHeadlessName = parents.some(([, one]) => isHeadless(one));
  return isHeadlessName && /-\d+$/.test(label) ? 'none' : undefined;
}

/** `10-0-1-5.NAMESPACE.pod.cluster.local` has the address that it spells, whether a task has it or not. */
export function podLookup(namespaces: readonly string[], name: string): Found {
  const [, label = '', own] = /^([\da-f-]+)\.([^.]+)\.pod(?:\.cluster\.local)?$/.exec(name) ?? [];
  if (own === undefined || !namespaces.includes(own)) return undefined;
  const v4 = /^\d+(?:-\d+){3}$/.test(label) ? label.replaceAll('-', '.') : '';
  return orNone(recordsAt(addressed(v4, label.replaceAll('-', ':'))));
}

/** For a task, `web-0.NAME` if the service gives it such a name. In a namespace, every address has a declared name. */
export function declaredPointer(
  zone: Zone,
  address: string,
  { serviceId, slot, isVirtual }: Pointer,
): string | undefined {
  const service = zone.services.get(serviceId)?.service;
  const names = service?.dnsNames.filter(({ kind }) => kind !== DnsNameKind.EXTERNAL) ?? [];
  if (service !== undefined && isVirtual) {
    const named = names.find((one) => {
      const at = virtualAddressOf(service, one);
      return at !== undefined && [at.address, at.addressV6].map(canonical).includes(address);
    });
    return named === undefined || zone.namespace === '' ? undefined : fullName(zone, named.name);
  }
  const own = names.filter((one) => isFor(one, { slot }));
  const prefixed = own.find(({ taskPrefix }) => taskPrefix !== '');
  if (prefixed !== undefined && slot > 0)
    return fullName(zone, `${prefixed.taskPrefix}-${slot - 1}.${prefixed.name}`);
  // A pod with a host name and a subdomain has a name with a dot.
  const named = own.find(({ name }) => name.includes('.')) ?? own[0];
  if (named === undefined || zone.namespace === '' || address.includes(':')) return undefined;
  const label = named.name.includes('.') ? '' : `${address.replaceAll('.', '-')}.`;
  return fullName(zone, label + named.name);
}
