/** Reads a stack as it runs now, and decides what its clone copies, shares or cannot have. Pure. */
import { ClusterError } from '#lib';
import { MountKind, NetworkSpec, StackOrigin, StackSecret, StackSpec } from '#proto';
import { isHostSocket, isStandalone } from '#proto';
import type { CloneStackRequest, Mount, Service, ServiceSpec, Stack, Volume } from '#proto';
import { namespaceNetwork } from '#spec/namespace';
import { clusterVolumesOf } from '#spec/template/task-templates';
import { isNodeNetwork, quoted } from '#spec/validation';
import { isInStack, stackOf } from '#spec/stack-label';
import type { FileKind } from '../../../base/objects/refs.ts';
import type { ReadTransaction } from '../../../store/types.ts';
import { isMountedAnywhere } from '../../../base/tasks/volume-location.ts';
import { slotMounting } from '../../../volumes/claims.ts';
import { nameOf, refused } from '../../../volumes/data-requests.ts';
import { servicesOfStack } from '../apply-stack.ts';
import { withNames } from '../baseline.ts';
import { findStackRevision } from '../stack-revisions.ts';
import { volumesOfStack } from '../stack-snapshots.ts';
import { nameKey } from './rewrite-spec.ts';
import type { ObjectType } from './rewrite-spec.ts';

export interface ClonePlan {
  /** The original as it runs now, with the external networks and volumes that the clone gets its own of. */
  readonly spec: StackSpec;
  /** In the order of `spec`. */
  readonly services: readonly Service[];
  readonly volumes: readonly Volume[];
  readonly origin: StackOrigin;
  readonly warnings: readonly string[];
}

const invalid = (text: string): ClusterError => new ClusterError('INVALID_ARGUMENT', text);

/** `shop.example.com` becomes `staging.shop.example.com`, which stays within the owner's domain. */
function hostFor(host: string, stack: string): string {
  const label = stack.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-');
  return host.startsWith('*.') ? `*.${label}${host.slice(1)}` : `${label}.${host}`;
}

/** The spec with only this mount. */
const withMount = (spec: ServiceSpec, mount: Mount): ServiceSpec => ({
  ...spec,
  task: spec.task && {
    ...spec.task,
    initContainers: [],
    containers: spec.task.containers.slice(0, 1).map((one) => ({ ...one, mounts: [mount] })),
  },
});

class Planner {
  readonly names = new Map<string, string>();
  readonly networks = new Map<string, NetworkSpec>();
  readonly volumes = new Map<string, Volume>();
  readonly warnings = new Set<string>();
  /** What both stacks would write to or listen on, by the name that shares it. */
  readonly obstacles = new Map<string, string>();
  readonly shared = new Set<string>();
  readonly #tx: ReadTransaction;
  readonly #from: string;
  readonly #request: CloneStackRequest;
  readonly #hasNamespace: boolean;

