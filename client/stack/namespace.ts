/** Reads what Kubernetes manifests may refer to in the cluster. */
import { ClusterError, mapBounded } from '#lib';
import { ControlService, StackSecret } from '#proto';
import type { SecretSpec } from '#proto';
import type { ReleaseState } from '#spec/chart/kubernetes-release';
import { appliedLabel, namespaceLabel, namespaceNetwork } from '#spec/namespace';
import { isInStack, stackLabel } from '#spec/stack-label';
import type { Connection } from '../connection.ts';
import { listFiles, listNetworks, listServices, listVolumes } from '../lists.ts';
import { unlessMissing } from './deployed-stack.ts';

/** Older managers would store network policies without enforcing them. */
const namespacesVersion = 6;
const callsMax = 8;

export interface StackPlace {
  readonly stack: string;
  readonly namespace: string;
  /** Whether the stack exists. */
  readonly isDeployed: boolean;
}

/** Only a stack that does not exist may be missing: a chart would answer any other gap with new passwords. */
async function readSecrets(
  connection: Connection,
  { stack: name, isDeployed }: StackPlace,
): Promise<readonly StackSecret[]> {
  const call = connection.call(ControlService.readStackSecrets, { name });
  return (await (isDeployed ? call : unlessMissing(call)))?.secrets ?? [];
}

/** FAILED_PRECONDITION if the managers know nothing of namespaces. */
export async function readNamespace(
  connection: Connection,
  place: StackPlace,
): Promise<ReleaseState> {
  const { cluster } = await connection.call(ControlService.getCluster, {});
  const version = cluster?.storeVersion ?? 0;
  if (version < namespacesVersion)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `Kubernetes manifests need cluster version ${namespacesVersion}, and the cluster has version ${version}: update tesserad on the managers`,
    );
  const { stack, namespace } = place;
  /** Any deployer chooses the names in their stack, but the managers check the label of a namespace. */
  const isOffered = ({ labels }: Pick<SecretSpec, 'labels'>): boolean =>
    !(appliedLabel in labels) &&
    (isInStack({ labels }, stack) ||
      (labels[namespaceLabel] ?? labels[stackLabel] ?? namespace) === namespace);
  const [own, secrets, configs, volumes, { services }, networks] = await Promise.all([
    readSecrets(connection, place),
    listFiles(connection, 'secret'),
    listFiles(connection, 'config'),
    listVolumes(connection),
    listServices(connection),
    listNetworks(connection),
  ]);
  const read: StackSecret[] = [];
  const ownConfigs = configs.filter(({ spec }) => isInStack(spec, stack));
  await mapBounded(ownConfigs, callsMax, async ({ id }) => {
    const { config } = await connection.call(ControlService.getConfig, { ref: id });
    read.push(StackSecret.create({ spec: config?.spec, data: config?.data ?? new Uint8Array(0) }));
  });
  return {
    secrets: own,
    configs: read,
    existing: {
      services: services.filter((one) => !one.isRemoving && isInStack(one.spec, stack)),
      namespaces: networks.flatMap(({ spec }) =>
        spec?.name === namespaceNetwork(spec?.namespace ?? '') ? spec.namespace : [],
      ),
      secrets: secrets.flatMap(({ spec }) => spec ?? []).filter(isOffered),
      configs: configs.flatMap(({ spec }) => spec ?? []).filter(isOffered),
      volumes: volumes
        .flatMap(({ spec, isRemoving }) => (isRemoving ? [] : (spec ?? [])))
        .filter(isOffered),
    },
  };
}
