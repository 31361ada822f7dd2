/** Divides a Swarm into Compose projects, and decides which of them declares each network, volume, secret and config. */
import type { DockerMount, DockerSpec } from '#gateway/docker/specs/index';
import type { ComposeProject, ComposeService, ComposeVolume } from '#spec/compose/index';
import { stackLabel } from '#spec/stack-label';
import { fileOf, networkOf, volumeOf } from './declarations.ts';
import { serviceOf } from './service.ts';
import type { Kind } from './service.ts';
import type { Swarm, SwarmFile, SwarmService } from './swarm.ts';
import { compact, Names, quoted, withoutPrefix } from './values.ts';
import type { Note } from './values.ts';

export interface ImportedStack {
  /** Its name is also that of its folder. */
  readonly project: ComposeProject;
  /** The contents of configs, by their paths in the folder. */
  readonly files: ReadonlyMap<string, Uint8Array>;
}

/** What needs a person, as lines. */
export type Tasks = Record<'secrets' | 'volumes' | 'nodes' | 'differences' | 'unused', string[]>;

export interface Imported {
  /** In the order of deployment. */
  readonly stacks: readonly ImportedStack[];
  readonly tasks: Tasks;
}

const kinds: readonly Kind[] = ['networks', 'volumes', 'secrets', 'configs'];
const perKind = <T>(make: () => T): Record<Kind, T> => ({
  networks: make(),
  volumes: make(),
  secrets: make(),
  configs: make(),
});

class Stack {
  readonly name: string;
  readonly services = new Map<string, ComposeService>();
  readonly files = new Map<string, Uint8Array>();
  readonly declared = perKind(() => new Map<string, object>());
  readonly #keys = perKind(() => ({ names: new Names(), known: new Map<string, string>() }));

  constructor(name: string) {
    this.name = name;
  }

  keyOf(kind: Kind, name: string): string {
    const { names, known } = this.#keys[kind];
    const key = known.get(name) ?? names.take(withoutPrefix(this.name, name));
    known.set(name, key);
    return key;
  }

  declare(kind: Kind, name: string, entry: object): void {
    this.declared[kind].set(this.keyOf(kind, name), entry);
  }

  get project(): ComposeProject {
    const objects = kinds.map((kind) => [kind, Object.fromEntries(this.declared[kind])] as const);
    return {
      name: this.name,
      services: Object.fromEntries(this.services),
      ...compact<object>(Object.fromEntries(objects)),
    };
  }
}

interface Use {
  readonly stack: Stack;
  readonly spec: DockerSpec;
  readonly mount: DockerMount | undefined;
}

const nameOf = ({ Spec }: SwarmService | SwarmFile): string => Spec?.Name ?? '';

class Import {
  readonly tasks: Tasks = { secrets: [], volumes: [], nodes: [], differences: [], unused: [] };
  readonly stacks: Stack[] = [];
  readonly #swarm: Swarm;
  /** By the object's name. */
  readonly #uses = perKind(() => new Map<string, Use[]>());
  /** Has what several stacks use, so that they can be deployed in any order after it. */
  readonly #shared: Stack;

