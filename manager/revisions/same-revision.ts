/** Which changes create a new service revision: all except those that a user would not roll back. */
import { ReplicatedMode, ServiceSpec } from '#proto';
import type { ContainerSpec, FileReference, Service } from '#proto';
import { areSameDigests } from '../images/index.ts';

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

/** The spec without the number of replicas, credentials, revisions of files, and forced updates. */
function bareSpec(spec: ServiceSpec): ServiceSpec {
  const { task, mode } = spec;
  return {
    ...spec,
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

export function isSameRevision(a: Revised, b: Revised): boolean {
  const bytes = ({ spec }: Revised): Uint8Array =>
    ServiceSpec.encode(bareSpec(spec ?? ServiceSpec.create()));
  return areSameDigests(a.imageDigests, b.imageDigests) && Buffer.compare(bytes(a), bytes(b)) === 0;
}
