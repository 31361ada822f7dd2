/** Container objects and their snapshots in containerd. Idempotent by id. */
import * as wire from '#proto/containerd';
import { ClusterError } from '#lib';
import type { Logger } from '#lib';
import { TerminalSize, terminalLabel } from '#proto';
import { snapshotter } from '../../images/image-store-io.ts';
import type { ResolvedImage } from '../../images/image-store-io.ts';
import { alreadyExists, isNotFound, unless } from './connection-io.ts';
import type { ContainerdConnection } from './connection-io.ts';
import type { OciSpec } from './oci/oci-types.ts';
import { keepPrivate } from './oci/private-spec-io.ts';

export interface ContainerObject {
  readonly id: string;
  readonly image: ResolvedImage;
  readonly spec: OciSpec;
  /** As in `ContainerPlan`. */
  readonly specPath?: string | undefined;
  readonly labels: Readonly<Record<string, string>>;
  readonly tty: boolean;
  readonly isAttached: boolean;
  readonly isPidShared: boolean;
  readonly hasOpenInput: boolean;
  readonly filesKey: string | undefined;
}

/** Arguments of `tasks.Create` for a container. */
export interface Prepared {
  readonly mounts: readonly wire.Mount[];
  readonly tty: boolean;
  readonly isAttached: boolean;
  readonly isPidShared?: boolean;
  readonly hasOpenInput?: boolean;
  /** The initial size of the client's terminal. */
  readonly terminal: TerminalSize | undefined;
}

export interface Listed {
  readonly id: string;
  readonly labels: Readonly<Record<string, string>>;
}

const shimRuntime = 'io.containerd.runc.v2';
const shimOptionsType = 'containerd.runc.v1.Options';
const specType = 'types.containerd.io/opencontainers/runtime-spec/1/Spec';
/**
 * Label that protects a snapshot from garbage collection until the container object refers to it. A lease would need two more
 * transactions per container. `remove` and `sweep` delete the snapshot.
 */
const rootLabel = 'containerd.io/gc.root';
const ttyLabel = 'tessera.tty';
const attachedLabel = 'tessera.attached';
const inputLabel = 'tessera.open-input';
/** Snapshots that outlive their containers: see `ContainerPlan.filesKey`. */
const keptPattern = /^files-/;
const sharedPidLabel = 'tessera.pid-shared';

export class ContainerObjects {
  readonly #containerd: ContainerdConnection;
  readonly #log: Logger;
  readonly #ociRuntime: string | undefined;

  /** `ociRuntime`: path; undefined = containerd's default. */
  constructor(containerd: ContainerdConnection, ociRuntime: string | undefined, log: Logger) {
    this.#containerd = containerd;
    this.#log = log;
    this.#ociRuntime = ociRuntime;
  }

