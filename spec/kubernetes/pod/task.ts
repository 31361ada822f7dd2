/** Converts the `spec` of a pod to a task. */
import { ContainerSpec, LifecycleHook, ResourceRequirements, Resources, TaskSpec } from '#proto';
import type { PortConfig } from '#proto';
import { changeAll } from '../../compose/problem.ts';
import { normalize } from '../../paths.ts';
import type { ContainerPort } from '../context.ts';
import type { Field } from '../read/field.ts';
import { digestOf } from '../storage/part-names.ts';
import { Environment } from './environment.ts';
import { mountsOf } from './mounts.ts';
import { networkOf } from './network.ts';
import { placementOf } from './placement.ts';
import { hostPortsOf, portsOf } from './ports.ts';
import { probesOf } from './probes.ts';
import { genericOf, resourcesOf } from './resources.ts';
import { containerRestartOf } from './restart.ts';
import { millisecondsOf } from './scope.ts';
import type { PodScope } from './scope.ts';
import { securityOf } from './security.ts';
import { volumesOf } from './volumes.ts';
import type { PodVolume } from './volumes.ts';

export interface ConvertedPod {
  /** Without the task's own restart policy, which depends on the workload. */
  readonly task: TaskSpec;
  readonly ports: readonly ContainerPort[];
  readonly hostPorts: readonly PortConfig[];
}

/** On the first container, so that new labels or annotations replace the tasks. Charts rely on that for their checksums. */
export const metadataLabel = 'io.kubernetes.metadata-digest';

function hooksOf(hook: Field): readonly LifecycleHook[] {
  const command = hook.get('exec', 'command').texts();
  return command.length === 0 ? [] : [LifecycleHook.create({ command })];
}

function containerOf(
  scope: PodScope,
  field: Field,
  volumes: ReadonlyMap<string, PodVolume>,
  isInit: boolean,
): ContainerSpec {
  const environment = new Environment(scope, field);
  const process = environment.process();
  const { mounts, secrets, configs } = mountsOf(scope, field, volumes, environment);
  const isSidecar = field.get('restartPolicy').choice(['Always']) !== undefined && isInit;
  const probes = probesOf(field, environment);
  const isChecked = probes.readiness ?? probes.startup ?? probes.health?.intervalMs;
  if (isInit && !isSidecar && isChecked !== undefined)
    throw field.problem('an init container can have probes only with restartPolicy: Always');
  const folder = field.get('workingDir').text() ?? '';
  const tty = field.get('tty').boolean() === true;
  // A terminal keeps the input open.
  if (tty) field.get('stdin').ignore();
  return ContainerSpec.create({
    name: field.get('name').required(),
    image: field.get('image').required().trim(),
    ...process,
    ...securityOf(scope, field),
    ...(isInit && !isSidecar ? {} : probes),
    workingDirectory: folder && normalize(`/${folder}`),
    mounts,
    secrets: [...process.secrets, ...secrets],
    configs: [...process.configs, ...configs],
    resources: resourcesOf(field),
    isSidecar,
    tty,
    terminationMessagePath: normalize(
      `/${field.get('terminationMessagePath').text() || '/dev/termination-log'}`,
    ),
    postStart: hooksOf(field.get('lifecycle', 'postStart')),
    preStop: hooksOf(field.get('lifecycle', 'preStop')),
    stopSignal: field.get('lifecycle', 'stopSignal').text() ?? '',
    stopGracePeriodMs: millisecondsOf(scope.pod.get('terminationGracePeriodSeconds')) ?? 30_000,
  });
}

function withGeneric(
  resources: ResourceRequirements | undefined,
  generic: Resources['generic'],
): ResourceRequirements | undefined {
  if (Object.keys(generic).length === 0) return resources;
  const reservations = Resources.create({ ...resources?.reservations, generic });
  return ResourceRequirements.create({ ...resources, reservations });
}

export function convertPod(scope: PodScope): ConvertedPod {
  const { pod, labels, annotations } = scope;
  const [main = [], init = []] = ['containers', 'initContainers'].map((key) =>
    pod
      .get(key)
      .items()
      .map((field) => field.as('container')),
  );
  const fields = [...main, ...init];
  const volumes = volumesOf(scope, fields);
  const [first, ...rest] = changeAll(fields, (field, at) =>
    containerOf(scope, field, volumes, at >= main.length),
  );
  if (first === undefined || main.length === 0) throw pod.get('containers').problem('is required');
  // The first container's resources are the task's, which the others would inherit.
  const none = first.resources && ResourceRequirements.create();
  const others = rest.map((one) => ({ ...one, resources: one.resources ?? none }));
  const metadata = [labels, annotations].map((pairs) =>
    Object.entries(pairs).sort(([a], [b]) => (a < b ? -1 : 1)),
  );
  const digest = { [metadataLabel]: digestOf(JSON.stringify(metadata)) };
  const task = TaskSpec.create({
    containers: [
      { ...first, resources: undefined, labels: digest },
      ...others.slice(0, main.length - 1),
    ],
    initContainers: others.slice(main.length - 1),
    resources: withGeneric(first.resources, genericOf(fields)),
    containerRestart: containerRestartOf(scope),
    placement: placementOf(scope),
    fsGroup: pod.get('securityContext', 'fsGroup').integer(),
    isPidShared: pod.get('shareProcessNamespace').boolean() === true,
    ...networkOf(scope),
  });
  const hostPorts = fields.flatMap(hostPortsOf);
  return {
    task,
    ports: fields.flatMap(portsOf),
    hostPorts: task.networks.length > 0 ? [] : hostPorts,
  };
}
