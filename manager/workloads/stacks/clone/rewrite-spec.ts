/**
 * Rewrites the spec of a stack for its clone. Pure. It takes the original's spec, and also what the same files give under
 * the clone's name. test/manager/workloads/stacks/clone-spec.ts lists the fields that it has been written for.
 */
import { MountKind, PreemptionPolicy, Role } from '#proto';
import type {
  AffinityTerm,
  ContainerSpec,
  Expression,
  FileReference,
  Mount,
  NetworkAttachmentConfig,
  NetworkPolicy,
  NetworkSpec,
  Placement,
  PolicyRules,
  Route,
  ServiceAffinity,
  ServiceSpec,
  StackOrigin,
  StackSecret,
  StackSpec,
  TaskSelector,
  TaskSpec,
  VolumeSpec,
  VolumeStorage,
} from '#proto';
import { namespaceLabel, namespaceNetwork, policies, policyLabel } from '#spec/namespace';
import { sharingLabel, stackLabel } from '#spec/stack-label';
import { authServerOf } from '../../../store/route-keys.ts';

export type ObjectType = 'service' | 'network' | 'volume' | 'secret' | 'config';
type Labels = Readonly<Record<string, string>>;

/** The key of an object in `StackOrigin.names`. */
export const nameKey = (type: ObjectType, name: string): string => `${type} ${name.toLowerCase()}`;

/** A DNS name with a dot. */
const hostPattern = /[a-z0-9-]+(?:\.[a-z0-9-]+)+/gi;

/** `text` with the clone's hosts in place of the original's. Only whole names count. */
export const withHosts = (text: string, hosts: Labels): string =>
  text.replace(hostPattern, (host) => hosts[host.toLowerCase()] ?? host);

const mapValues = (pairs: Labels, change: (value: string, key: string) => string): Labels =>
  Object.fromEntries(Object.entries(pairs).map(([key, value]) => [key, change(value, key)]));

const withoutSchedules = (storage: VolumeStorage | undefined): VolumeStorage | undefined =>
  storage && {
    ...storage,
    snapshotPeriodMs: 0,
    snapshotKeep: 0,
    standbyPeriodMs: 0,
    copies: 0,
  };

class Rewriter {
  readonly warnings = new Set<string>();
  readonly #name: string;
  readonly #origin: StackOrigin;
  readonly #resumed: ReadonlySet<string>;
  /** The original's lower-case names, by the keys of the clone's. */
  readonly #formerNames = new Map<string, string>();

  constructor(name: string, origin: StackOrigin, resumed: ReadonlySet<string>) {
    this.#name = name;
    this.#origin = origin;
    this.#resumed = resumed;
    for (const [key, own] of Object.entries(origin.names)) {
      const at = key.indexOf(' ');
      this.#formerNames.set(nameKey(key.slice(0, at) as ObjectType, own), key.slice(at + 1));
    }
  }

