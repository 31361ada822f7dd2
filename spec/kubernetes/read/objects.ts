/** The objects in manifests, without what a Kubernetes cluster adds to them. */
import { UsageError } from '#lib';
import type { ComposeNode } from '../../compose/node.ts';
import { changeAll } from '../../compose/problem.ts';
import type { KubernetesObject } from '../context.ts';
import type { Report } from '../report.ts';
import { documentsOf } from './documents.ts';
import type { Manifest } from './documents.ts';
import { Field } from './field.ts';

const objectsMax = 5_000;

export interface ReadObject extends KubernetesObject {
  /** The part of `apiVersion` before the slash. */
  readonly group: string;
  /** Empty if it names none. */
  readonly namespace: string;
}

/** The first may contain a Secret's data. */
const addedAnnotation =
  /^(?:kubectl\.kubernetes\.io\/last-applied|deployment\.kubernetes\.io\/|deprecated\.daemonset\.|(?:pv|volume)\.kubernetes\.io\/|meta\.helm\.sh\/)/;

/** Whether it was saved from a cluster, with the values that the cluster has assigned. */
export const isSaved = ({ root }: KubernetesObject): boolean =>
  root.get('metadata', 'uid').isSet || root.get('metadata', 'resourceVersion').isSet;

function objectsIn(node: ComposeNode | undefined, note: Report['note']): readonly ReadObject[] {
  const head = new Field({ title: 'object', note }, node);
  if (head.isEmpty) return [];
  if (!head.get('kind').isSet && head.get('services').isSet)
    throw head.problem('this is a Compose file, not a Kubernetes manifest: deploy it as a stack');
  const kind = head.get('kind').required();
  if (kind.endsWith('List') && !head.get('metadata', 'name').isSet)
    return changeAll(head.get('items').items(), (item) => objectsIn(item.node, note)).flat();
  const name = nameOf(new Field({ title: kind, note }, node).get('metadata'));
  const title = `${kind}/${name}`;
  const root = new Field({ title, note }, node).as(kind);
  const metadata = root.get('metadata');
  const annotations = Object.entries(metadata.get('annotations').pairs());
  for (const key of ['kind', 'metadata', 'status']) root.get(key).ignore();
  return [
    {
      kind,
      name,
      title,
      root,
      group: root
        .get('apiVersion')
        .required()
        .replace(/\/?[^/]*$/, ''),
      namespace: metadata.get('namespace').text() ?? '',
      labels: metadata.get('labels').pairs(),
      annotations: Object.fromEntries(annotations.filter(([key]) => !addedAnnotation.test(key))),
    },
  ];
}

function nameOf(metadata: Field): string {
  const prefix =
    metadata
      .get('generateName')
      .text()
      ?.replace(/[-.]+$/, '') ?? '';
  const field = metadata.get('name');
  const name = field.isEmpty && prefix !== '' ? prefix : field.required();
  if (/^[!-~]{1,253}$/.test(name) && !/[/%{}]/.test(name)) return name;
  throw field.problem('use at most 253 lower-case letters, digits, - and .');
}

/** Whether Kubernetes itself has made it, for its own use or from another object of the manifests. */
function isDerived(object: ReadObject, titles: ReadonlySet<string>): boolean {
  const { kind, name, title, root, labels } = object;
  if (!isSaved(object) && !root.get('metadata', 'ownerReferences').isSet) return false;
  if (['Service/kubernetes', 'ConfigMap/kube-root-ca.crt'].includes(title)) return true;
  if (kind === 'Secret') return root.get('type').text() === 'helm.sh/release.v1';
  if (kind === 'Endpoints') return name === 'kubernetes' || titles.has(`Service/${name}`);
  if (kind === 'EndpointSlice')
    return name === 'kubernetes' || titles.has(`Service/${labels['kubernetes.io/service-name']}`);
  // TEMPLATE-SET-ORDINAL, and each part may contain dashes.
  if (kind === 'PersistentVolumeClaim' && /-\d+$/.test(name))
    return [...name.matchAll(/-/g)].some(({ index }) =>
      titles.has(`StatefulSet/${name.slice(index + 1).replace(/-\d+$/, '')}`),
    );
  if (!['Pod', 'ReplicaSet', 'Job'].includes(kind)) return false;
  return root
    .get('metadata', 'ownerReferences')
    .items()
    .map((owner) => `${owner.get('kind').text()}/${owner.get('name').text()}`)
    .some(
      (owner) =>
        titles.has(owner) || titles.has(owner.replace(/^ReplicaSet(.*)-\w+$/, 'Deployment$1')),
    );
}

/** Sorted by kind and name. */
export function readObjects(manifests: readonly Manifest[], report: Report): readonly ReadObject[] {
  const objects = changeAll(manifests, (manifest) =>
    changeAll(documentsOf(manifest, report.warn), (node) => objectsIn(node, report.note)),
  ).flat(2);
  if (objects.length > objectsMax)
    throw new UsageError(`the manifests have more than ${objectsMax} objects: split them`);
  const titles = new Set(objects.map(({ title }) => title));
  return objects
    .filter((object) => !isDerived(object, titles))
    .sort((a, b) => Number(a.title > b.title) - Number(a.title < b.title));
}
