/**
 * A change must not take the port, address or subnet of a hidden object, nor remove what that uses. The checks for such
 * conflicts therefore find a stand-in: it has only the fields that they read, and no name or id to put into an error.
 */
import {
  ContainerSpec,
  Network,
  NetworkSpec,
  Secret,
  SecretSpec,
  Service,
  ServiceSpec,
  Task,
  TaskSpec,
  TaskStatus,
  Volume,
  VolumeBackupPolicy,
  VolumeSpec,
  hiddenName,
} from '#proto';
import type { TableName, TableTypes } from '../../store/types.ts';

const id = hiddenName;
const name = hiddenName;

const containerOf = ({ mounts, secrets, configs }: ContainerSpec): ContainerSpec =>
  ContainerSpec.create({ name, mounts, secrets, configs });

const taskSpecOf = (spec: TaskSpec | undefined): TaskSpec | undefined =>
  spec &&
  TaskSpec.create({
    containers: spec.containers.map(containerOf),
    initContainers: spec.initContainers.map(containerOf),
    networks: spec.networks,
    placement: spec.placement,
  });

const specOf = (spec: ServiceSpec | undefined): ServiceSpec | undefined =>
  spec &&
  ServiceSpec.create({
    name,
    task: taskSpecOf(spec.task),
    mode: spec.mode,
    endpoint: spec.endpoint,
  });

let zeros = new Uint8Array(0);

/** Its size counts towards the cluster's limit. */
function fileOf({ data }: Secret): Secret {
  if (zeros.length < data.length) zeros = new Uint8Array(data.length);
  return Secret.create({
    id,
    spec: SecretSpec.create({ name }),
    data: zeros.subarray(0, data.length),
  });
}

export const standIns: { readonly [T in TableName]?: (object: TableTypes[T]) => TableTypes[T] } = {
  service: ({ spec, previousSpec, endpoint }) =>
    Service.create({ id, spec: specOf(spec), previousSpec: specOf(previousSpec), endpoint }),
  task: ({ slot, nodeId, spec, desiredState, status, volumes }) =>
    Task.create({
      id,
      serviceId: id,
      serviceName: name,
      slot,
      nodeId,
      spec: taskSpecOf(spec),
      desiredState,
      status: status && TaskStatus.create({ state: status.state }),
      volumes,
    }),
  network: ({ spec, allocation }) =>
    Network.create({
      id,
      spec: NetworkSpec.create({ name, subnets: spec?.subnets ?? [] }),
      allocation,
    }),
  secret: fileOf,
  config: fileOf,
  volume: ({ spec }) =>
    Volume.create({
      id,
      spec: VolumeSpec.create({
        name,
        backup:
          spec?.backup &&
          VolumeBackupPolicy.create({
            secret: spec.backup.secret,
            passwordSecret: spec.backup.passwordSecret,
          }),
      }),
    }),
};

/** The indexes that conflict checks use. Others find objects in order to change them, and get no stand-ins. */
export const conflictIndexes: ReadonlySet<string> = new Set([
  'network',
  'address',
  'publishedPort',
  'file',
  'node',
]);