  stack(spec: StackSpec): StackSpec {
    return {
      ...spec,
      name: this.#name,
      namespace: this.#namespace(spec.namespace),
      labels: this.#labels(spec.labels),
      services: spec.services.map((one) => this.#service(one)),
      tests: spec.tests.map((one) => this.#service(one)),
      hooks: spec.hooks.map((one) => this.#service(one)),
      networks: spec.networks.map((one) => this.#network(one)),
      volumes: spec.volumes.map((one) => this.#volume(one)),
      secrets: spec.secrets.map((one) => this.#file('secret', one)),
      configs: spec.configs.map((one) => this.#file('config', one)),
    };
  }

  #renamed(type: ObjectType, name: string): string {
    return this.#origin.names[nameKey(type, name)] ?? name;
  }

  #stackName(name: string): string {
    return name === this.#origin.stack ? this.#name : name;
  }

  #namespace(name: string): string {
    return this.#origin.namespaces.includes(name) ? this.#name : name;
  }

  #labelValue(value: string, key: string): string {
    if (key === stackLabel || key === 'com.docker.compose.project') return this.#stackName(value);
    if (key === namespaceLabel) return this.#namespace(value);
    return key === 'service.name' ? this.#renamed('service', value) : value;
  }

  /** Nothing of a clone is lent to other stacks or namespaces, outlives its data, or is found by the original's proxy. */
  #labels(labels: Labels): Labels {
    const isForProxy = (key: string): boolean => /^traefik\./i.test(key);
    if (Object.keys(labels).some(isForProxy))
      this.warnings.add(
        "Traefik's labels are left out: a Traefik would send the original's requests to the clone",
      );
    const kept = Object.entries(labels).filter(([key, value]) => {
      if (key === namespaceLabel) return this.#namespace(value) === this.#name;
      if (key === policyLabel) return value === policies.withVolumes;
      return key !== sharingLabel && !isForProxy(key);
    });
    return mapValues(Object.fromEntries(kept), (value, key) => this.#labelValue(value, key));
  }

  #object<T extends { readonly name: string; readonly labels: Labels }>(
    type: ObjectType,
    spec: T,
  ): T {
    const labels = { ...this.#labels(spec.labels), [stackLabel]: this.#name };
    return { ...spec, name: this.#renamed(type, spec.name), labels };
  }

  #network(given: NetworkSpec): NetworkSpec {
    const spec = this.#object('network', given);
    if (spec.subnets.length === 0 || !this.#formerNames.has(nameKey('network', spec.name)))
      return spec;
    this.warnings.add(`network ${spec.name} has another subnet, and no fixed addresses`);
    const isIpv6 = spec.isIpv6 || spec.subnets.some(({ subnet }) => subnet.includes(':'));
    return { ...spec, subnets: [], isIpv6 };
  }

  #volume(given: VolumeSpec): VolumeSpec {
    const spec = this.#object('volume', given);
    if (spec.backup !== undefined) this.warnings.add(`volume ${spec.name} gets no backup schedule`);
    return { ...spec, backup: undefined, storage: withoutSchedules(spec.storage) };
  }

  #file(type: ObjectType, file: StackSecret): StackSecret {
    const spec = file.spec && this.#object(type, file.spec);
    this.#warnOfHosts(`${type} ${spec?.name}`, new TextDecoder().decode(file.data));
    return { ...file, spec };
  }

  #warnOfHosts(what: string, text: string): void {
    if (withHosts(text, this.#origin.hosts) !== text)
      this.warnings.add(`${what} names a host of the original's routes, and is not changed`);
  }

  #service(given: ServiceSpec): ServiceSpec {
    const spec = this.#object('service', given);
    const { name, task, endpoint, job } = spec;
    const ports = endpoint?.ports ?? [];
    const closed = ports.filter(({ publishedPort }) => this.#origin.ports.includes(publishedPort));
    if (closed.length > 0)
      this.warnings.add(
        `${name}: port ${closed.map((one) => one.publishedPort || one.targetPort).join(', ')} is not published`,
      );
    const isSuspended = job?.schedule?.isSuspended === true || !this.#resumed.has(name);
    // In another namespace, a service has no DNS names anyway.
    const isOnShared = task?.networks.some(
      ({ network }) => this.#isShared(network) && !this.#isOtherNamespace(network),
    );
    return {
      ...spec,
      task: task && this.#task(name, task),
      endpoint: endpoint && {
        ...endpoint,
        ports: ports.filter((one) => !closed.includes(one)),
        // They would be names on each of its networks.
        dnsNames: isOnShared === true ? [] : endpoint.dnsNames,
      },
      job: job && { ...job, schedule: job.schedule && { ...job.schedule, isSuspended } },
      allowFrom: spec.allowFrom.map((one) => this.#renamed('service', one)),
      dependsOn: spec.dependsOn.map((one) => ({
        ...one,
        service: this.#renamed('service', one.service),
      })),
      routes: spec.routes.map((one) => this.#route(one)),
      networkPolicies: spec.networkPolicies.map((one) => this.#policy(one)),
      dockerNotes: undefined,
    };
  }

  #isShared(network: string): boolean {
    return this.#origin.shared.includes(network);
  }

  #isOtherNamespace(network: string): boolean {
    return this.#origin.namespaces.length > 0 && network.endsWith(namespaceNetwork(''));
  }

  #policy(policy: NetworkPolicy): NetworkPolicy {
    const rewritten = (given: PolicyRules | undefined): PolicyRules | undefined =>
      given && {
        rules: given.rules.map((rule) => ({
          ...rule,
          peers: rule.peers.map((peer) => ({ ...peer, labels: this.#expressions(peer.labels) })),
        })),
      };
    const { tasks, ingress, egress } = policy;
    return {
      ...policy,
      tasks: this.#expressions(tasks),
      ingress: rewritten(ingress),
      egress: rewritten(egress),
    };
  }

  #expressions(expressions: readonly Expression[]): readonly Expression[] {
    return expressions.map((one) => ({
      ...one,
      values: one.values.map((value) => this.#labelValue(value, one.key)),
    }));
  }

  #route(route: Route): Route {
    const { hosts } = this.#origin;
    const { redirect, forwardAuth, basicAuthSecret, certificateSecret } = route;
    const host = Object.hasOwn(hosts, route.host) ? (hosts[route.host] ?? '') : route.host;
    const isRenamed = host !== route.host;
    if (isRenamed && certificateSecret !== '')
      this.warnings.add(`${host} gets a certificate from the cluster, not ${certificateSecret}`);
    const rewritten = (text: string): string => withHosts(text, hosts);
    const server = authServerOf(route)?.name;
    const urlOf = (url: string): string =>
      server === undefined
        ? url
        : url.replace(`//${server}`, `//${this.#renamed('service', server)}`);
    return {
      ...route,
      host,
      redirect: redirect && { ...redirect, location: rewritten(redirect.location) },
      requestHeaders: mapValues(route.requestHeaders, rewritten),
      responseHeaders: mapValues(route.responseHeaders, rewritten),
      basicAuthSecret: this.#renamed('secret', basicAuthSecret),
      forwardAuth: forwardAuth && { ...forwardAuth, url: rewritten(urlOf(forwardAuth.url)) },
      certificateSecret: isRenamed ? '' : this.#renamed('secret', certificateSecret),
    };
  }

  #task(service: string, task: TaskSpec): TaskSpec {
    const networks = task.networks.map((one) => this.#attachment(service, one));
    return {
      ...task,
      containers: task.containers.map((one) => this.#container(service, one)),
      initContainers: task.initContainers.map((one) => this.#container(service, one)),
      // Several namespaces may have become the clone's.
      networks: networks.filter(
        (one) => networks.find(({ network }) => network === one.network) === one,
      ),
      placement: task.placement && this.#placement(task.placement),
    };
  }

  /**
   * On the clone's networks, a service also has the original's full name. That covers variables, files and data alike,
   * and leaves a database that happens to be called `shop_db` alone.
   */
  #attachment(service: string, given: NetworkAttachmentConfig): NetworkAttachmentConfig {
    const isFormer = this.#origin.namespaces.map(namespaceNetwork).includes(given.network);
    const network = isFormer
      ? namespaceNetwork(this.#name)
      : this.#renamed('network', given.network);
    if (this.#isShared(network)) return { ...given, aliases: [], addresses: [] };
    if (!this.#formerNames.has(nameKey('network', network))) return given;
    const former = this.#formerNames.get(nameKey('service', service));
    const aliases = [...new Set([...given.aliases, ...(former === undefined ? [] : [former])])];
    return { ...given, network, aliases, addresses: [] };
  }

  #container(service: string, container: ContainerSpec): ContainerSpec {
    const { command, args, dockerSocket, postStart, preStop } = container;
    const withEnv = <T extends { readonly env: readonly string[] }>(one: T): T => ({
      ...one,
      env: one.env.map((entry) => this.#variable(service, entry)),
    });
    const lines = [command, args, ...[...postStart, ...preStop].map((hook) => hook.command)];
    this.#warnOfHosts(`${service}: a command`, lines.flat().join(' '));
    if (dockerSocket?.isClusterWide === true)
      this.warnings.add(`${service}: its Docker socket is limited to stack ${this.#name}`);
    return {
      ...withEnv(container),
      labels: this.#labels(container.labels),
      mounts: container.mounts.map((one) => this.#mount(one)),
      secrets: container.secrets.map((one) => this.#reference('secret', one)),
      configs: container.configs.map((one) => this.#reference('config', one)),
      postStart: postStart.map(withEnv),
      preStop: preStop.map(withEnv),
      dockerSocket: dockerSocket && {
        ...dockerSocket,
        role: dockerSocket.role === Role.ADMIN ? Role.DEPLOYER : dockerSocket.role,
        isClusterWide: false,
      },
    };
  }

  #variable(service: string, entry: string): string {
    const [key = ''] = entry.split('=', 1);
    const changed = key + withHosts(entry.slice(key.length), this.#origin.hosts);
    if (changed !== entry)
      this.warnings.add(`${service}: ${key} names the clone's host instead of the original's`);
    return changed;
  }

  #mount(mount: Mount): Mount {
    if (mount.kind !== MountKind.VOLUME && mount.kind !== MountKind.CLUSTER) return mount;
    const source = this.#renamed('volume', mount.source);
    return { ...mount, source, storage: withoutSchedules(mount.storage) };
  }

  /** The file keeps its path in the container. */
  #reference(type: ObjectType, file: FileReference): FileReference {
    const before = file.name || file.source;
    const source = this.#renamed(type, before);
    if (source === before) return file;
    return { ...file, source, name: '', target: file.env === '' ? file.target || before : '' };
  }

  #placement(placement: Placement): Placement {
    const term = (one: AffinityTerm): AffinityTerm => ({
      ...one,
      selector: this.#selector(one.selector),
      stacks: one.stacks.map((name) => this.#stackName(name)),
    });
    const affinity = (one: ServiceAffinity | undefined): ServiceAffinity | undefined =>
      one && {
        ...one,
        required: one.required.map(term),
        preferred: one.preferred.map((wish) => ({ ...wish, term: wish.term && term(wish.term) })),
      };
    return {
      ...placement,
      affinity: affinity(placement.affinity),
      antiAffinity: affinity(placement.antiAffinity),
      topologySpread: placement.topologySpread.map((one) => ({
        ...one,
        selector: this.#selector(one.selector),
      })),
      // It could otherwise stop tasks of the original.
      preemptionPolicy:
        placement.priority === 0 ? placement.preemptionPolicy : PreemptionPolicy.NEVER,
    };
  }

  #selector(selector: TaskSelector | undefined): TaskSelector | undefined {
    return (
      selector && {
        ...selector,
        labels: mapValues(selector.labels, (value, key) => this.#labelValue(value, key)),
        expressions: this.#expressions(selector.expressions),
      }
    );
  }
}

/**
 * The spec for the clone `name`, and what its user should know of the changes. `spec` refers to objects by name.
 * `resumed`: the clone's jobs whose schedules are no longer suspended.
 */
export function rewriteForClone(
  spec: StackSpec,
  name: string,
  origin: StackOrigin,
  resumed: ReadonlySet<string> = new Set(),
): { readonly spec: StackSpec; readonly warnings: readonly string[] } {
  const rewriter = new Rewriter(name, origin, resumed);
  return { spec: rewriter.stack(spec), warnings: [...rewriter.warnings] };
}
