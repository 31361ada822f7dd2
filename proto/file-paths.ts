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

/** The secrets of a container, then its configs; without those that are variables. */
export function filesOf({ secrets, configs }: ContainerSpec): readonly ContainerFile[] {
  const read =
    (kind: ContainerFile['kind']) =>
    (reference: FileReference): ContainerFile => {
      const target = reference.target || reference.name || reference.source;
      return { kind, reference, path: target.startsWith('/') ? target : folders[kind] + target };
    };
  const all = [...secrets.map(read('secret')), ...configs.map(read('config'))];
  return all.filter(({ reference }) => reference.env === '');
}

/** A secret or config, whether it is a file or a variable. */
export type UsedPayload = Omit<ContainerFile, 'path'>;

/** The secrets and configs that are environment variables of a container. */
export const payloadVariablesOf = ({ secrets, configs }: ContainerSpec): readonly UsedPayload[] =>
  [
    ...secrets.map((reference) => ({ kind: 'secret' as const, reference })),
    ...configs.map((reference) => ({ kind: 'config' as const, reference })),
  ].filter(({ reference }) => reference.env !== '');

/** Whether the file is the content of a mount: it is copied into a volume, and not mounted itself. */
export const isContent = ({ mounts }: ContainerSpec, { kind, reference }: ContainerFile): boolean =>
  kind === 'secret' && mounts.some(({ content }) => content !== '' && content === reference.target);

/** Whether the task has mounts that need cluster version 3. */
export const hasContentMounts = (spec: TaskSpec | undefined): boolean =>
  [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].some(({ mounts }) =>
    mounts.some(({ content, file }) => content !== '' || file !== ''),
  );
