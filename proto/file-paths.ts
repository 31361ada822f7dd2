/** Where secrets and configs are in a container. Managers check the paths, agents use them. */
import type { ContainerSpec, FileReference, TaskSpec } from './gen/tessera.ts';

/** A secret or config of a container. */
export interface ContainerFile {
  readonly kind: 'secret' | 'config';
  readonly reference: FileReference;
  /** Absolute, in the container. */
  readonly path: string;
}

const folders = { secret: '/run/secrets/', config: '/' } as const;

/** The secrets of a container, then its configs. */
export function filesOf({ secrets, configs }: ContainerSpec): readonly ContainerFile[] {
  const read =
    (kind: ContainerFile['kind']) =>
    (reference: FileReference): ContainerFile => {
      const target = reference.target || reference.name || reference.source;
      return { kind, reference, path: target.startsWith('/') ? target : folders[kind] + target };
    };
  return [...secrets.map(read('secret')), ...configs.map(read('config'))];
}

/** Whether the file is the content of a mount: it is copied into a volume, and not mounted itself. */
export const isContent = ({ mounts }: ContainerSpec, { kind, reference }: ContainerFile): boolean =>
  kind === 'secret' && mounts.some(({ content }) => content !== '' && content === reference.target);

/** Whether the task has mounts that need cluster version 3. */
export const hasContentMounts = (spec: TaskSpec | undefined): boolean =>
  [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].some(({ mounts }) =>
    mounts.some(({ content, file }) => content !== '' || file !== ''),
  );
