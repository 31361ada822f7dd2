/** What a pod can learn about itself: `fieldRef` and `resourceFieldRef`, in variables and in files. */
import { quantityOf } from '../quantity.ts';
import type { Field } from '../read/field.ts';
import type { Labels } from '../storage/part-names.ts';
import { amountsOf } from './resources.ts';
import { indexTemplate, podNameOf } from './scope.ts';
import type { PodScope } from './scope.ts';

/** A template is filled in by the node. */
export interface Fact {
  readonly kind: 'text' | 'template';
  readonly text: string;
}

const plain = (text: string): Fact => ({ kind: 'text', text });
const template = (text: string): Fact => ({ kind: 'template', text });

const indexKeys = ['apps.kubernetes.io/pod-index', 'batch.kubernetes.io/job-completion-index'];

function pairOf(scope: PodScope, pairs: Labels, key: string): Fact {
  if (scope.isIndexed && indexKeys.includes(key)) return template(indexTemplate);
  if (scope.isIndexed && key === 'statefulset.kubernetes.io/pod-name')
    return template(podNameOf(scope));
  return plain(Object.hasOwn(pairs, key) ? (pairs[key] ?? '') : '');
}

const linesOf = (pairs: Labels): string =>
  Object.keys(pairs)
    .toSorted()
    .map((key) => `${key}=${JSON.stringify(pairs[key])}`)
    .join('\n');

function fieldOf(scope: PodScope, field: Field, isFile: boolean): Fact {
  const path = field.required();
  const [, map, key] = /^metadata\.(labels|annotations)(?:\['(.*)'\])?$/.exec(path) ?? [];
  const pairs = map === 'labels' ? scope.labels : scope.annotations;
  if (key !== undefined) return pairOf(scope, pairs, key);
  if (map !== undefined && isFile) return plain(linesOf(pairs));
  const { context, pod } = scope;
  const isOnHost = pod.get('hostNetwork').boolean() === true;
  switch (isFile && !path.startsWith('metadata.') ? '' : path) {
    case 'metadata.name':
      return template(podNameOf(scope));
    case 'metadata.namespace':
      return plain(context.namespace);
    case 'metadata.uid':
      return template('{{.Task.ID}}');
    case 'spec.nodeName':
      return template('{{.Node.Hostname}}');
    case 'spec.serviceAccountName':
      return plain(pod.get('serviceAccountName').text() || 'default');
    case 'status.podIP':
    case 'status.podIPs':
      return template(isOnHost ? '{{.Node.Address}}' : '{{.Task.Address}}');
    case 'status.hostIP':
    case 'status.hostIPs':
      return template('{{.Node.Address}}');
    default:
      throw field.problem(
        'is not a field that Kubernetes offers here: use one such as metadata.name',
      );
  }
}

function resourceOf({ pod }: PodScope, reference: Field, own: Field | undefined): Fact | undefined {
  const named = reference.get('containerName');
  const container = named.isEmpty
    ? own
    : ['containers', 'initContainers']
        .flatMap((key) => pod.get(key).items())
        .find((one) => one.get('name').text() === named.text());
  if (container === undefined) throw named.problem('expected the name of a container of the pod');
  const field = reference.get('resource');
  const [, part, name] =
    /^(limit|request)s\.(cpu|memory|ephemeral-storage)$/.exec(field.required()) ?? [];
  if (name === undefined) throw field.problem('use limits or requests of cpu or memory');
  const parts = name === 'cpu' ? 1_000 : 1;
  const divisor = quantityOf(reference.get('divisor'), parts) || parts;
  const amount = amountsOf(container, name)[part === 'limit' ? 'limit' : 'request'];
  if (amount > 0 || part === 'request') return plain(String(Math.ceil(amount / divisor)));
  field.note(
    "is left out, because the container has no such limit; Kubernetes would give the node's size",
  );
  return undefined;
}

/** `source` has a `fieldRef` or a `resourceFieldRef`. `container`: the one with the variable; undefined for a file. */
export function factOf(scope: PodScope, source: Field, container?: Field): Fact | undefined {
  const resource = source.get('resourceFieldRef');
  if (resource.isSet) return resourceOf(scope, resource, container);
  source.get('fieldRef', 'apiVersion').ignore();
  return fieldOf(scope, source.get('fieldRef', 'fieldPath'), container === undefined);
}
