/**
 * Templates in `--env`, `--hostname` and `--mount`, e.g. `{{.Node.Hostname}}`, with the same fields and functions as in Docker services.
 * Managers validate them when a service is created; agents expand them.
 */
import { ClusterError, messageOf } from '#lib';
import { parseTemplate } from './index.ts';
import { diskOf, neededDisk } from '#proto';
import type { NeededDisk, VolumeStorage } from '#proto';
import type { TemplateFunctions } from './index.ts';
import { Platform, clusterMountsOf } from '#proto';
import type { ContainerSpec, Mount, TaskSpec, Task } from '#proto';

/** The data of a task for templates. */
export interface TaskFacts {
  readonly serviceId: string;
  readonly serviceName: string;
  readonly serviceLabels: Readonly<Record<string, string>>;
  readonly nodeId: string;
  readonly hostname: string;
  readonly platform: Platform | undefined;
  readonly taskId: string;
  /** 0 for tasks of global services, where templates get the node id instead. */
  readonly slot: number;
  /** Only the task's node knows these two, and only variables and files may use them. */
  readonly taskAddress?: string;
  readonly nodeAddress?: string;
}

type Fill = (text: string, what: string) => string;

/** The maximum length of an environment variable of a process. */
const limits = { stepsMax: 10_000, lengthMax: 131_072 };
/** Maximum total length of a task's expanded strings. */
const lengthMax = 1_048_576;

const functions: TemplateFunctions = {
  join: (separator, ...texts) => texts.map(String).join(String(separator)),
};

/** What templates in secrets and configs can read: the other files and the environment of their container. */
export interface FileSources {
  /** By target or name; undefined if the container does not have it. */
  readonly secret: (name: string) => string | undefined;
  readonly config: (name: string) => string | undefined;
  readonly env: (name: string) => string | undefined;
}

function fileFunctions(sources: FileSources): TemplateFunctions {
  const read = (kind: keyof FileSources) => (name: unknown) => {
    const found = sources[kind](String(name));
    if (found !== undefined) return found;
    throw new ClusterError('INVALID_SPEC', `the container has no ${kind} ${String(name)}`);
  };
  return { ...functions, secret: read('secret'), config: read('config'), env: read('env') };
}

/** The content of a secret or config for one task. `what`: its name, for errors. INVALID_SPEC. */
export function fillFile(
  text: string,
  what: string,
  facts: TaskFacts,
  sources: FileSources,
): string {
  try {
    const template = parseTemplate(text, { name: what, functions: fileFunctions(sources) });
    return template.render(dataOf(facts));
  } catch (error) {
    throw new ClusterError('INVALID_SPEC', messageOf(error), { cause: error });
  }
}

/** INVALID_SPEC for a secret or config that is not a valid template. */
export function requireFileTemplate(text: string, what: string): void {
  const none = (): undefined => undefined;
  const sources = { secret: none, config: none, env: none };
  try {
    parseTemplate(text, { name: what, functions: fileFunctions(sources) });
  } catch (error) {
    throw new ClusterError('INVALID_SPEC', messageOf(error), { cause: error });
  }
}

const isTemplate = (text: string): boolean => text.includes('{{');

/** Whether the spec contains templates. */
export function hasTemplates({ hostname, containers, initContainers }: TaskSpec): boolean {
  return (
    isTemplate(hostname) ||
    [...containers, ...initContainers].some(
      ({ env, mounts, postStart, preStop }) =>
        [env, ...[...postStart, ...preStop].map((hook) => hook.env)].flat().some(isTemplate) ||
        mounts.some(({ source, target, subpath }) => [source, target, subpath].some(isTemplate)),
    )
  );
}

/** Like `fillTemplates`, for one string. */
export function fillText(text: string, what: string, facts: TaskFacts): string {
  return filler(facts)(text, what);
}

/** INVALID_SPEC for invalid templates and results that are too long. */
export function fillTemplates(spec: TaskSpec, facts: TaskFacts): TaskSpec {
  return fillWith(spec, filler(facts));
}

/**
 * Like `fillTemplates`, for specs that were created before templates were supported: strings that are not valid templates
 * for any task are not changed.
 */
export function fillValidTemplates(spec: TaskSpec, facts: TaskFacts): TaskSpec {
  const fill = filler(facts);
  const trial = filler(sampleFacts(facts.serviceName, facts.serviceLabels));
  return fillWith(spec, (text, what) => {
    try {
      return fill(text, what);
    } catch (error) {
      if (isValid(() => trial(text, what))) throw error;
      return text;
    }
  });
}

