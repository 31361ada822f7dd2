/** A control API with the stack `b`, and deployers of the stack `a`. No control loop runs. */
import {
  ClusterSpec,
  ContainerSpec,
  ControlService,
  FileReference,
  Mount,
  MountKind,
  NetworkAttachmentConfig,
  NodeDescription,
  NodeRole,
  NodeSpec,
  Resources,
  Role,
  ServiceSpec,
  StackSpec,
  StackState,
  StackStatus,
  Task,
  TaskSpec,
  TaskState,
  TaskStatus,
  VolumeSpec,
} from '#proto';
import type { Caller, Grant, Service } from '#proto';
import type { ControlHandlers } from '#manager/api/options';
import { storeVersion } from '#manager/store/stored-versions';
import { stackLabel } from '#spec/stack-label';
import { aCaller, aGrant } from './callers.ts';
import { aCall, aReadyNode, makeTestControl, refusal } from './control.ts';
import type { TestControl, TestControlOptions } from './control.ts';
import { stackNetwork, stackSecret } from './stack-world.ts';

export const root: Caller = { kind: 'local' };

export const labelsOf = (stack: string): Record<string, string> => ({ [stackLabel]: stack });

export interface Shape {
  readonly container?: Partial<ContainerSpec>;
  readonly task?: Partial<TaskSpec>;
  readonly service?: Partial<ServiceSpec>;
}

export const on = (network: string, more: Partial<NetworkAttachmentConfig> = {}): Shape => ({
  task: { networks: [NetworkAttachmentConfig.create({ network, ...more })] },
});

export const mounting = (kind: MountKind, source: string, more: Partial<Mount> = {}): Shape => ({
  container: { mounts: [Mount.create({ kind, source, target: '/data', ...more })] },
});

export const reading = (kind: 'secrets' | 'configs', source: string): Shape => ({
  container: { [kind]: [FileReference.create({ source })] },
});

export const replicas = (count: number): Shape => ({
  service: { mode: { kind: 'replicated', replicated: { replicas: count } } },
});

export const privileged: Shape = { container: { isPrivileged: true } };

/** A service of the stack that its name begins with, without a network. */
export function aStackService(name: string, ...shapes: readonly Shape[]): ServiceSpec {
  const all = (part: keyof Shape): object => Object.assign({}, ...shapes.map((one) => one[part]));
  const container = ContainerSpec.create({ image: 'app:1', ...all('container') });
  return ServiceSpec.create({
    name,
    labels: labelsOf(name.split('_')[0] ?? ''),
    task: TaskSpec.create({ containers: [container], ...on('none').task, ...all('task') }),
    ...all('service'),
  });
}

/** A stack with one network, volume, secret and config, named after it. */
export const aWholeStack = (name: string, services: readonly ServiceSpec[]): StackSpec =>
  StackSpec.create({
    name,
    services,
    networks: [stackNetwork(`${name}_net`)],
    volumes: [VolumeSpec.create({ name: `${name}_data` })],
    secrets: [stackSecret(`${name}_key`, 'aws_access_key_id=1\naws_secret_access_key=2')],
    configs: [stackSecret(`${name}_conf`, 'one')],
  });

type Method = keyof ControlHandlers;

export class TwoStacks {
  readonly #test: TestControl;
  /** A deployer of `a`. */
  ann = root;
  /** A deployer of `a` with the host permission. */
  hank = root;

  constructor(test: TestControl) {
    this.#test = test;
  }

  /** With the manager `m1` and the worker `w1`, which have 2 CPUs each. */
  static async make(options: TestControlOptions = {}): Promise<TwoStacks> {
    const world = new TwoStacks(await makeTestControl(options));
    const resources = Resources.create({ cpuNano: 2e9, memoryBytes: 2 ** 30 });
    await world.store.update((tx) => {
      for (const one of tx.list('cluster'))
        tx.update('cluster', { ...one, storeVersion, spec: ClusterSpec.create() });
      for (const [id, role] of [
        ['m1', NodeRole.MANAGER],
        ['w1', NodeRole.WORKER],
      ] as const) {
        const description = NodeDescription.create({ hostname: id, resources, storeVersion });
        tx.create(
          'node',
          aReadyNode(id, id, { role, spec: NodeSpec.create({ role }), description }),
        );
      }
    });
    world.ann = await world.caller(aGrant(Role.DEPLOYER, 'a'));
    world.hank = await world.caller(aGrant(Role.DEPLOYER, 'a', true));
    await world.must(root, 'deployStack', { spec: aWholeStack('b', [aStackService('b_web')]) });
    await world.finish('b');
    return world;
  }

