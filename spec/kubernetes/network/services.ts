/** Services become names and ports of the workloads that they select. */
import { DnsName, DnsNameKind, MappedPort, PortConfig, Protocol, PublishMode } from '#proto';
import { portMax } from '../../limits.ts';
import type { KubernetesObject } from '../context.ts';
import { isHook } from '../hooks.ts';
import type { Field } from '../read/field.ts';
import { isSaved } from '../read/objects.ts';
import { labelsSelector } from '../selector.ts';
import { isJob, isOnHost } from './reach.ts';
import type { NetworkContext, Reach } from './reach.ts';

export interface Target {
  readonly reach: Reach;
  readonly port: number;
}

export interface ServicePort {
  readonly field: Field;
  readonly name: string;
  readonly port: number;
  readonly protocol: Protocol;
  readonly appProtocol: string;
  readonly targets: readonly Target[];
}

/** By the Service's name. Undefined for one that was refused. */
export type ServicePorts = ReadonlyMap<string, readonly ServicePort[] | undefined>;

/** The jobs of a chart often have the labels of its server, without serving anything. */
function selected({ root, name }: KubernetesObject, { reaches }: NetworkContext): readonly Reach[] {
  const selector = root.get('spec', 'selector');
  const matches = labelsSelector(selector);
  const all = reaches.filter(({ workload }) => !selector.isEmpty && matches(workload.podLabels));
  const own = all.filter(({ workload }) => !isHook(workload.object));
  const servers = own.filter(({ workload }) => !isJob(workload) || workload.subdomain === name);
  const chosen = servers.length > 0 ? servers : own;
  if (chosen.length === 0)
    selector.note('selects no workload of this stack, so the name does not resolve');
  if (chosen.some(isOnHost))
    selector.note("pods with hostNetwork have no name: use their node's address");
  return chosen.filter((reach) => !isOnHost(reach));
}

function portOf(field: Field, reaches: readonly Reach[]): ServicePort {
  field.get('port').required();
  const port = field.get('port').integer(1, portMax) ?? 0;
  const protocol = Protocol[field.get('protocol').choice(['TCP', 'UDP']) ?? 'TCP'];
  const wanted = field.get('targetPort').integerOrText() || port;
  if (typeof wanted === 'number') field.get('targetPort').integer(0, portMax);
  const targets = reaches.flatMap((reach) => {
    if (typeof wanted === 'number') return [{ reach, port: wanted }];
    const found = reach.workload.ports.find(
      (one) => one.name === wanted && one.protocol === protocol,
    );
    return found === undefined ? [] : [{ reach, port: found.port }];
  });
  if (targets.length === 0 && reaches.length > 0)
    field.get('targetPort').note('no container has a port of this name, so the port leads nowhere');
  const appProtocol = field.get('appProtocol').text() ?? '';
  return { field, name: field.get('name').text() ?? '', port, protocol, appProtocol, targets };
}

/** Who has mapped each entry of a port map. */
type Origins = Map<MappedPort, string>;

function mapPort(
  { field, name, port, protocol }: ServicePort,
  { reach, port: targetPort }: Target,
  title: string,
  origins: Origins,
): void {
  const same = reach.portMap.filter((one) => one.port === port && one.protocol === protocol);
  const rival = same.find((one) => one.targetPort !== targetPort);
  if (rival !== undefined)
    throw field.problem(
      `port ${port} leads to port ${targetPort} of ${reach.workload.object.title}, but in ${origins.get(rival)} to port ${rival.targetPort}: the Services of a workload share one address, so change one of the two ports`,
    );
  if (same.some((one) => one.name === name)) return;
  const entry = MappedPort.create({ name, protocol, port, targetPort });
  reach.portMap.push(entry);
  origins.set(entry, title);
}

const internalAnnotation =
  /load-?balancer.*(?:internal|source-ranges|private)|allowed-?(?:ips|cidrs)/i;

