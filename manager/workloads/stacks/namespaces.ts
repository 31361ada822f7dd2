/** What is special about stacks that were made from Kubernetes manifests. */
import { ClusterError, hasCode } from '#lib';
import {
  MountKind,
  NetworkSpec,
  StackChange,
  StackChangeKind,
  StackSecret,
  StackSpec,
  hiddenName,
} from '#proto';
import type { Mount, Network, SecretSpec, Service, ServiceSpec, Stack } from '#proto';
import {
  appliedLabel,
  hookLabel,
  keyLabel,
  kindLabel,
  manifestLabel,
  namespaceLabel,
  namespaceNetwork,
  policies,
  policyLabel,
} from '#spec/namespace';
import { checkedNetworkSpec } from '#spec/validation';
import { isInStack, stackLabel, stackOf } from '#spec/stack-label';
import { createNetwork } from '../networks/write-network.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { stackRevisions } from './stack-revisions.ts';
import { unscoped } from '../../store/unscoped.ts';

export const isKept = ({
  spec,
}: {
  readonly spec?: Pick<SecretSpec, 'labels'> | undefined;
}): boolean => spec?.labels[policyLabel] === policies.keep;

/** Whether a job runs again although it has not changed. Of Kubernetes' jobs, only hooks do. */
export const isRepeated = ({ labels }: ServiceSpec): boolean =>
  !(kindLabel in labels) || hookLabel in labels;

/** Whether both come from the same manifest of a Job or Pod, so that only data or the image behind a tag can differ. */
export const isSameManifest = (a: ServiceSpec, b: ServiceSpec): boolean =>
  !isRepeated(b) &&
  manifestLabel in b.labels &&
  a.labels[manifestLabel] === b.labels[manifestLabel];

/** Creates the network of the stack's namespace if it is missing. One that was created by hand may have other settings. */
export function joinNamespace(
  tx: WriteTransaction,
  { name: stack, namespace, services }: StackSpec,
  newId: () => string,
): readonly StackChange[] {
  if (namespace === '' || services.length === 0) return [];
  const name = namespaceNetwork(namespace);
  const present = tx.byName('network', name)?.spec;
  if (present !== undefined) {
    const owner = stackOf(present) || namespace;
    if (present.namespace === namespace && owner === namespace) return [];
    throw new ClusterError(
      'ALREADY_EXISTS',
      `network ${name} exists, and is not that of namespace ${namespace}: remove it, or choose another --namespace`,
    );
  }
  const labels = { [stackLabel]: namespace, [namespaceLabel]: namespace };
  try {
    createNetwork(tx, newId(), checkedNetworkSpec(NetworkSpec.create({ name, namespace, labels })));
  } catch (error) {
    if (!hasCode(error, 'PERMISSION_DENIED')) throw error;
    throw new ClusterError(
      'PERMISSION_DENIED',
      `namespace ${namespace} needs the role deployer for a stack of that name: use --namespace ${stack}, or ask an admin of the cluster`,
      { details: { role: 'deployer', stack: namespace }, cause: error },
    );
  }
  return [StackChange.create({ kind: StackChangeKind.CREATED, type: 'network', name })];
}

/** ALREADY_EXISTS if another stack of the namespace has a Service of the same name: the two would share its traffic. */
export function requireOwnNames(
  tx: ReadTransaction,
  { name, namespace, services }: StackSpec,
): void {
  const network = namespace === '' ? undefined : tx.byName('network', namespaceNetwork(namespace));
  if (network === undefined) return;
  const namesOf = (spec: ServiceSpec | undefined): readonly string[] =>
    spec?.endpoint?.dnsNames.map((one) => one.name) ?? [];
  const own = new Set(services.flatMap(namesOf));
  for (const { id, spec, isRemoving } of unscoped(tx).byIndex('service', 'network', network.id)) {
    // Services of other namespaces are attached too, after their own network.
    if (isRemoving || spec?.task?.networks[0]?.network !== network.id) continue;
    const taken = namesOf(spec).find((one) => own.has(one));
    if (taken === undefined || isInStack(spec, name)) continue;
    throw new ClusterError(
      'ALREADY_EXISTS',
      `namespace ${namespace} already has a Service ${taken}, of service ${tx.get('service', id)?.spec?.name ?? hiddenName}: rename one of them, or choose another --namespace`,
    );
  }
}

const claimsOf = (spec: ServiceSpec | undefined): readonly Mount[] =>
  [...(spec?.task?.containers ?? []), ...(spec?.task?.initContainers ?? [])]
    .flatMap(({ mounts }) => mounts)
    .filter(({ kind }) => kind === MountKind.CLUSTER);

/** FAILED_PRECONDITION if a StatefulSet loses a claim template, or gets one in place of a claim. Kubernetes refuses both. */
export function requireSameClaims(tx: ReadTransaction, { services, volumes }: StackSpec): void {
  const index = '{{.Task.Index}}';
  for (const spec of services.filter(({ labels }) => labels[kindLabel] === 'StatefulSet')) {
    const present = tx.serviceByName(spec.name);
    if (present?.isRemoving !== false || present.spec?.labels[kindLabel] !== 'StatefulSet')
      continue;
    const claims = claimsOf(spec);
    for (const { source, target } of claimsOf(present.spec)) {
      const first = source.replace(index, '0');
      const isLost = source.includes(index)
        ? !volumes.some(({ name }) => name === first)
        : claims.some((one) => one.target === target && one.source.includes(index));
      if (!isLost || claims.some((one) => one.source.replace(index, '0') === first)) continue;
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `service ${spec.name} would start without the data in ${first}, because its volumeClaimTemplates have changed: change them back, or run 'tsctl service rm ${spec.name}' first, which keeps the volumes`,
      );
    }
  }
}

export const isHandMadeNamespace = ({ spec }: Network): boolean =>
  spec !== undefined &&
  spec.name === namespaceNetwork(spec.namespace) &&
  !(namespaceLabel in spec.labels);

/** Whether pruning may remove a service. With manifests, that takes one that a revision has had. */
export function prunableIn(tx: ReadTransaction, spec: StackSpec): (service: Service) => boolean {
  if (spec.namespace === '') return (service) => !isKept(service);
  const revisions = stackRevisions(tx, tx.byName('stack', spec.name)?.id ?? '');
  const deployed = new Set(
    revisions.flatMap((one) => StackSpec.decode(one.spec).services.map(({ name }) => name)),
  );
  return (service) => !isKept(service) && deployed.has(service.spec?.name ?? '');
}

/** The ids of the networks that were created for the namespaces of the stack's revisions. */
export function networksOfNamespaces(tx: ReadTransaction, { id }: Stack): readonly string[] {
  return stackRevisions(tx, id).flatMap(({ spec }) => {
    const { namespace } = StackSpec.decode(spec);
    const network = tx.byName('network', namespaceNetwork(namespace));
    return network?.spec?.labels[namespaceLabel] === namespace ? network.id : [];
  });
}

/** With their data. NOT_FOUND if there are none, and no such stack. */
export function manifestSecrets(tx: ReadTransaction, stack: string): readonly StackSecret[] {
  const secrets = [...tx.list('secret')].flatMap(({ spec, data, isReplaced }) => {
    if (isReplaced || !isInStack(spec, stack)) return [];
    const isMeant = keyLabel in spec.labels || appliedLabel in spec.labels;
    return isMeant ? StackSecret.create({ spec, data }) : [];
  });
  if (secrets.length > 0 || tx.byName('stack', stack) !== undefined) return secrets;
  throw new ClusterError('NOT_FOUND', `stack ${stack.slice(0, 63)} not found`);
}
