/** Turns Helm's hooks into jobs of the release, which the managers run in order through dependencies. */
import { DependencyCondition, ServiceDependency } from '#proto';
import type { ServiceSpec, StackSpec } from '#proto';
import type { Hook } from '../kubernetes/index.ts';
import { hookLabel } from '../namespace.ts';

const { COMPLETED, HEALTHY, STARTED } = DependencyCondition;

export type UnrunAction = 'delete' | 'rollback';

/** On a stack: the names of its hooks for an action. */
const unrunLabel = (action: UnrunAction): string => `${hookLabel}s.${action}`;

/** The release's hooks for an action that has none here; empty if there are none. */
export const unrunHooks = ({ labels }: StackSpec, action: UnrunAction): string =>
  labels[unrunLabel(action)] ?? '';

const after = (
  spec: ServiceSpec,
  others: readonly ServiceSpec[],
  condition: DependencyCondition,
): ServiceSpec => ({
  ...spec,
  dependsOn: [
    ...spec.dependsOn,
    ...others.map(({ name }) => ServiceDependency.create({ service: name, condition })),
  ],
});

const inSequence = (jobs: readonly ServiceSpec[]): readonly ServiceSpec[] =>
  jobs.map((job, at) => after(job, jobs.slice(0, at).slice(-1), COMPLETED));

const isJob = ({ mode }: ServiceSpec): boolean => mode?.kind.endsWith('Job') === true;

export interface HookOptions {
  readonly action: 'install' | 'upgrade';
  /** As in Helm, later hooks otherwise do not wait for health: the services may need them to become healthy. */
  readonly awaitsHealth: boolean;
  readonly warn: (text: string) => void;
}

/** `hooks` are in the order of their weights. */
export function withHooks(
  spec: StackSpec,
  hooks: readonly Hook[],
  { action, awaitsHealth, warn }: HookOptions,
): StackSpec {
  const jobsOf = (event: string): ServiceSpec[] =>
    hooks
      .filter(({ events }) => events.includes(event))
      .map(({ service, events }) => ({
        ...service,
        labels: { ...service.labels, [hookLabel]: events.join(',') },
        // Others wait for it, so it must not disappear.
        job: service.job && { ...service.job, ttlMs: undefined },
      }));
  const before = inSequence(jobsOf(`pre-${action}`));
  const last = before.slice(-1);
  const running = spec.services.filter((one) => !isJob(one));
  const later = jobsOf(`post-${action}`).map((job) =>
    before.some(({ name }) => name === job.name)
      ? { ...job, name: `${job.name.slice(0, 58)}-post` }
      : job,
  );
  const [first, ...rest] = inSequence(later);
  const awaited =
    first && after(after(first, last, COMPLETED), running, awaitsHealth ? HEALTHY : STARTED);
  const labels = { ...spec.labels };
  for (const unrun of ['delete', 'rollback'] as const) {
    const found = hooks.filter(({ events }) => events.some((one) => one.endsWith(`-${unrun}`)));
    for (const { where, service } of found)
      warn(
        `${where}: ${service.name} is a ${unrun} hook, and those are not supported: it will not run then`,
      );
    if (found.length > 0)
      labels[unrunLabel(unrun)] = found
        .map(({ service }) => service.name)
        .slice(0, 20)
        .join(', ');
  }
  const services = spec.services.map((one) => after(one, last, COMPLETED));
  return {
    ...spec,
    labels,
    services: [...before, ...services, ...(awaited ? [awaited] : []), ...rest],
  };
}
