/** Kubernetes' namespaces, and the labels that say which Kubernetes object a part of a stack was made from. */

/** The network that the stacks of a namespace share. It belongs to the stack with the namespace's name. */
export const namespaceNetwork = (namespace: string): string => `${namespace}_namespace`;

export { kindLabel, nameLabel, namespaceLabel } from '#proto';

/** On Jobs and Pods: a digest of the manifest's `spec`, which the data of its Secrets and ConfigMaps does not change. */
export const manifestLabel = 'tessera.io/manifest-digest';
/** On secrets and configs, each of which holds one key of a Secret or ConfigMap. */
export const keyLabel = 'io.kubernetes.key';
/** On secrets. */
export const typeLabel = 'io.kubernetes.type';

/** On the secret that holds the objects which `tsctl apply -f` has put into a stack. */
export const appliedLabel = 'tessera.io/applied-manifests';

/** On jobs that are hooks of a chart: their events. */
export const hookLabel = 'helm.sh/hook';

/**
 * `keep`: neither pruning nor the removal of its stack removes the object. `keep-with-volumes`: the same for a secret, for
 * as long as its stack has volumes, whose data may need it.
 */
export const policyLabel = 'helm.sh/resource-policy';
export const policies = { keep: 'keep', withVolumes: 'keep-with-volumes' } as const;
