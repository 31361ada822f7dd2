/**
 * Keeps an OCI spec with secrets out of containerd's database, which is a file on the node's disk. The spec is in memory
 * instead, with a script that hands it to the OCI runtime. Both are removed with the task's secrets, after its containers.
 */
import { readFile, rename, writeFile } from 'node:fs/promises';
import { ClusterError, messageOf } from '#lib';
import { scriptFile } from '#lib/script-file-io';
import type { OciSpec } from './oci-types.ts';

const script = scriptFile(import.meta.url, 'private-spec.sh');
/**
 * A task's shim runs in the bundle of its first container, which is deleted when that container is restarted. A shell that
 * starts there writes a complaint to the container's output.
 */
const interpreter = '#!/usr/bin/env -S -C / /bin/sh';
const pathAnnotation = 'tessera.spec';

/** What containerd gets. */
export interface StoredSpec {
  readonly spec: OciSpec;
  /** Undefined = containerd's default. */
  readonly ociRuntime: string | undefined;
}

async function replaceFile(path: string, text: string, mode: number): Promise<void> {
  await writeFile(`${path}.new`, text, { mode });
  await rename(`${path}.new`, path);
}

/** RUNTIME_ERROR. */
export async function keepPrivate(
  path: string,
  { spec, ociRuntime = 'runc' }: StoredSpec,
): Promise<StoredSpec> {
  const setting = `runtime='${ociRuntime.replaceAll("'", "'\\''")}'`;
  try {
    await replaceFile(path, JSON.stringify(spec), 0o600);
    await replaceFile(`${path}.sh`, `${interpreter}\n${setting}\n${script}`, 0o700);
  } catch (error) {
    const message = `writing secrets and configs failed: ${messageOf(error)}`;
    throw new ClusterError('RUNTIME_ERROR', message, { cause: error });
  }
  const annotations = { ...spec.annotations, [pathAnnotation]: path };
  const process = { ...spec.process, args: [], env: [] };
  return { spec: { ...spec, process, annotations }, ociRuntime: `${path}.sh` };
}

/** The JSON of the real spec, from that of the stored one. NOT_FOUND after a restart of the host. */
export async function realSpecText(stored: string): Promise<string> {
  const path = (JSON.parse(stored) as Partial<OciSpec>).annotations?.[pathAnnotation];
  if (path === undefined) return stored;
  return await readFile(path, 'utf8').catch((cause: unknown) => {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause;
    throw new ClusterError('NOT_FOUND', 'the container is not running', { cause });
  });
}
