/** Deployments of some services of a stack. The rest of their revision is that of the current one. */
import { ClusterError } from '#lib';
import { StackServiceState, StackSpec } from '#proto';
import type { Stack, StackRevision, StackSecret } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { isInProgress } from './deployment-outcome.ts';
import { findStackRevision, revisionNow } from './stack-revisions.ts';
import { isStackStopped } from './stop-stack.ts';

/** The revision that a partial deployment adds to, if any. FAILED_PRECONDITION if the stack is stopped or being deployed. */
export function baseRevision(
  tx: ReadTransaction,
  stack: Stack | undefined,
): StackRevision | undefined {
  if (stack === undefined) return undefined;
  const refused = (why: string): ClusterError =>
    new ClusterError('FAILED_PRECONDITION', `${why}, or deploy all of its services`);
  const { name } = stack;
  if (isInProgress(stack))
    throw refused(`a deployment of stack ${name} is in progress: wait until it ends`);
  if (isStackStopped(stack))
    throw refused(`stack ${name} is stopped: run 'tsctl stack start ${name}'`);
  // A first deployment that failed has left nothing.
  const isEmpty = stack.lastGoodRevision === 0 && stack.deployment?.keepsFailed !== true;
  return isEmpty ? undefined : findStackRevision(tx, stack, stack.revision);
}

const nameOfFile = ({ spec }: StackSecret): string => spec?.name ?? '';

/** `base` with the objects of `part`; secrets and configs of `base` have no data. */
export function mergedSpec(base: StackRevision | undefined, part: StackSpec): StackSpec {
  if (base === undefined) return part;
  const spec = StackSpec.decode(base.spec);
  const merged = <T>(old: readonly T[], added: readonly T[], nameOf: (one: T) => string): T[] => [
    ...new Map([...old, ...added].map((one) => [nameOf(one).toLowerCase(), one])).values(),
  ];
  return {
    ...spec,
    services: merged(spec.services, part.services, ({ name }) => name),
    networks: merged(spec.networks, part.networks, ({ name }) => name),
    volumes: merged(spec.volumes, part.volumes, ({ name }) => name),
    secrets: merged(spec.secrets, part.secrets, nameOfFile),
    configs: merged(spec.configs, part.configs, nameOfFile),
  };
}

/** As `revisionNow`. The deployment waits only for the services of `part`. */
export function mergedRevision(
  tx: ReadTransaction,
  { id, revision: number }: Pick<Stack, 'id' | 'revision'>,
  base: StackRevision | undefined,
  part: StackSpec,
): StackRevision {
  const spec = mergedSpec(base, part);
  const revision = revisionNow(tx, id, number, spec);
  if (base === undefined) return revision;
  // The objects of `base` have kept their positions.
  const idsOf = (kind: 'secret' | 'config'): readonly string[] =>
    spec[`${kind}s`].map(
      (one, at) => (part[`${kind}s`].includes(one) ? revision : base)[`${kind}Ids`][at] ?? '',
    );
  const services = spec.services.map((one, at) =>
    StackServiceState.create(
      part.services.includes(one)
        ? revision.services[at]
        : { ...base.services[at], specVersion: 0 },
    ),
  );
  return { ...revision, services, secretIds: idsOf('secret'), configIds: idsOf('config') };
}