  get store(): TestControl['store'] {
    return this.#test.store;
  }

  get work(): TestControl['work'] {
    return this.#test.work;
  }

  async caller(...grants: readonly Grant[]): Promise<Caller> {
    return (await aCaller(this.store, grants)).caller;
  }

  /** The response; for a stream, its first message. */
  async must(caller: Caller, method: Method, init: object): Promise<unknown> {
    const { request: codec, requestStream, responseStream } = ControlService[method];
    const request = codec.create({ isImageUnresolved: true, ...init } as never);
    const sent = requestStream ? ReadableStream.from([request]) : request;
    const answer = this.#test.control[method](sent as never, aCall(caller));
    if (!responseStream) return await answer;
    for await (const first of answer as AsyncIterable<unknown>) return first;
    return undefined;
  }

  /** `accepted`, or the error. Throws if a refused call has changed the store. */
  async ask(caller: Caller, method: Method, init: object): Promise<string> {
    const before = this.store.view(({ version }) => version);
    const outcome = await refusal(this.must(caller, method, init));
    if (outcome !== 'accepted' && this.store.view(({ version }) => version) !== before)
      throw new Error(`the store has changed despite ${outcome}`);
    return outcome;
  }

  create(caller: Caller, name: string, ...shapes: readonly Shape[]): Promise<string> {
    return this.ask(caller, 'createService', { spec: aStackService(name, ...shapes) });
  }

  update(caller: Caller, name: string, ...shapes: readonly Shape[]): Promise<string> {
    const version = this.service(name).meta?.version;
    const spec = aStackService(name, ...shapes);
    return this.ask(caller, 'updateService', { ref: name, version, spec });
  }

  /** Deploys the stack `a`, and marks the deployment as finished. */
  async deployed(caller: Caller, ...services: readonly ServiceSpec[]): Promise<void> {
    await this.must(caller, 'deployStack', { spec: aWholeStack('a', services) });
    await this.finish('a');
  }

  async finish(name: string): Promise<void> {
    await this.store.update((tx) => {
      const stack = tx.byName('stack', name);
      if (stack === undefined) return;
      const status = StackStatus.create({ state: StackState.DEPLOYED });
      for (const revision of tx.byIndex('stackRevision', 'stack', stack.id))
        if (revision.number === stack.revision) tx.update('stackRevision', { ...revision, status });
      tx.update('stack', { ...stack, status, lastGoodRevision: stack.revision });
    });
  }

  service(name: string): Service {
    const service = this.store.view((tx) => tx.serviceByName(name));
    if (service === undefined) throw new Error(`no service ${name}`);
    return service;
  }

  /** Adds a running task with the service's present spec. */
  async run(serviceName: string): Promise<void> {
    const { id: serviceId, spec: { task: spec, labels = {} } = {} } = this.service(serviceName);
    const status = TaskStatus.create({ state: TaskState.RUNNING });
    const task = { serviceId, serviceName, spec, labels, status, slot: 1, nodeId: 'w1' };
    await this.store.update((tx) =>
      tx.create('task', Task.create({ ...task, id: `t${serviceId}`, desiredState: status.state })),
    );
  }

  /** Gives the volume data on the worker. */
  async place(name: string): Promise<void> {
    await this.store.update((tx) => {
      const volume = tx.byName('volume', name);
      if (volume !== undefined) tx.update('volume', { ...volume, nodeId: 'w1', epoch: 1 });
    });
  }
}

export const { BIND, VOLUME, CLUSTER } = MountKind;