  constructor(swarm: Swarm) {
    this.#swarm = swarm;
    const names = new Names();
    const specs = swarm.services.toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
    const groups = Map.groupBy(specs, ({ Spec }) => Spec?.Labels?.[stackLabel] ?? '');
    // Real stacks get their names first.
    for (const [name, services] of groups) if (name !== '') this.#add(names.take(name), services);
    if (groups.has('')) this.#add(names.take('standalone'), groups.get('') ?? []);
    this.#shared = new Stack(names.take('shared'));
    for (const [name, uses] of this.#uses.networks) this.#declareNetwork(name, uses);
    for (const [name, uses] of this.#uses.volumes) this.#declareVolume(name, uses);
    for (const kind of ['secrets', 'configs'] as const)
      for (const [name, uses] of this.#uses[kind]) this.#declareFile(kind, name, uses);
    if (kinds.some((kind) => this.#shared.declared[kind].size > 0))
      this.stacks.unshift(this.#shared);
    this.#listUnused();
    this.#listNodes();
  }

  #noteOn(type: string, name: string): Note {
    return (text) => void this.tasks.differences.push(`${type} ${name}: ${text}`);
  }

  #add(name: string, services: readonly SwarmService[]): void {
    const stack = new Stack(name);
    const keys = new Names();
    const networkName = (id: string): string =>
      this.#swarm.networks.find(({ Id }) => Id === id)?.Name ?? id;
    // Services that can keep their names get their keys first.
    const isKept = (service: SwarmService): number =>
      Number(nameOf(service).startsWith(`${name}_`));
    for (const service of services.toSorted((a, b) => isKept(b) - isKept(a))) {
      const { Spec: spec = {} } = service;
      const note = this.#noteOn('service', nameOf(service));
      if (spec.TaskTemplate?.ContainerSpec === undefined) {
        note('it runs no container, and is left out');
        continue;
      }
      const use = (kind: Kind, used: string, mount?: DockerMount): string => {
        const uses = this.#uses[kind];
        uses.set(used, [...(uses.get(used) ?? []), { stack, spec, mount }]);
        return stack.keyOf(kind, used);
      };
      const key = keys.take(withoutPrefix(name, nameOf(service)));
      stack.services.set(key, serviceOf(service, { stack: name, key, note, networkName, use }));
    }
    if (stack.services.size > 0) this.stacks.push(stack);
  }

  /** The stack that declares an object. For the others it is external. */
  #place(kind: Kind, name: string, uses: readonly Use[], isOwn: (user: Stack) => boolean): Stack {
    const users = [...new Set(uses.map(({ stack }) => stack))];
    for (const user of users) user.declare(kind, name, { name, external: true });
    const [first] = users;
    return first !== undefined && users.length === 1 && isOwn(first) ? first : this.#shared;
  }

  #declareNetwork(name: string, uses: readonly Use[]): void {
    const network = this.#swarm.networks.find((one) => one.Name === name && one.Scope === 'swarm');
    const note = this.#noteOn('network', name);
    if (network === undefined) note('it is not in the Swarm, and is created for its service');
    // On its own networks a stack's services get their keys as aliases, which others did not have.
    const isOwn = (user: Stack): boolean =>
      network === undefined || network.Labels?.[stackLabel] === user.name;
    const owner = this.#place('networks', name, uses, isOwn);
    owner.declare('networks', name, network === undefined ? { name } : networkOf(network, note));
  }

  #declareVolume(name: string, uses: readonly Use[]): void {
    const note = this.#noteOn('volume', name);
    const described = uses.flatMap(({ mount }) => (mount === undefined ? [] : [volumeOf(mount)]));
    const detailed = described.filter((one) => Object.keys(one).length > 1);
    const volume = Object.assign({ name }, ...detailed) as ComposeVolume;
    if (new Set(detailed.map((one) => JSON.stringify(one))).size > 1)
      note('its mounts describe it differently: check its options');
    const isStoredElsewhere = volume.driver !== undefined || volume.driver_opts !== undefined;
    const isGlobal = ({ spec }: Use) => spec.Mode?.Global ?? spec.Mode?.GlobalJob;
    const globals = isStoredElsewhere ? [] : uses.filter(isGlobal);
    const isTemplate = name.includes('{{');
    const owner = this.#place('volumes', name, uses, () => true);
    // Tasks create these, so no stack owns them.
    const creators = (isTemplate ? uses : globals).map(({ stack }) => stack);
    for (const stack of creators.length > 0 ? creators : [owner])
      stack.declare('volumes', name, volume);
    const users = [...new Set(uses.map(({ spec }) => spec.Name))].join(', ');
    const what = isStoredElsewhere
      ? 'the nodes must reach the storage that its driver or options name'
      : isTemplate
        ? 'copy the data of each volume that this name stands for'
        : globals.length > 0
          ? 'each node has its own, which starts empty'
          : `\`tsctl volume restore ${quoted(name)} ${quoted(`${name}.tar`)}\``;
    this.tasks.volumes.push(`${name}, used by ${users}: ${what}`);
    const count = uses.reduce((sum, { spec }) => sum + (spec.Mode?.Replicated?.Replicas ?? 0), 0);
    if (count > 1 && !isStoredElsewhere && creators.length === 0)
      note('Swarm had one on each node; now there is one, and all its tasks run on that node');
  }

  #declareFile(kind: 'secrets' | 'configs', name: string, uses: readonly Use[]): void {
    const file = this.#swarm[kind].find((one) => nameOf(one) === name);
    const note = this.#noteOn(kind.slice(0, -1), name);
    const owner = this.#place(kind, name, uses, () => true);
    if (file === undefined) return note('it was not found: create it before the deployment');
    const path = `${kind}/${owner.keyOf(kind, name)}`;
    if (kind === 'configs') owner.files.set(path, Buffer.from(file.Spec?.Data ?? '', 'base64'));
    else this.tasks.secrets.push(`${name}: \`${owner.name}/${path}\``);
    owner.declare(kind, name, fileOf(file, `./${path}`, note));
  }

  #listUnused(): void {
    const { networks, secrets, configs } = this.#swarm;
    const names = {
      networks: networks
        .filter(({ Scope, Ingress }) => Scope === 'swarm' && !Ingress)
        .map(({ Name = '' }) => Name)
        .filter((name) => name !== 'host' && name !== 'bridge'),
      secrets: secrets.map(nameOf),
      configs: configs.map(nameOf),
    };
    for (const kind of ['networks', 'secrets', 'configs'] as const)
      for (const name of names[kind].toSorted())
        if (!this.#uses[kind].has(name)) this.tasks.unused.push(`${kind.slice(0, -1)} ${name}`);
  }

  #listNodes(): void {
    for (const node of this.#swarm.nodes) {
      const flags = Object.entries(node.Spec?.Labels ?? {}).map(
        ([key, value]) => `--label-add ${quoted(`${key}=${value}`)}`,
      );
      const name = quoted(node.Description?.Hostname ?? '');
      if (flags.length > 0)
        this.tasks.nodes.push(`\`tsctl node update ${flags.join(' ')} ${name}\``);
    }
  }
}

export function importSwarm(swarm: Swarm): Imported {
  const { stacks, tasks } = new Import(swarm);
  return { stacks: stacks.map(({ project, files }) => ({ project, files })), tasks };
}
