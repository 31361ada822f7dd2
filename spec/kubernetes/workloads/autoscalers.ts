/** HorizontalPodAutoscalers. */
import { AutoscaleSpec, ReplicatedMode, writtenMountsOf } from '#proto';
import type { AutoscaleTarget, ContainerSpec, ServiceSpec, TaskSpec } from '#proto';
import { limits } from '../../limits.ts';
import { millisecondsOf } from '../pod/scope.ts';
import { quantityOf } from '../quantity.ts';
import type { Field } from '../read/field.ts';

type Resource = 'cpu' | 'memory';
type Targets = Partial<Record<Resource, AutoscaleTarget>>;

/** As in Kubernetes, a percentage has no effect without a request. */
function percentOf(task: TaskSpec, name: Resource, field: Field, percent: number): Targets {
  const key = name === 'cpu' ? 'cpuNano' : 'memoryBytes';
  if ((task.resources?.reservations?.[key] ?? 0) > 0)
    return { [name]: { target: { kind: 'percent', percent } } };
  field.note(`has no effect until the containers request ${name} in their resources`);
  return {};
}

function targetOf(task: TaskSpec, metric: Field): Targets {
  if (metric.get('type').required() !== 'Resource') {
    metric.note('is ignored: only the cpu and memory of whole pods are measured');
    return {};
  }
  const resource = metric.get('resource');
  const name = resource.get('name').choice(['cpu', 'memory']) ?? 'cpu';
  resource.get('target', 'type').choice(['Utilization', 'AverageValue']);
  // The second name of each is that of autoscaling/v2beta1.
  const either = (key: string, earlier: string): Field =>
    resource.get(earlier).isSet ? resource.get(earlier) : resource.get('target', key);
  const percent = either('averageUtilization', 'targetAverageUtilization').integer(1);
  if (percent !== undefined) return percentOf(task, name, metric, percent);
  const amount = quantityOf(either('averageValue', 'targetAverageValue'), name === 'cpu' ? 1e9 : 1);
  if (amount !== undefined) return { [name]: { target: { kind: 'amount', amount } } };
  throw resource.get('target').problem('needs averageUtilization or averageValue');
}

function targetsOf(task: TaskSpec, spec: Field): Targets {
  const metrics = spec.get('metrics').items();
  if (metrics.length > 0)
    return Object.assign({}, ...metrics.map((metric) => targetOf(task, metric))) as Targets;
  const field = spec.get('targetCPUUtilizationPercentage');
  return percentOf(task, 'cpu', field, field.integer(1) ?? 80);
}

/** The cluster scales a service only if its replicas may write to their volumes at once. */
function withSharedMounts(task: TaskSpec, field: Field): TaskSpec {
  const common = writtenMountsOf(task).filter(
    ({ source, isShared }) => !isShared && !source.includes('{{'),
  );
  if (common.length === 0) return task;
  field.note('all replicas write to the same volume');
  const share = (container: ContainerSpec): ContainerSpec => ({
    ...container,
    mounts: container.mounts.map((mount) =>
      common.includes(mount) ? { ...mount, isShared: true } : mount,
    ),
  });
  return {
    ...task,
    containers: task.containers.map(share),
    initContainers: task.initContainers.map(share),
  };
}

/** `spec`: that of the autoscaler. Without a target that can be measured, the count is only kept within its range. */
export function withAutoscaler(service: ServiceSpec, spec: Field): ServiceSpec {
  const { task, mode } = service;
  if (task === undefined || mode?.kind !== 'replicated')
    throw spec.get('scaleTargetRef').problem('only a workload with replicas can be scaled');
  if (service.autoscale !== undefined)
    throw spec.get('scaleTargetRef').problem('another autoscaler has the same target: remove one');
  const field = spec.get('maxReplicas');
  field.required();
  const min = spec.get('minReplicas').integer(1, limits.replicasMax) ?? 1;
  const max = field.integer(min, limits.replicasMax) ?? min;
  const windowOf = (key: string): number | undefined =>
    millisecondsOf(spec.get('behavior', key, 'stabilizationWindowSeconds'));
  const autoscale = AutoscaleSpec.create({
    min,
    max,
    ...targetsOf(task, spec),
    downWindowMs: windowOf('scaleDown'),
    upWindowMs: windowOf('scaleUp') ?? 0,
  });
  // Kubernetes leaves a workload alone that was scaled to 0.
  if (mode.replicated.replicas === 0) return service;
  const replicas = Math.min(Math.max(mode.replicated.replicas, min), max);
  const fixed: ServiceSpec = {
    ...service,
    mode: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas }) },
  };
  if ((autoscale.cpu ?? autoscale.memory) === undefined) return fixed;
  return { ...fixed, autoscale, task: max > 1 ? withSharedMounts(task, field) : task };
}
