/** Secrets and configs, and the references of containers to them. */
import { filesOf, payloadVariablesOf } from '#proto';
import { requireFileTemplate } from '../template/task-templates.ts';
import type { ContainerFile, ContainerSpec, SecretSpec } from '#proto';
import { invalid, quoted, requireCount, requireRange } from './invalid.ts';
import { idMax, limits } from '../limits.ts';
import { validateLabels } from './validate-labels.ts';
import { requireUnredacted } from './unredacted.ts';

type FileKind = ContainerFile['kind'];

const namePattern = /^[a-zA-Z0-9](?:[a-zA-Z0-9_.-]*[a-zA-Z0-9])?$/;

function checkedSpec(kind: FileKind, spec: SecretSpec | undefined): SecretSpec {
  const { name = '', labels = {}, templateDriver = '' } = spec ?? {};
  if (name.length > limits.fileNameLengthMax || !namePattern.test(name))
    throw invalid(
      'spec.name',
      `invalid ${kind} name ${quoted(name)}: use letters and digits, with - _ and . between them,` +
        ` at most ${limits.fileNameLengthMax} characters`,
    );
  validateLabels('spec.labels', '--label', labels);
  if (templateDriver !== '' && templateDriver !== 'golang')
    throw invalid(
      'spec.template_driver',
      `unknown --template-driver ${quoted(templateDriver)}: use golang`,
    );
  return { name, labels, templateDriver };
}

function requireSize(kind: FileKind, data: Uint8Array): void {
  const max = kind === 'secret' ? limits.secretBytesMax : limits.configBytesMax;
  if (data.length === 0) throw invalid('data', `the ${kind} is empty: use a file with content`);
  if (data.length > max)
    throw invalid('data', `the ${kind} has ${data.length} bytes: use at most ${max}`);
}

function requireTemplate({ name, templateDriver }: SecretSpec, data: Uint8Array): void {
  if (templateDriver === '') return;
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(data);
  if (new TextEncoder().encode(text).toHex() !== data.toHex())
    throw invalid('data', `${name} is not UTF-8 text: templates must be UTF-8`);
  requireFileTemplate(text, name);
}

/** The spec with its defaults. INVALID_SPEC for the first invalid field, or for the data. */
export function checkedFile(
  kind: FileKind,
  given: SecretSpec | undefined,
  data: Uint8Array,
): SecretSpec {
  const spec = checkedSpec(kind, given);
  requireSize(kind, data);
  requireUnredacted('data', new TextDecoder().decode(data));
  requireTemplate(spec, data);
  return spec;
}

const modeMax = 0o777;
const pathPattern = /^[^\0]+$/;

const cleanPath = (path: string): string => path.replace(/\/+/g, '/').replace(/\/$/, '');

/** Printable ASCII without `=`. */
const variablePattern = /^[ -<>-~]{1,255}$/;

function validateVariables(at: string, container: ContainerSpec): void {
  const taken = new Set(container.env.map((entry) => entry.split('=', 1)[0]));
  for (const { kind, reference } of payloadVariablesOf(container)) {
    const field = `${at}.${kind}s`;
    const { source, env, target, uid, gid, mode } = reference;
    const what = `--${kind} env=${quoted(env)}`;
    if (source === '') throw invalid(field, `--${kind} has no source: add source=NAME`);
    // The text is not repeated: it may have a password after its name.
    if (!variablePattern.test(env))
      throw invalid(field, `invalid --${kind} env: use the name of a variable, e.g. DB_PASSWORD`);
    if (target !== '' || uid + gid > 0 || mode !== undefined)
      throw invalid(
        field,
        `${what}: a variable has no target, uid, gid or mode: list the ${kind} again to get a file too`,
      );
    if (taken.has(env))
      throw invalid(field, `${what}: the container already has this variable: remove one of them`);
    taken.add(env);
  }
}

/** INVALID_SPEC for the first invalid field of a container's secrets and configs. */
export function validateFiles(at: string, container: ContainerSpec): void {
  requireCount(`${at}.secrets`, '--secret', container.secrets, limits.filesMax);
  requireCount(`${at}.configs`, '--config', container.configs, limits.filesMax);
  validateVariables(at, container);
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

/** INVALID_SPEC for two files or mounts with the same target. */
export function requireDistinctTargets(container: ContainerSpec): void {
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