/** Example data to validate templates. */
export function sampleFacts(
  serviceName: string,
  serviceLabels: Readonly<Record<string, string>>,
): TaskFacts {
  return {
    serviceId: 'abcdefghijklmnopqrstuvwxy',
    serviceName,
    serviceLabels,
    nodeId: 'bcdefghijklmnopqrstuvwxyz',
    hostname: 'host',
    platform: Platform.create({ os: 'linux', architecture: 'amd64' }),
    taskId: 'cdefghijklmnopqrstuvwxyza',
    slot: 1,
  };
}

function isValid(work: () => unknown): boolean {
  try {
    work();
    return true;
  } catch {
    return false;
  }
}

function filler(facts: TaskFacts): Fill {
  const data = dataOf(facts);
  let length = 0;
  return (text, what) => {
    if (!isTemplate(text)) return text;
    try {
      const filled = parseTemplate(text, { name: what, functions, limits }).render(data);
      length += filled.length;
      if (length <= lengthMax) return filled;
    } catch (error) {
      const advice = 'to insert literal braces, write {{"{{"}}';
      throw new ClusterError('INVALID_SPEC', `${messageOf(error)}; ${advice}`, { cause: error });
    }
    throw new ClusterError('INVALID_SPEC', `the expanded templates exceed ${lengthMax} characters`);
  };
}

function dataOf(facts: TaskFacts): unknown {
  const { serviceId, serviceName, nodeId, taskId, platform } = facts;
  const slot = facts.slot === 0 ? nodeId : String(facts.slot);
  const index = facts.slot === 0 ? nodeId : String(facts.slot - 1);
  return {
    Service: {
      ID: serviceId,
      Name: serviceName,
      Labels: new Map(Object.entries(facts.serviceLabels)),
    },
    Node: {
      ID: nodeId,
      Hostname: facts.hostname,
      Address: facts.nodeAddress ?? '',
      Platform: { Architecture: platform?.architecture ?? '', OS: platform?.os ?? '' },
    },
    Task: {
      ID: taskId,
      Name: `${serviceName}.${slot}.${taskId}`,
      Slot: slot,
      Index: index,
      Address: facts.taskAddress ?? '',
    },
  };
}

function fillWith(spec: TaskSpec, fill: Fill): TaskSpec {
  const fillMount = (mount: Mount): Mount => ({
    ...mount,
    source: fill(mount.source, '--mount source'),
    target: fill(mount.target, '--mount target'),
    subpath: fill(mount.subpath, '--mount volume-subpath'),
  });
  const fillEnv = <T extends { readonly env: readonly string[] }>(one: T): T => ({
    ...one,
    env: one.env.map((entry) => fill(entry, `--env ${entry.split('=', 1)[0] ?? ''}`)),
  });
  const fillContainer = (container: ContainerSpec): ContainerSpec => ({
    ...fillEnv(container),
    mounts: container.mounts.map(fillMount),
    postStart: container.postStart.map(fillEnv),
    preStop: container.preStop.map(fillEnv),
  });
  return {
    ...spec,
    hostname: fill(spec.hostname, '--hostname'),
    containers: spec.containers.map(fillContainer),
    initContainers: spec.initContainers.map(fillContainer),
  };
}

type Named = Pick<Task, 'serviceId' | 'serviceName' | 'labels' | 'slot' | 'spec'>;

/**
 * The names of its cluster volumes, without duplicates. They depend only on the service and the slot, so that they are known before the task
 * has a node.
 */
export function clusterVolumesOf(task: Named): readonly string[] {
  const mounts = clusterMountsOf(task.spec);
  if (mounts.length === 0) return [];
  const { serviceId, serviceName, labels, slot } = task;
  const facts = { ...sampleFacts(serviceName, labels), serviceId, slot };
  return [...new Set(mounts.map(({ source }) => fillText(source, '--mount source', facts)))];
}

const noStorage: ReadonlyMap<string, never> = new Map<string, never>();

/** The settings that its mounts give to cluster volumes, by their names. */
export function mountStorageOf(task: Named): ReadonlyMap<string, VolumeStorage> {
  const mounts = clusterMountsOf(task.spec);
  if (mounts.every(({ storage }) => storage === undefined)) return noStorage;
  const { serviceId, serviceName, labels, slot } = task;
  const facts = { ...sampleFacts(serviceName, labels), serviceId, slot };
  return new Map(
    mounts.flatMap(({ source, storage }) =>
      storage === undefined ? [] : [[fillText(source, '--mount source', facts), storage] as const],
    ),
  );
}

export function mountDisksOf(task: Named): ReadonlyMap<string, NeededDisk> {
  const all = mountStorageOf(task);
  if (all.size === 0) return noStorage;
  return new Map([...all].map(([name, storage]) => [name, neededDisk(diskOf(storage), storage)]));
}