/** A load balancer that is meant for few must not become a port on every node. */
function checkPublic({ root, annotations }: KubernetesObject): void {
  const ranges = root.get('spec', 'loadBalancerSourceRanges');
  const limited = Object.entries(annotations).find(
    ([key, value]) =>
      (internalAnnotation.test(key) && value !== 'false') ||
      (/load-?balancer/i.test(key) && /^(?:internal|private|intranet)$/i.test(value)),
  );
  const isLimited = !ranges.isEmpty && !ranges.texts().includes('0.0.0.0/0');
  const field = isLimited ? ranges : limited && root.get('metadata', 'annotations', limited[0]);
  const cause = 'published ports are open to every client: remove it, or use the type ClusterIP';
  if (field !== undefined) throw field.problem(`not supported: ${cause}`);
  const other = Object.keys(annotations).find((key) => /load-?balancer|metallb/i.test(key));
  if (other !== undefined)
    root
      .get('metadata', 'annotations', other)
      .note('ignored: the nodes themselves listen on the ports');
}

/** `wanted`: 0 lets the cluster choose. */
function publish(
  { field, name, protocol, targets }: ServicePort,
  wanted: number,
  context: NetworkContext,
): void {
  const [target, second] = targets;
  if (target === undefined) return;
  if (second !== undefined)
    throw field.problem(
      `a published port leads to one workload, but the Service selects ${target.reach.workload.object.title} and ${second.reach.workload.object.title}: narrow its selector`,
    );
  const isTaken = context.reaches.some(({ published }) =>
    published.some((one) => one.publishedPort === wanted && one.protocol === protocol),
  );
  const isProxy =
    [80, 443].includes(wanted) && protocol === Protocol.TCP && context.all('Ingress').length > 0;
  const isFree = wanted === 0 || !(isTaken || isProxy);
  if (!isFree)
    field.note(
      `${isProxy ? 'Ingresses need' : 'another Service has'} port ${wanted} of the nodes, so the cluster chooses another`,
    );
  const publishedPort = isFree ? wanted : 0;
  target.reach.published.push(
    PortConfig.create({
      name,
      protocol,
      targetPort: target.port,
      publishedPort,
      mode: PublishMode.INGRESS,
    }),
  );
}

function publishAll(
  object: KubernetesObject,
  type: string,
  ports: readonly ServicePort[],
  context: NetworkContext,
): void {
  const spec = object.root.get('spec');
  if (type === 'LoadBalancer') checkPublic(object);
  else for (const key of ['loadBalancerSourceRanges', 'loadBalancerClass']) spec.get(key).ignore();
  for (const port of ports) {
    const field = port.field.get('nodePort');
    const nodePort = field.isEmpty ? 0 : (field.integer(0, portMax) ?? 0);
    if (type === 'NodePort') publish(port, nodePort, context);
    if (type !== 'LoadBalancer') continue;
    publish(port, port.port, context);
    if (nodePort !== 0 && !isSaved(object)) publish(port, nodePort, context);
  }
}

/** Any workload of the stack can carry the name. */
function addExternalName({ root, name }: KubernetesObject, { reaches }: NetworkContext): void {
  const spec = root.get('spec');
  const target = spec.get('externalName').required().toLowerCase().replace(/\.$/, '');
  for (const key of ['ports', 'selector', 'sessionAffinity', 'clusterIP']) spec.get(key).ignore();
  const carrier = reaches.find((one) => !isOnHost(one) && !isHook(one.workload.object));
  if (carrier === undefined) root.note('the name resolves only once the stack has a workload');
  carrier?.names.push(DnsName.create({ name, kind: DnsNameKind.EXTERNAL, target }));
}

