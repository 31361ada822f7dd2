/** Writes a secret or config, on its own or as part of a stack. */
import { ClusterError, newId } from '#lib';
import type { Random } from '#lib';
import { Secret, SecretSpec } from '#proto';
import type { Config, ContainerSpec, ServiceSpec, UpdateFileRequest } from '#proto';
import { checkedFile, limits, validateLabels } from '#spec/validation';
import type { WriteTransaction } from '../../store/types.ts';
import type { FileKind } from '../../base/objects/refs.ts';
import { findFile } from '../../base/objects/refs.ts';
import { withSpec } from '../services/next-service.ts';
import { requirePasswords } from '../../ingress/passwords.ts';
import { servicesWithRouteSecret } from '../../ingress/routes.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { kindLabel } from '#spec/namespace';
import { hasFinished } from '../../leader/orchestrator/run-once.ts';
import { unscoped } from '../../store/unscoped.ts';

/** Secrets and configs have the same fields. */
export type File = Secret & Config;

/**
 * LIMIT_EXCEEDED if the cluster has no room for another one. To make room, drops earlier stack revisions,
 * starting with those whose files were replaced longest ago.
 */
function requireRoom(tx: WriteTransaction, kind: FileKind, data: Uint8Array): void {
  let bytes = data.length;
  let count = 1;
  for (const other of tx.list(kind)) {
    bytes += other.data.length;
    count++;
  }
  const { clusterFilesMax, clusterFileBytesMax } = limits;
  const isFull = (): boolean => count > clusterFilesMax || bytes > clusterFileBytesMax;
  if (!isFull()) return;
  const replacedAtMs = ({ meta }: Secret | Config): number => meta?.updatedAtMs ?? 0;
  const replaced = [...tx.byIndex(kind, 'state', 'replaced')];
  for (const file of replaced.sort((a, b) => replacedAtMs(a) - replacedAtMs(b))) {
    if (!releaseFile(tx, file.id)) continue;
    bytes -= file.data.length;
    count--;
    if (!isFull()) return;
  }
  throw new ClusterError(
    'LIMIT_EXCEEDED',
    `the cluster can store at most ${clusterFilesMax} ${kind}s, ${clusterFileBytesMax} bytes in total:` +
      ` remove unused ones with 'tsctl ${kind} rm'`,
  );
}

export type NewFile = Pick<File, 'id' | 'spec' | 'data'>;

/** Returns its id. */
export function createFile(tx: WriteTransaction, kind: FileKind, file: NewFile): string {
  requireRoom(tx, kind, file.data);
  tx.create(kind, Secret.create({ ...file, revision: 1 }));
  return file.id;
}

/** Gives the name of `current` to a new revision, and returns the new revision's id. */
export function replaceFile(
  tx: WriteTransaction,
  kind: FileKind,
  current: File,
  file: NewFile,
): string {
  requireRoom(tx, kind, file.data);
  tx.update(kind, { ...current, isReplaced: true });
  tx.create(kind, Secret.create({ ...file, revision: current.revision + 1 }));
  return file.id;
}

/**
 * Replaces the labels if the file has the expected data. It is written in any case, so that only a caller who may change it
 * learns whether it has.
 */
export function relabelFile(
  tx: WriteTransaction,
  kind: FileKind,
  { ref, version, labels, expectedData }: UpdateFileRequest,
): { readonly name: string; readonly hasExpectedData: boolean } {
  validateLabels('labels', '--label', labels);
  const file = findFile(tx, kind, ref);
  const { spec = SecretSpec.create() } = file;
  if (file.isReplaced || (version !== 0 && version !== file.meta?.version))
    throw new ClusterError(
      'STALE_VERSION',
      `${kind} ${spec.name} has changed: read it again and retry the change`,
    );
  const hasExpectedData =
    expectedData.length === 0 || Buffer.compare(expectedData, file.data) === 0;
  tx.update(kind, { ...file, spec: hasExpectedData ? { ...spec, labels } : spec });
  return { name: spec.name, hasExpectedData };
}

/** The spec with this revision in place of any other one of the same name. */
function withRevision(kind: FileKind, spec: ServiceSpec, { id, spec: named }: File): ServiceSpec {
  if (spec.task === undefined) return spec;
  const name = named?.name ?? '';
  const next = (container: ContainerSpec): ContainerSpec => ({
    ...container,
    [`${kind}s`]: container[`${kind}s`].map((one) =>
      one.name === name ? { ...one, source: id } : one,
    ),
  });
  const containers = spec.task.containers.map(next);
  const initContainers = spec.task.initContainers.map(next);
  return { ...spec, task: { ...spec.task, containers, initContainers } };
}

/** Returns the id of the new revision. */
export function rotateFile(
  tx: WriteTransaction,
  kind: FileKind,
  ref: string,
  data: Uint8Array,
  random: Random,
): string {
  const current = findFile(tx, kind, ref);
  if (current.isReplaced)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `${kind} ${current.id} has been replaced by a newer revision: use its name, ${current.spec?.name ?? ''}`,
    );
  checkedFile(kind, current.spec, data);
  const name = current.spec?.name ?? '';
  for (const { spec } of kind === 'secret' ? servicesWithRouteSecret(unscoped(tx), name) : [])
    if (spec?.routes.some((route) => route.basicAuthSecret === name)) requirePasswords(name, data);
  return replaceFile(tx, kind, current, { id: newId(random), spec: current.spec, data });
}

/** Updates the service to this revision of the file. */
export function useRevision(tx: WriteTransaction, kind: FileKind, id: string, file: File): void {
  const service = tx.get('service', id);
  if (service?.spec === undefined || service.isRemoving) return;
  // A finished Pod would start again.
  if (kindLabel in service.spec.labels && hasFinished(service, tx.tasksOfService(id))) return;
  // Rotated again in the meantime.
  if (tx.get(kind, file.id)?.isReplaced !== false) return;
  const spec = withRevision(kind, service.spec, file);
  // Only its routes use the file.
  if (isSame(spec, service.spec)) return;
  tx.update('service', withSpec(service, spec, service.imageDigests));
}

/**
 * Removes the earlier stack revisions that refer to a replaced file, so that the file is removed soon afterwards. False if
 * it is still needed: by a service, a task, or a stack's current or last good revision.
 */
function releaseFile(tx: WriteTransaction, fileId: string): boolean {
  for (const _ of tx.byIndex('service', 'file', fileId)) return false;
  for (const _ of tx.byIndex('task', 'file', fileId)) return false;
  const revisions = [...tx.byIndex('stackRevision', 'file', fileId)];
  for (const { stackId, number } of revisions) {
    const stack = tx.get('stack', stackId);
    if (number === stack?.revision || number === stack?.lastGoodRevision) return false;
  }
  for (const { id } of revisions) tx.remove('stackRevision', id);
  return true;
}
