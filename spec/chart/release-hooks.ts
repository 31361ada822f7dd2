/** Turns Helm's hooks into jobs of the release, which the managers run in order through dependencies. */
import { DependencyCondition, ServiceDependency } from '#proto';
import type { ServiceSpec, StackSpec } from '#proto';
import type { Hook } from '../kubernetes/index.ts';
import { hookLabel } from '../namespace.ts';

const { COMPLETED, HEALTHY } = DependencyCondition;

/** The client runs their hooks, around the removal or rollback. */
export type ClientAction = 'delete' | 'rollback';

/** On a stack: the names of its hooks for an action. Clients that cannot run them refuse the action. */
const actionLabel = (action: ClientAction): string => `${hookLabel}s.${action}`;

/** In their order. */
export const hooksAt = (
  { hooks }: StackSpec,
  event: `${'pre' | 'post'}-${ClientAction}`,
): readonly ServiceSpec[] =>
  hooks.filter(({ labels }) => labels[hookLabel]?.split(',').includes(event));

/** The names of the hooks for an action if the revision lacks their specs, as before cluster version 6; else empty. */
export const unstoredHooks = ({ labels, hooks }: StackSpec, action: ClientAction): string =>
  hooks.length > 0 ? '' : (labels[actionLabel(action)] ?? '');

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
  /** As in Helm, later hooks otherwise do not wait for the services, which may need them to start. */
  readonly awaitsHealth: boolean;
  /** False for manifests that are applied. */
  readonly isRelease?: boolean;
  readonly warn: (text: string) => void;
}

/** `hooks` are in the order of their weights. */
export function withHooks(
  spec: StackSpec,
  hooks: readonly Hook[],
  { action, awaitsHealth, isRelease = false, warn }: HookOptions,
): StackSpec {
  const jobOf = ({ service, events }: Hook): ServiceSpec => ({
    ...service,
    labels: { ...service.labels, [hookLabel]: events.join(',') },
    // Others wait for it, so it must not disappear.
    job: service.job && { ...service.job, ttlMs: undefined },
  });
  const jobsOf = (event: string): ServiceSpec[] =>
    hooks.filter(({ events }) => events.includes(event)).map(jobOf);
  const before = inSequence(jobsOf(`pre-${action}`));
  const last = before.slice(-1);
  const running = awaitsHealth ? spec.services.filter((one) => !isJob(one)) : [];
  const later = jobsOf(`post-${action}`).map((job) =>
    before.some(({ name }) => name === job.name)
      ? { ...job, name: `${job.name.slice(0, 58)}-post` }
      : job,
  );
  const [first, ...rest] = inSequence(later);
  const awaited = first && after(after(first, last, COMPLETED), running, HEALTHY);
  const labels = { ...spec.labels };
  const stored = new Set<Hook>();
  for (const other of ['delete', 'rollback'] as const) {
    const found = hooks.filter(({ events }) => events.some((one) => one.endsWith(`-${other}`)));
    for (const hook of found) {
      stored.add(hook);
      const command = `tsctl chart ${other === 'delete' ? 'uninstall' : 'rollback'}`;
      if (!isRelease)
        warn(
          `${hook.where}: ${hook.service.name} is a ${other} hook, which only '${command}' runs`,
        );
      else if (other === 'rollback')
        warn(
          `${hook.where}: ${hook.service.name} runs with '${command}', but not when a failed upgrade is rolled back`,
        );
    }
    if (found.length > 0)
      labels[actionLabel(other)] = found
        .map(({ service }) => service.name)
        .slice(0, 20)
        .join(', ');
  }
  const services = spec.services.map((one) => after(one, last, COMPLETED));
  return {
    ...spec,
    labels,
    hooks: hooks.filter((one) => isRelease && stored.has(one)).map(jobOf),
    services: [...before, ...services, ...(awaited ? [awaited] : []), ...rest],
  };
}