  constructor(tx: ReadTransaction, from: StackSpec, request: CloneStackRequest) {
    this.#tx = tx;
    this.#from = from.name;
    this.#request = request;
    this.#hasNamespace = from.namespace !== '';
    if (this.#hasNamespace) this.#replaceNamespace(namespaceNetwork(from.namespace));
  }

  #replaceNamespace(network: string): void {
    this.names.set(nameKey('network', network), namespaceNetwork(this.#request.name));
  }

  /** `shop_db`, and also a fixed name `db`, become `staging_db`. */
  rename(type: ObjectType, name: string): string {
    const prefix = `${this.#from}_`.toLowerCase();
    const rest = name.toLowerCase().startsWith(prefix) ? name.slice(prefix.length) : name;
    const own = this.names.get(nameKey(type, name)) ?? `${this.#request.name}_${rest}`;
    this.names.set(nameKey(type, name), own);
    return own;
  }

  addVolume(volume: Volume): void {
    this.volumes.set(volume.id, volume);
    this.rename('volume', nameOf(volume));
  }

  addNetwork(spec: NetworkSpec): string {
    if (spec.namespace !== '')
      throw refused(
        `network ${spec.name} has a Kubernetes namespace, which is cloned only with manifests: if both may use it, add --share ${spec.name}`,
      );
    this.networks.set(spec.name, spec);
    return this.rename('network', spec.name);
  }

  addService(spec: ServiceSpec): void {
    this.rename('service', spec.name);
    for (const { network } of spec.task?.networks ?? []) this.#attach(spec, network);
    const { containers = [], initContainers = [] } = spec.task ?? {};
    for (const { mounts, devices } of [...containers, ...initContainers]) {
      for (const mount of mounts) this.#mount(spec, mount);
      for (const { source } of devices) this.#requireShared(source, `${spec.name} has the device`);
    }
  }

  #isShared(name: string): boolean {
    if (this.#request.shared.includes(name)) this.shared.add(name);
    return this.shared.has(name);
  }

  #requireShared(name: string, why: string): void {
    if (!this.#isShared(name)) this.obstacles.set(name, `${why} ${name}`);
  }

  #attach({ name }: ServiceSpec, network: string): void {
    if (network === 'host') this.#requireShared(network, `${name} is on the network`);
    if (isNodeNetwork(network) || this.names.has(nameKey('network', network))) return;
    if (this.#isShared(network)) {
      this.warnings.add(
        `on network ${network} the clone has no aliases, and the original's names lead to the original`,
      );
      return;
    }
    const found = this.#tx.byName('network', network)?.spec;
    if (this.#hasNamespace && network === namespaceNetwork(found?.namespace ?? '')) {
      this.#replaceNamespace(network);
      this.warnings.add(
        `the clone does not reach namespace ${found?.namespace}: --share ${network} joins it`,
      );
      return;
    }
    const own = this.addNetwork(NetworkSpec.create({ ...found, name: network, labels: {} }));
    this.warnings.add(
      `network ${own} takes the place of the external network ${network}, whose other services the clone does not reach: --share ${network} joins it`,
    );
  }

  #mount(spec: ServiceSpec, mount: Mount): void {
    const { kind, source, isReadOnly } = mount;
    if (kind === MountKind.BIND && (!isReadOnly || isHostSocket(mount)))
      this.#requireShared(source, `${spec.name} writes to`);
    if ((kind !== MountKind.VOLUME && kind !== MountKind.CLUSTER) || source === '') return;
    if (kind === MountKind.CLUSTER && source.includes('{{')) return this.#mountPerSlot(spec, mount);
    const volume = this.#tx.byName('volume', source);
    if (volume !== undefined) return this.#mountVolume(spec, mount, volume);
    if (mount.isExisting) {
      if (!isReadOnly) this.#requireShared(source, `${spec.name} writes to the local volume`);
      return;
    }
    const own = this.#renameSource(source);
    if (kind === MountKind.VOLUME && mount.content === '')
      this.warnings.add(`volume ${own} starts empty, because local volumes are not cloned`);
  }

  #mountVolume({ name }: ServiceSpec, { source, isReadOnly }: Mount, volume: Volume): void {
    const isStorage = isMountedAnywhere(volume) && volume.spec?.options['type'] !== 'tmpfs';
    if (isStorage && !isReadOnly)
      this.#requireShared(source, `${name} writes to the storage of volume`);
    if (isStorage || isReadOnly || this.volumes.has(volume.id) || this.#isShared(source)) return;
    this.addVolume(volume);
  }

  /** A template that begins with the name of the service or task needs no other prefix. */
  #renameSource(source: string): string {
    return /^\{\{ *\.(?:Service|Task)\.Name *\}\}/.test(source)
      ? source
      : this.rename('volume', source);
  }

  #mountPerSlot(spec: ServiceSpec, mount: Mount): void {
    if (/\.Service\.(?!Name\b)/.test(mount.source))
      throw refused(
        `${spec.name} mounts ${quoted(mount.source)}, which cannot be cloned: only .Service.Name, .Task.Slot and .Task.Index can`,
      );
    const { task, labels } = withMount(spec, {
      ...mount,
      source: this.#renameSource(mount.source),
    });
    const serviceName = this.rename('service', spec.name);
    const alone = withMount(spec, mount);
    for (const volume of this.#tx.list('volume')) {
      const slot = slotMounting({ id: '' }, alone, nameOf(volume));
      if (slot === undefined || volume.isRemoving) continue;
      const [own = ''] = clusterVolumesOf({ serviceId: '', serviceName, labels, slot, spec: task });
      this.names.set(nameKey('volume', nameOf(volume)), own);
      this.addVolume(volume);
      if (isMountedAnywhere(volume))
        this.#mountVolume(spec, { ...mount, source: nameOf(volume) }, volume);
    }
  }

  files(kind: FileKind): readonly StackSecret[] {
    return [...this.#tx.list(kind)].flatMap(({ spec, data, isReplaced }) => {
      if (isReplaced || !isInStack(spec, this.#from)) return [];
      this.rename(kind, spec.name);
      return StackSecret.create({ spec, data });
    });
  }
}

function hostsOf({ services }: StackSpec, request: CloneStackRequest): Map<string, string> {
  const all = new Set(services.flatMap(({ routes }) => routes.map(({ host }) => host)));
  const chosen = new Map(Object.entries(request.hosts));
  const unknown = [...chosen.keys()].find((host) => !all.has(host));
  if (unknown !== undefined)
    throw invalid(`the stack has no route for ${quoted(unknown)}: see 'tsctl route ls'`);
  return new Map([...all].map((host) => [host, chosen.get(host) ?? hostFor(host, request.name)]));
}

