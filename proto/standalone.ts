/** What managers, agents and Docker's API agree on about the containers of `docker create`: see `Standalone`. */
import { MountKind } from './gen/tessera.ts';
import type { ServiceSpec, Task, TaskSpec } from './gen/tessera.ts';

/**
 * Marks the container of a job that `docker create` has made. Such a container exists before its task, so it has the name of
 * the job, and an id made of the job's. The value lists `stdin`, `rm` and `unless-stopped`, if these were asked for.
 */
export const runLabel = 'docker.tessera.io/run';

/** False for a container that was created below cluster version 6, which has only the label and runs once. */
export const isStandalone = (spec: TaskSpec | undefined): boolean => spec?.standalone !== undefined;

export const isForCopying = (spec: TaskSpec | undefined): boolean =>
  spec?.standalone?.isForCopying === true;

/** As in Docker, it does not hold its fixed addresses yet: Compose creates it before it removes the one that it replaces. */
export const isUnstartedContainer = (spec: ServiceSpec | undefined): boolean =>
  isStandalone(spec?.task) &&
  spec?.mode?.kind === 'replicatedJob' &&
  (spec.mode.replicatedJob.completions === 0 || isForCopying(spec.task));

/** Clients expect 64 hexadecimal digits, and show the first 12. These are the digits of the task's id, the lowest first. */
export function containerIdOf(taskId: string): string {
  const value = taskId
    .split('')
    .reduce((sum, digit) => sum * 36n + BigInt(Number.parseInt(digit, 36) || 0), 0n);
  return value.toString(16).split('').toReversed().join('').padEnd(64, '0').slice(0, 64);
}

/** 64 hexadecimal digits, as in Docker: 31 of the FNV-1a hash of the target, and the 33 of the job's id. */
export function anonymousVolumeName(serviceId: string, target: string): string {
  let hash = 0x6c62272e07bb014262b821756295c58dn;
  for (const byte of new TextEncoder().encode(`${target} ${serviceId}`))
    hash = BigInt.asUintN(128, (hash ^ BigInt(byte)) * 0x1000000000000000000013bn);
  return hash.toString(16).padStart(32, '0').slice(1) + containerIdOf(serviceId).slice(0, 33);
}

/** Their names by target. Those that the image declares are known once a task has been prepared. */
export function anonymousVolumesOf({
  serviceId,
  spec,
  status,
}: Pick<Task, 'serviceId' | 'spec' | 'status'>): ReadonlyMap<string, string> {
  if (!isStandalone(spec)) return new Map();
  const own = (spec?.containers[0]?.mounts ?? [])
    .filter(({ kind, source }) => kind === MountKind.VOLUME && source === '')
    .map(({ target }) => target);
  const targets = [...own, ...(status?.imageVolumes ?? [])];
  return new Map(targets.map((target) => [target, anonymousVolumeName(serviceId, target)]));
}
