/** Secret and config references in service specs. */
import { filesOf } from '#proto';
import type { ContainerSpec, FileReference, ServiceSpec, TaskSpec } from '#proto';
import type { ReadTransaction } from '../store/types.ts';
import { invalid, quoted, requireCount, requireRange } from './invalid.ts';
import { limits } from './limits.ts';
import { findFile } from './refs.ts';
import type { FileKind } from './refs.ts';

const idMax = 0xffff_fffe;
const modeMax = 0o777;
const pathPattern = /^[^\0]+$/;

const cleanPath = (path: string): string => path.replace(/\/+/g, '/').replace(/\/$/, '');

/** INVALID_SPEC for the first invalid field of a container's secrets and configs. */
export function validateFiles(at: string, container: ContainerSpec): void {
  requireCount(`${at}.secrets`, '--secret', container.secrets, limits.filesMax);
  requireCount(`${at}.configs`, '--config', container.configs, limits.filesMax);
  for (const { kind, reference, path } of filesOf(container)) {
    const field = `${at}.${kind}s`;
    const { source, uid, gid, mode = 0 } = reference;
    if (source === '') throw invalid(field, `--${kind} has no source: add source=NAME`);
    const isClean = path.split('/').every((part) => part !== '..' && part !== '.');
    if (!isClean || !pathPattern.test(path) || cleanPath(path) === '')
      throw invalid(field, `invalid --${kind} target ${quoted(path)}: use a path without '..'`);
    if (path.length > limits.pathLengthMax)
      throw invalid(field, `--${kind} target is longer than ${limits.pathLengthMax} characters`);
    requireRange(field, `--${kind} uid`, uid, 0, idMax);
    requireRange(field, `--${kind} gid`, gid, 0, idMax);
    if (mode > modeMax)
      throw invalid(field, `--${kind} mode is 0${mode.toString(8)}: use 0000 to 0777`);
  }
}

/**
 * The spec with secrets and configs resolved to ids. An id that a rotation removed is replaced by the current
 * revision's id. NOT_FOUND, AMBIGUOUS_NAME; INVALID_SPEC for two files or mounts with the same target.
 */
export function resolveFiles(tx: ReadTransaction, spec: ServiceSpec): ServiceSpec {
  const { task } = spec;
  return task === undefined ? spec : { ...spec, task: withFiles(tx, task) };
}

function withFiles(tx: ReadTransaction, task: TaskSpec): TaskSpec {
  const hasFiles = ({ secrets, configs }: ContainerSpec): boolean =>
    secrets.length + configs.length > 0;
  if (![...task.containers, ...task.initContainers].some(hasFiles)) return task;
  const resolve = (container: ContainerSpec): ContainerSpec => {
    if (!hasFiles(container)) return container;
    const resolved = {
      ...container,
      secrets: container.secrets.map((one) => resolveOne(tx, 'secret', one)),
      configs: container.configs.map((one) => resolveOne(tx, 'config', one)),
    };
    requireDistinct(resolved);
    return resolved;
  };
  return {
    ...task,
    containers: task.containers.map(resolve),
    initContainers: task.initContainers.map(resolve),
  };
}

function resolveOne(tx: ReadTransaction, kind: FileKind, reference: FileReference): FileReference {
  const { source, name } = reference;
  const isGone = name !== '' && tx.get(kind, source) === undefined;
  const found = findFile(tx, kind, isGone ? name : source);
  return { ...reference, source: found.id, name: found.spec?.name ?? '' };
}

function requireDistinct(container: ContainerSpec): void {
  const taken = new Set(container.mounts.map(({ target }) => cleanPath(target)));
  for (const { kind, path } of filesOf(container)) {
    const target = cleanPath(path);
    if (taken.has(target))
      throw invalid(
        `spec.task.containers.${kind}s`,
        `--${kind} target ${quoted(target)} is already used by another mount, secret or config: choose another target`,
      );
    taken.add(target);
  }
}
