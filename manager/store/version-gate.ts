import { ClusterError } from '#lib';
import { StoreAction } from '#proto';
import type { MessageCodec, Node } from '#proto';
import { newerPart, partName } from './newer-fields.ts';
import { awaitedVersions, neededVersions, storeVersion } from './stored-versions.ts';
import { definitionOf } from './tables.ts';
import type { AnyObject, ReadTransaction, TableName } from './types.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The cluster version: the highest version that all managers support. */
export function clusterVersionOf(tx: ReadTransaction): number {
  for (const cluster of tx.list('cluster')) return cluster.storeVersion;
  return 0;
}

/** FAILED_PRECONDITION if a manager that supports only `version` would not understand the stored data. */
export function requireManagerVersion(tx: ReadTransaction, version: number, who: string): void {
  const needed = clusterVersionOf(tx);
  if (version >= needed) return;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `${who} is too old to be a manager of this cluster: it supports cluster version ${version}, and the cluster has ` +
      `version ${needed}: update tesserad there, then try again`,
    { details: { clusterVersion: String(needed) } },
  );
}

/** Whether all managers support `part` (stored-versions.ts). Until they do, the cluster itself does not write it. */
export function isKnownToAll(tx: ReadTransaction, part: string): boolean {
  const needed = neededVersions[part] ?? awaitedVersions[part] ?? 0;
  return needed === 0 || clusterVersionOf(tx) >= needed;
}

/** Keeps transactions from writing data that some managers do not support. */
export class VersionGate {
  readonly #state: ReadTransaction;
  readonly #version: number;

  private constructor(state: ReadTransaction, version: number) {
    this.#state = state;
    this.#version = version;
  }

  /** Undefined if everything can be written. */
  static of(state: ReadTransaction): VersionGate | undefined {
    const version = clusterVersionOf(state);
    // A cluster that is being created has no other managers.
    if (version >= storeVersion || state.count('cluster') === 0) return undefined;
    return new VersionGate(state, version);
  }

  /** `next` with its `awaitedVersions` fields left unchanged. FAILED_PRECONDITION if it needs a higher version. */
  admit(table: TableName, current: AnyObject | undefined, next: AnyObject): AnyObject {
    const { codec } = definitionOf(table);
    const tablePart = partName(StoreAction, table);
    const isNewTable = (neededVersions[tablePart] ?? 0) > this.#version;
    const part = isNewTable
      ? tablePart
      : newerPart(
          codec as MessageCodec<never>,
          next as unknown as Fields,
          current as unknown as Fields,
          this.#version,
        );
    if (part !== undefined) throw this.#refusal(part);
    const waiting = codec.fields.filter(
      ({ name }) => (awaitedVersions[partName(codec, name)] ?? 0) > this.#version,
    );
    if (waiting.length === 0) return next;
    const defaults = codec.create() as unknown as Fields;
    const old = current as unknown as Fields | undefined;
    const kept = waiting.map(({ name }) => [name, (old ?? defaults)[name]]);
    return { ...next, ...Object.fromEntries(kept) } as AnyObject;
  }

  #refusal(part: string): ClusterError {
    const needed = neededVersions[part] ?? 0;
    const managers = [...this.#state.list('node')].filter(
      (node) => node.managerStatus !== undefined && (node.description?.storeVersion ?? 0) < needed,
    );
    const what = `${part} needs cluster version ${needed}, and the cluster has version ${this.#version}`;
    const remedy =
      managers.length === 0
        ? 'all managers are updated, so try again in a few seconds'
        : `update tesserad on these managers first: ${managers.map(nameOf).join(', ')}`;
    return new ClusterError('FAILED_PRECONDITION', `${what}: ${remedy}`, {
      details: { needed: String(needed), clusterVersion: String(this.#version) },
    });
  }
}

function nameOf({ id, description }: Node): string {
  return `${description?.hostname || id} (${description?.tesseraVersion || 'unknown version'})`;
}
