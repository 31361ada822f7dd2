/**
 * The earlier specs of services, which rollbacks can restore. Every change creates a revision, except those that a user
 * would not roll back. Owns the table `revision` and `service.revision`.
 */
import type { Ms } from '#lib';
import { ReplicatedMode, Revision, RevisionInfo, ServiceSpec } from '#proto';
import type { ContainerSpec, FileReference, Service } from '#proto';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isKnownToAll } from '../../store/version-gate.ts';
import { areSameDigests } from '../tasks/task-comparer.ts';
import { withLiveCount } from './live-count.ts';

/** Maximum earlier revisions per service. */
export const revisionsMax = 10;
/** Maximum total size of their encoded specs; the newest one is always kept. */
export const revisionBytesMax = 524_288;

/** In ascending order of number, since ids are ordered. */
const idOf = (serviceId: string, number: number): string =>
  `${serviceId}.${String(number).padStart(10, '0')}`;

/** The current spec's revision. Services that were never updated, or only by older managers, have revision 1. */
export function revisionOf({ revision, meta }: Service): RevisionInfo {
  return revision ?? RevisionInfo.create({ number: 1, createdAtMs: meta?.createdAtMs ?? 0 });
}

/** Earlier revisions, oldest first. */
export function revisionsOf(tx: ReadTransaction, serviceId: string): readonly Revision[] {
  return [...tx.byIndex('revision', 'service', serviceId)];
}

/** A rotation replaces the id, not the name. */
const byName = (files: readonly FileReference[]): readonly FileReference[] =>
  files.map((one) => (one.name === '' ? one : { ...one, source: '' }));

function bareContainer(container: ContainerSpec): ContainerSpec {
  const { secrets, configs } = container;
  return {
    ...container,
    registryAuth: undefined,
    secrets: byName(secrets),
    configs: byName(configs),
  };
}

/** The spec without the number of replicas, autoscaling, credentials, revisions of files, and forced updates. */
function bareSpec(spec: ServiceSpec): ServiceSpec {
  const { task, mode } = spec;
  return {
    ...spec,
    autoscale: undefined,
    mode:
      mode?.kind === 'replicated'
        ? { kind: 'replicated', replicated: ReplicatedMode.create() }
        : mode,
    task: task && {
      ...task,
      forceUpdate: 0,
      containers: task.containers.map(bareContainer),
      initContainers: task.initContainers.map(bareContainer),
    },
  };
}

/** What a revision consists of. */
export type Revised = Pick<Service, 'imageDigests'> & { readonly spec?: ServiceSpec | undefined };

function isSameRevision(a: Revised, b: Revised): boolean {
  const bytes = ({ spec }: Revised): Uint8Array =>
    ServiceSpec.encode(bareSpec(spec ?? ServiceSpec.create()));
  return areSameDigests(a.imageDigests, b.imageDigests) && Buffer.compare(bytes(a), bytes(b)) === 0;
}

export function revisedOf({ spec, imageDigests }: Revision): Revised {
  return { spec: ServiceSpec.decode(spec), imageDigests };
}

/** Writes `changed`, with the live count of `current`; if its spec is a new revision, also stores `current`'s spec in the history. */
export function reviseService(
  tx: WriteTransaction,
  current: Service,
  changed: Service,
  nowMs: Ms,
): void {
  const next = withLiveCount(current, changed, nowMs);
  if (!isKnownToAll(tx, 'StoreAction.revision') || isSameRevision(current, next)) {
    tx.update('service', next);
    return;
  }
  const info = revisionOf(current);
  const earlier = revisionsOf(tx, current.id);
  const same = earlier.findLast((one) => isSameRevision(revisedOf(one), next));
  const revision = RevisionInfo.create({
    number: info.number + 1,
    createdAtMs: nowMs,
    sameAs: same?.info?.number ?? 0,
  });
  tx.update('service', { ...next, revision });
  const kept = Revision.create({
    id: idOf(current.id, info.number),
    serviceId: current.id,
    info,
    spec: ServiceSpec.encode(current.spec ?? ServiceSpec.create()),
    imageDigests: current.imageDigests,
  });
  tx.create('revision', kept);
  for (const { id } of surplus([...earlier, kept])) tx.remove('revision', id);
}

/** The oldest revisions beyond the limits. */
function surplus(revisions: readonly Revision[]): readonly Revision[] {
  let bytes = 0;
  let count = 0;
  const isKept = ({ spec }: Revision): boolean => {
    bytes += spec.length;
    count++;
    return count === 1 || (count <= revisionsMax && bytes <= revisionBytesMax);
  };
  return revisions.toReversed().filter((one) => !isKept(one));
}

/** Removes a service with its revisions. */
export function removeWithRevisions(tx: WriteTransaction, serviceId: string): void {
  for (const { id } of revisionsOf(tx, serviceId)) tx.remove('revision', id);
  tx.remove('service', serviceId);
}
