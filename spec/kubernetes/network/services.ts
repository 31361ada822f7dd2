/** Services become names and ports of the workloads that they select. */
import { formatIpAddress, parseIpAddress } from '#lib';
import { DnsName, DnsNameKind, MappedPort, PortConfig, Protocol, PublishMode } from '#proto';
import { indexLabels, labelsOfSlot } from '#proto';
import { portMax } from '../../limits.ts';
import type { KubernetesObject, Workload } from '../context.ts';
import { isHook } from '../hooks.ts';
import type { Field } from '../read/field.ts';
import { isSaved } from '../read/objects.ts';
import { isIndexed, isJob, isOnHost } from './reach.ts';
import type { NetworkContext, Reach } from './reach.ts';

interface Selected {
  readonly reach: Reach;
  /** The slot of the one pod that is selected; 0 = all. */
  readonly slot: number;
}

export interface Target extends Selected {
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

/** Undefined if the selector matches none of its pods, however many it has. */
function slotOf(workload: Workload, wanted: Readonly<Record<string, string>>): number | undefined {
  const keys: readonly string[] = isIndexed(workload) ? Object.values(indexLabels) : [];
  const [, value = ''] = Object.entries(wanted).find(([key]) => keys.includes(key)) ?? [];
  const slot = Number(/\d{1,5}$/.exec(value)?.[0] ?? -1) + 1;
  const labels = slot === 0 ? workload.podLabels : labelsOfSlot(workload.service.labels, slot);
  return Object.entries(wanted).every(([key, one]) => labels[key] === one) ? slot : undefined;
}

function countOf({ service: { mode, autoscale } }: Workload): number {
  if (mode?.kind === 'replicatedJob') return mode.replicatedJob.completions;
  return autoscale?.max ?? (mode?.kind === 'replicated' ? mode.replicated.replicas : 0);
}

/** The jobs of a chart often have the labels of its server, without serving anything. */
function selected(
  { root, name }: KubernetesObject,
  { reaches }: NetworkContext,
): readonly Selected[] {
  const selector = root.get('spec', 'selector');
  const wanted = selector.pairs();
  const all = reaches.flatMap((reach) => {
    const slot = selector.isEmpty ? undefined : slotOf(reach.workload, wanted);
    return slot === undefined ? [] : [{ reach, slot }];
  });
  const own = all.filter(({ reach }) => !isHook(reach.workload.object));
  const servers = own.filter(
    ({ reach: { workload } }) => !isJob(workload) || workload.subdomain === name,
  );
  const chosen = servers.length > 0 ? servers : own;
  // Each Service gets its own warning, which a shared text would merge.
  if (chosen.length === 0)
    selector.note(`selects no workload of this stack, so the name ${name} does not resolve`);
  for (const { reach, slot } of chosen)
    if (slot > countOf(reach.workload))
      selector.note(
        `selects pod ${slot - 1} of ${reach.workload.object.title}, which does not have that many, so ${name} leads nowhere`,
      );
  if (chosen.some(({ reach }) => isOnHost(reach)))
    selector.note(`pods with hostNetwork do not get the name ${name}: use their node's address`);
  return chosen.filter(({ reach }) => !isOnHost(reach));
}

/** Published ports and routes lead to all tasks of a service. */
export function requireAllPods(field: Field, { reach: { workload }, slot }: Target): void {
  if (slot === 0) return;
  throw field.problem(
    `not supported: a published port or a route leads to all pods of ${workload.object.title}, but the Service selects one: use it only inside the cluster, with the type ClusterIP`,
  );
}

function portOf(field: Field, reaches: readonly Selected[]): ServicePort {
  field.get('port').required();
  const port = field.get('port').integer(1, portMax) ?? 0;
  const protocol = Protocol[field.get('protocol').choice(['TCP', 'UDP']) ?? 'TCP'];
  const wanted = field.get('targetPort').integerOrText() || port;
  if (typeof wanted === 'number') field.get('targetPort').integer(0, portMax);
  const targets = reaches.flatMap(({ reach, slot }) => {
    if (typeof wanted === 'number') return [{ reach, slot, port: wanted }];
    const found = reach.workload.ports.find(
      (one) => one.name === wanted && one.protocol === protocol,
    );
    return found === undefined ? [] : [{ reach, slot, port: found.port }];
  });
  if (targets.length === 0 && reaches.length > 0)
    field.get('targetPort').note('no container has a port of this name, so the port leads nowhere');
  const appProtocol = field.get('appProtocol').text() ?? '';
  return { field, name: field.get('name').text() ?? '', port, protocol, appProtocol, targets };
}

const isSamePort = (a: MappedPort, b: MappedPort): boolean =>
  a.port === b.port && a.protocol === b.protocol;

/** Adds them to the port map of the workload's virtual IP; false, and adds none, if that leads one of them elsewhere. */
function share({ portMap }: Reach, ports: readonly MappedPort[]): boolean {
  const isTaken = (port: MappedPort): boolean =>
    portMap.some((one) => isSamePort(one, port) && one.targetPort !== port.targetPort);
  if (ports.some(isTaken)) return false;
  for (const port of ports)
    if (!portMap.some((one) => isSamePort(one, port) && one.name === port.name)) portMap.push(port);
  return true;
}

const internalAnnotation =
  /load-?balancer.*(?:internal|source-ranges|private)|allowed-?(?:ips|cidrs)/i;

/** Those of MetalLB, kube-vip and Cilium. */
const addressAnnotation =
  /^(?:(?:metallb\.(?:io|universe\.tf)|kube-vip\.io)\/loadbalancerIPs|lbipam\.cilium\.io\/ips)$/i;

function wantedAddresses({ root, annotations }: KubernetesObject): readonly string[] {
  const keys = Object.keys(annotations).filter((key) => addressAnnotation.test(key));
  const fields = keys.map((key) => root.get('metadata', 'annotations', key));
  return [root.get('spec', 'loadBalancerIP'), ...fields].flatMap((field) =>
    (field.text()?.match(/[^\s,]+/g) ?? []).flatMap((text) => {
      const parsed = parseIpAddress(text);
      if (parsed === undefined) field.note('ignored: it is not an IP address');
      return parsed === undefined ? [] : formatIpAddress(parsed);
    }),
  );
}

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
  const other = Object.keys(annotations).find(
    (key) => /load-?balancer|metallb/i.test(key) && !addressAnnotation.test(key),
  );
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
  requireAllPods(field, target);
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
  else
    for (const key of ['loadBalancerSourceRanges', 'loadBalancerClass', 'loadBalancerIP'])
      spec.get(key).ignore();
  for (const address of type === 'LoadBalancer' ? wantedAddresses(object) : [])
    for (const { reach } of ports.flatMap(({ targets }) => targets)) reach.addresses.add(address);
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

function addNames(
  { root, name }: KubernetesObject,
  chosen: readonly Selected[],
  all: readonly ServicePort[],
): void {
  const early = root.get('spec', 'publishNotReadyAddresses');
  const isEarly = early.boolean() === true;
  const headless = isEarly ? DnsNameKind.HEADLESS_ALL : DnsNameKind.HEADLESS;
  if (isEarly && !isHeadless(root))
    early.note('ignored: only ready pods get connections, unless the Service is headless');
  for (const { reach, slot } of chosen) {
    const { workload, names } = reach;
    const ports = all.flatMap(({ name, protocol, port, targets }) =>
      targets
        .filter((one) => one.reach === reach)
        .map((one) => MappedPort.create({ name, protocol, port, targetPort: one.port })),
    );
    const virtual = (): DnsNameKind =>
      slot === 0 && share(reach, ports) ? DnsNameKind.VIP : DnsNameKind.OWN_VIP;
    const kind = isHeadless(root) ? headless : virtual();
    const isOwn = workload.subdomain === name;
    const isNumbered = isOwn && isIndexed(workload);
    const prefix = workload.object.name;
    const isUsable = isHeadless(root) || (prefix.length <= 56 && !prefix.includes('.'));
    const taskPrefix = isNumbered && isUsable ? prefix : '';
    names.push(DnsName.create({ name, kind, taskPrefix, slot, ports }));
    const hostname = workload.pod.get('hostname').text() ?? '';
    if (isOwn && !isNumbered && hostname !== '')
      names.push(DnsName.create({ name: `${hostname}.${name}`, kind: headless }));
  }
}

const isHeadless = (root: Field): boolean => root.get('spec', 'clusterIP').text() === 'None';

function convertService(object: KubernetesObject, context: NetworkContext): readonly ServicePort[] {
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
  const served = ({ reach }: Selected): number =>
    ports.filter(({ targets }) => targets.some((one) => one.reach === reach)).length;
  const serving = candidates.filter((one) => served(one) > 0);
  const reaches = hasAddress && serving.length > 0 ? serving : candidates;
  if (hasAddress && new Set(reaches.map(served)).size > 1)
    spec
      .get('selector')
      .note('the name leads to each of these workloads, although they do not have the same ports');
  addNames(object, reaches, ports);
  const timeout = spec
    .get('sessionAffinityConfig', 'clientIP', 'timeoutSeconds')
    .integer(1, 86_400);
  if (spec.get('sessionAffinity').choice(['None', 'ClientIP']) === 'ClientIP')
    for (const { reach } of reaches) reach.affinitySeconds = timeout ?? 10_800;
  publishAll(object, type ?? 'ClusterIP', ports, context);
  return ports;
}

/** A workload has one setting for all of its Services. */
function noteAffinity({ root, name }: KubernetesObject, { reaches }: NetworkContext): void {
  const spec = root.get('spec');
  if (spec.get('sessionAffinity').text() === 'ClientIP' || isHeadless(root)) return;
  for (const { workload, names, affinitySeconds } of reaches)
    if (
      affinitySeconds > 0 &&
      names.some((one) => one.name === name && one.target === '' && one.slot === 0)
    )
      root.note(`gets the session affinity of another Service of ${workload.object.title}`);
}

export function convertServices(context: NetworkContext): ServicePorts {
  const ports = new Map(
    context
      .all('Service')
      .map((object) => [
        object.name,
        context.attempt(object, () => convertService(object, context)),
      ]),
  );
  for (const object of context.all('Service'))
    if (ports.get(object.name)?.length) noteAffinity(object, context);
  return ports;
}
