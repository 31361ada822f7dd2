/** A service in readable form: names instead of ids, and its first container's fields next to the service's own. */
import { ContainerSpec, ServiceSpec, TaskSpec, toJson } from '#proto';
import type { FileReference, ImageDigest, Service } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import type { Json } from './field-changes.ts';

type Fields = Readonly<Record<string, Json>>;

function withDigest(image: string, digests: readonly ImageDigest[]): string {
  const digest = digests.find((known) => known.image === image)?.digest ?? '';
  return digest === '' ? image : `${image}@${digest}`;
}

const byName = (files: readonly FileReference[]): readonly FileReference[] =>
  files.map((one) => (one.name === '' ? one : { ...one, source: one.name, name: '' }));

/** Without registry credentials. */
function containerFields(container: ContainerSpec, { imageDigests }: Service): Fields {
  return toJson(ContainerSpec, {
    ...container,
    name: '',
    image: withDigest(container.image, imageDigests),
    secrets: byName(container.secrets),
    configs: byName(container.configs),
    registryAuth: undefined,
  }) as Fields;
}

function named(containers: readonly ContainerSpec[], service: Service): Fields | undefined {
  if (containers.length === 0) return undefined;
  return Object.fromEntries(containers.map((one) => [one.name, containerFields(one, service)]));
}

/** The fields of its spec by name; `tx` resolves the objects that it refers to. */
export function readableService(tx: ReadTransaction, service: Service): Fields {
  const spec = service.spec ?? ServiceSpec.create();
  const task = spec.task ?? TaskSpec.create();
  const [first = ContainerSpec.create(), ...others] = task.containers;
  const serviceName = (id: string): string => tx.get('service', id)?.spec?.name ?? id;
  const networkName = (id: string): string => tx.get('network', id)?.spec?.name ?? id;
  const ofService = toJson(ServiceSpec, {
    ...spec,
    name: '',
    task: undefined,
    allowFrom: spec.allowFrom.map(serviceName),
    dependsOn: spec.dependsOn.map((one) => ({ ...one, service: serviceName(one.service) })),
  }) as Fields;
  const ofTask = toJson(TaskSpec, {
    ...task,
    containers: [],
    initContainers: [],
    networks: task.networks.map((one) => ({ ...one, network: networkName(one.network) })),
  }) as Fields;
  const containers = named(others, service);
  const initContainers = named(task.initContainers, service);
  return {
    ...containerFields(first, service),
    ...ofTask,
    ...ofService,
    ...(containers && { containers }),
    ...(initContainers && { initContainers }),
  };
}

/** Whether both have the same registry credentials. */
export function areSameCredentials(a: Service | undefined, b: Service | undefined): boolean {
  const credentials = (service: Service | undefined): string => {
    const { containers = [], initContainers = [] } = service?.spec?.task ?? {};
    return JSON.stringify([...initContainers, ...containers].map((one) => one.registryAuth ?? ''));
  };
  return credentials(a) === credentials(b);
}