/** The other stacks with Services in the stack's namespace. */
function neighboursOf(tx: ReadTransaction, { name, namespace }: StackSpec): readonly string[] {
  const network = tx.byName('network', namespaceNetwork(namespace));
  if (network === undefined) return [];
  return [...tx.byIndex('service', 'network', network.id)]
    .filter(({ spec }) => spec?.task?.networks[0]?.network === network.id)
    .flatMap(({ spec }) => (spec?.endpoint?.dnsNames.length ? stackOf(spec) || [] : []))
    .filter((other) => other !== name);
}

/** A clone of a clone is deployed from the files of the first original, so its names are followed through. */
function originOf(
  { name, origin }: Stack,
  own: Omit<StackOrigin, 'stack' | 'release'>,
): StackOrigin {
  const names = Object.entries(origin?.names ?? {}).flatMap(([key, between]) => {
    const next = own.names[nameKey(key.split(' ')[0] as ObjectType, between)];
    return next === undefined ? [] : [[key, next] as const];
  });
  const hosts = Object.entries(origin?.hosts ?? {}).flatMap(([host, between]) =>
    Object.hasOwn(own.hosts, between) ? [[host, own.hosts[between] ?? ''] as const] : [],
  );
  return StackOrigin.create({
    stack: name,
    names: { ...own.names, ...Object.fromEntries(names) },
    hosts: { ...own.hosts, ...Object.fromEntries(hosts) },
    ports: [...new Set([...own.ports, ...(origin?.ports ?? [])])],
    shared: own.shared,
    ...(own.namespaces.length > 0 && {
      namespaces: [...own.namespaces, ...(origin?.namespaces ?? [])],
      release: origin?.release || name,
    }),
  });
}

/** FAILED_PRECONDITION if the clone would write to the original's data or get its traffic; INVALID_ARGUMENT. */
export function planClone(
  tx: ReadTransaction,
  stack: Stack,
  request: CloneStackRequest,
): ClonePlan {
  const deployed = StackSpec.decode(findStackRevision(tx, stack, stack.revision).spec);
  const { namespace } = deployed;
  const planner = new Planner(tx, deployed, request);
  const all = servicesOfStack(tx, stack.name).filter(({ isRemoving }) => !isRemoving);
  const services = all.filter(({ spec }) => !isStandalone(spec?.task));
  for (const { spec } of all.filter((one) => !services.includes(one)))
    planner.warnings.add(`container ${spec?.name} is left out, because its files cannot be cloned`);
  for (const { spec } of tx.list('network'))
    if (isInStack(spec, stack.name) && spec.name !== namespaceNetwork(spec.namespace))
      planner.addNetwork(spec);
  for (const volume of volumesOfStack(tx, stack.name)) planner.addVolume(volume);
  const specs = services.flatMap(({ spec }) => (spec === undefined ? [] : withNames(tx, spec)));
  for (const one of [...specs, ...deployed.tests, ...deployed.hooks]) planner.addService(one);
  for (const other of neighboursOf(tx, deployed))
    planner.warnings.add(
      `the clone does not reach the Services of stack ${other}, which stays in namespace ${namespace}`,
    );
  const { obstacles, shared, names } = planner;
  if (obstacles.size > 0)
    throw refused(
      `the clone of ${stack.name} would not be separate from it: ${[...obstacles.values()].join('; ')}: if both may use the same, add ${[...obstacles.keys()].map((one) => `--share ${one}`).join(' ')}`,
    );
  const idle = request.shared.find((one) => !shared.has(one));
  if (idle !== undefined)
    throw invalid(
      `--share ${quoted(idle)} is not an external network or volume, storage or path that stack ${stack.name} writes to or joins: omit it`,
    );
  const volumes = [...planner.volumes.values()];
  const spec = {
    ...deployed,
    services: specs,
    networks: [...planner.networks.values()],
    volumes: volumes.flatMap((one) => one.spec ?? []),
    secrets: planner.files('secret'),
    configs: planner.files('config'),
  };
  for (const [key, own] of names)
    if (names.has(nameKey(key.split(' ')[0] as ObjectType, own)))
      throw refused(`the clone would take the name ${own} from the original: choose another name`);
  const origin = originOf(stack, {
    names: Object.fromEntries(names),
    hosts: Object.fromEntries(hostsOf(spec, request)),
    ports: specs.flatMap(({ endpoint }) => endpoint?.ports.map((one) => one.publishedPort) ?? []),
    shared: [...shared],
    namespaces: namespace === '' ? [] : [namespace],
  });
  return { spec, services, volumes, origin, warnings: [...planner.warnings] };
}