function addNames({ root, name }: KubernetesObject, reaches: readonly Reach[]): void {
  const early = root.get('spec', 'publishNotReadyAddresses');
  const isEarly = early.boolean() === true;
  const headless = isEarly ? DnsNameKind.HEADLESS_ALL : DnsNameKind.HEADLESS;
  const kind = isHeadless(root) ? headless : DnsNameKind.VIP;
  if (isEarly && kind === DnsNameKind.VIP)
    early.note('ignored: only ready pods get connections, unless the Service is headless');
  for (const { workload, names } of reaches) {
    const isOwn = workload.subdomain === name;
    const isSet = isOwn && workload.object.kind === 'StatefulSet';
    const hostname = workload.pod.get('hostname').text() ?? '';
    const { mode } = workload.service;
    const hasPeers = mode?.kind === 'replicated' && mode.replicated.replicas > 1;
    if (isSet && hasPeers && kind === DnsNameKind.VIP)
      root.note(
        `is not headless, so the pods of ${workload.object.title} have no names of their own`,
      );
    const taskPrefix = isSet && kind !== DnsNameKind.VIP ? workload.object.name : '';
    names.push(DnsName.create({ name, kind, taskPrefix }));
    if (isOwn && !isSet && hostname !== '')
      names.push(DnsName.create({ name: `${hostname}.${name}`, kind: headless }));
  }
}

const isHeadless = (root: Field): boolean => root.get('spec', 'clusterIP').text() === 'None';

function convertService(
  object: KubernetesObject,
  context: NetworkContext,
  origins: Origins,
): readonly ServicePort[] {
  const spec = object.root.get('spec');
  const type = spec.get('type').choice(['ClusterIP', 'NodePort', 'LoadBalancer', 'ExternalName']);
  if (type === 'ExternalName') {
    addExternalName(object, context);
    return [];
  }
  const hasAddress = !isHeadless(object.root);
  if (hasAddress && !spec.get('clusterIP').isEmpty && !isSaved(object))
    spec.get('clusterIP').note('ignored: the cluster assigns the address, so use the name');
  const candidates = selected(object, context);
  const ports = spec
    .get('ports')
    .items()
    .map((field) => portOf(field, candidates));
  const served = (reach: Reach): number =>
    ports.filter(({ targets }) => targets.some((one) => one.reach === reach)).length;
  const serving = candidates.filter((reach) => served(reach) > 0);
  const reaches = hasAddress && serving.length > 0 ? serving : candidates;
  if (hasAddress && new Set(reaches.map(served)).size > 1)
    spec
      .get('selector')
      .note('the name leads to each of these workloads, although they do not have the same ports');
  addNames(object, reaches);
  for (const port of hasAddress ? ports : [])
    for (const target of port.targets) mapPort(port, target, object.title, origins);
  const timeout = spec
    .get('sessionAffinityConfig', 'clientIP', 'timeoutSeconds')
    .integer(1, 86_400);
  if (spec.get('sessionAffinity').choice(['None', 'ClientIP']) === 'ClientIP')
    for (const reach of reaches) reach.affinitySeconds = timeout ?? 10_800;
  publishAll(object, type ?? 'ClusterIP', ports, context);
  return ports;
}

/** The ports of a headless Service matter only for SRV records. */
function addPortNames(ports: readonly ServicePort[]): void {
  for (const { name, protocol, targets } of ports)
    for (const { reach, port } of targets) {
      const same = reach.portMap.filter((one) => one.port === port && one.protocol === protocol);
      if (name !== '' && same.every((one) => one.targetPort === port && one.name !== name))
        reach.portMap.push(MappedPort.create({ name, protocol, port, targetPort: port }));
    }
}

export function convertServices(context: NetworkContext): ServicePorts {
  const origins: Origins = new Map();
  const converted = context
    .all('Service')
    .map(
      (object) =>
        [object, context.attempt(object, () => convertService(object, context, origins))] as const,
    );
  for (const [{ root }, ports] of converted)
    if (ports !== undefined && isHeadless(root)) addPortNames(ports);
  return new Map(converted.map(([{ name }, ports]) => [name, ports]));
}