  /** Creates a writable snapshot on top of the image; undefined if the image's snapshot no longer exists. */
  async prepare(
    key: string,
    image: ResolvedImage,
    signal: AbortSignal,
  ): Promise<readonly wire.Mount[] | undefined> {
    const labels = { [rootLabel]: 'container' };
    const request = { snapshotter, key, parent: image.rootSnapshot, labels };
    const { prepare } = wire.SnapshotsService;
    try {
      return (await this.#containerd.call(prepare, request, { signal })).mounts;
    } catch (error) {
      if (alreadyExists(error)) return await this.#mounts(key, signal);
      if (isNotFound(error)) return undefined;
      throw error;
    }
  }

  async create(object: ContainerObject, signal: AbortSignal): Promise<void> {
    const { id, image, specPath, labels, tty, isAttached, isPidShared } = object;
    const plain = { spec: object.spec, ociRuntime: this.#ociRuntime };
    const { spec, ociRuntime } =
      specPath === undefined ? plain : await keepPrivate(specPath, plain);
    const container = wire.Container.create({
      id,
      labels: {
        ...labels,
        ...(tty ? { [ttyLabel]: 'true' } : {}),
        ...(isAttached ? { [attachedLabel]: 'true' } : {}),
        ...(object.hasOpenInput ? { [inputLabel]: 'true' } : {}),
        ...(isPidShared ? { [sharedPidLabel]: 'true' } : {}),
      },
      image: image.name,
      runtime: runtimeOf(ociRuntime),
      spec: encoded(spec),
      snapshotter,
      snapshotKey: object.filesKey ?? id,
    });
    const { create } = wire.ContainersService;
    await unless(alreadyExists, this.#containerd.call(create, { container }, { signal }));
  }

  /** `spec` names its root directory. `list` omits such a container. */
  async createWithoutImage(id: string, spec: OciSpec, signal: AbortSignal): Promise<void> {
    const runtime = runtimeOf(this.#ociRuntime);
    const container = wire.Container.create({ id, runtime, spec: encoded(spec) });
    const { create } = wire.ContainersService;
    await unless(alreadyExists, this.#containerd.call(create, { container }, { signal }));
  }

  /** The arguments for an existing container. NOT_FOUND. */
  async recall(id: string, signal: AbortSignal): Promise<Prepared> {
    try {
      const { get } = wire.ContainersService;
      const { container } = await this.#containerd.call(get, { id }, { signal });
      const mounts = await this.#mounts(container?.snapshotKey ?? id, signal);
      const has = (label: string): boolean => container?.labels[label] === 'true';
      const terminal = terminalOf(container?.labels);
      return {
        mounts,
        tty: has(ttyLabel),
        isAttached: has(attachedLabel),
        hasOpenInput: has(inputLabel),
        isPidShared: has(sharedPidLabel),
        terminal,
      };
    } catch (error) {
      if (!isNotFound(error)) throw error;
      throw new ClusterError('NOT_FOUND', `no container ${id} on this host`, { cause: error });
    }
  }

  /** Only containers that this adapter created. */
  async list(signal: AbortSignal): Promise<readonly Listed[]> {
    const all = await this.#list(signal);
    return all
      .filter(
        ({ id, snapshotKey }) =>
          id.includes('.') && (snapshotKey === id || keptPattern.test(snapshotKey)),
      )
      .map(({ id, labels }) => ({ id, labels: withoutOurs(labels) }));
  }

  async remove(id: string, signal: AbortSignal): Promise<void> {
    await this.removeWithoutImage(id, signal);
    await this.#removeSnapshot(id, signal);
  }

  async removeWithoutImage(id: string, signal: AbortSignal): Promise<void> {
    const { delete: remove } = wire.ContainersService;
    await unless(isNotFound, this.#containerd.call(remove, { id }, { signal }));
  }

  /** Removes snapshots without a container, which a crashed agent may leave. */
  async sweep(signal: AbortSignal): Promise<void> {
    const used = new Set((await this.#list(signal)).map((container) => container.snapshotKey));
    const request = { snapshotter, filters: [`labels.${JSON.stringify(rootLabel)}`] };
    const { list } = wire.SnapshotsService;
    for await (const { info } of this.#containerd.stream(list, request, { signal }))
      for (const { name } of info) {
        if (used.has(name) || keptPattern.test(name)) continue;
        this.#log.info('unused snapshot removed', { key: name });
        await this.#removeSnapshot(name, signal);
      }
  }

  async #list(signal: AbortSignal): Promise<readonly wire.Container[]> {
    const { list } = wire.ContainersService;
    return (await this.#containerd.call(list, { filters: [] }, { signal })).containers;
  }

  async #mounts(key: string, signal: AbortSignal): Promise<readonly wire.Mount[]> {
    const { mounts } = wire.SnapshotsService;
    return (await this.#containerd.call(mounts, { snapshotter, key }, { signal })).mounts;
  }

  async #removeSnapshot(key: string, signal: AbortSignal): Promise<void> {
    const { remove } = wire.SnapshotsService;
    await unless(isNotFound, this.#containerd.call(remove, { snapshotter, key }, { signal }));
  }
}

const encoded = (spec: OciSpec): wire.Any =>
  wire.Any.create({ typeUrl: specType, value: Buffer.from(JSON.stringify(spec)) });

const runtimeOf = (ociRuntime: string | undefined): wire.ContainerRuntime =>
  wire.ContainerRuntime.create({
    name: shimRuntime,
    ...(ociRuntime === undefined ? {} : { options: shimOptions(ociRuntime) }),
  });

function shimOptions(binaryName: string): wire.Any {
  const value = wire.Options.encode(wire.Options.create({ binaryName }));
  return wire.Any.create({ typeUrl: shimOptionsType, value });
}

/** `120x40`: columns and rows. */
export function terminalOf(
  labels: Readonly<Record<string, string>> = {},
): TerminalSize | undefined {
  const [, columns, rows] = /^(\d{1,4})x(\d{1,4})$/.exec(labels[terminalLabel] ?? '') ?? [];
  return rows === undefined
    ? undefined
    : TerminalSize.create({ columns: Number(columns), rows: Number(rows) });
}

function withoutOurs(labels: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const ours = [ttyLabel, attachedLabel, sharedPidLabel, inputLabel];
  return Object.fromEntries(Object.entries(labels).filter(([key]) => !ours.includes(key)));
}
