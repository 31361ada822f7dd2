/** Validates and writes a secret or config, on its own or as part of a stack. */
import { ClusterError } from '#lib';
import { Secret, requireFileTemplate } from '#proto';
import type { Config, SecretSpec } from '#proto';
import { releaseFile } from '../stacks/stack-revisions.ts';
import type { WriteTransaction } from '../store/types.ts';
import { invalid, quoted } from './invalid.ts';
import { limits } from './limits.ts';
import type { FileKind } from './refs.ts';
import { validateLabels } from './validate-labels.ts';

/** Secrets and configs have the same fields. */
export type File = Secret & Config;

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
  const text = Buffer.from(data).toString();
  if (Buffer.compare(Buffer.from(text), data) !== 0)
    throw invalid('data', `${name} is not UTF-8 text: templates must be UTF-8`);
  requireFileTemplate(text, name);
}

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

/** The spec with its defaults. INVALID_SPEC for the first invalid field, or for the data. */
export function checkedFile(
  kind: FileKind,
  given: SecretSpec | undefined,
  data: Uint8Array,
): SecretSpec {
  const spec = checkedSpec(kind, given);
  requireSize(kind, data);
  requireTemplate(spec, data);
  return spec;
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
