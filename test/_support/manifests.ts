/** Kubernetes objects for tests, and their conversion. */
import { stringify } from 'yaml';
import { UsageError } from '#lib';
import type { ServiceSpec } from '#proto';
import { convertManifests } from '#spec/kubernetes/index';
import type { ConvertedManifests, ManifestOptions } from '#spec/kubernetes/index';

const versions: Readonly<Record<string, string>> = {
  Deployment: 'apps/v1',
  StatefulSet: 'apps/v1',
  ReplicaSet: 'apps/v1',
  Job: 'batch/v1',
  Ingress: 'networking.k8s.io/v1',
  NetworkPolicy: 'networking.k8s.io/v1',
  Role: 'rbac.authorization.k8s.io/v1',
  RoleBinding: 'rbac.authorization.k8s.io/v1',
};

export const object = (kind: string, name: string, rest: object = {}, metadata: object = {}) => ({
  apiVersion: versions[kind] ?? 'v1',
  kind,
  metadata: { name, ...metadata },
  ...rest,
});

/** Its pods have the label `app: NAME`, and the port 8080 with the name `http`. */
export function workload(
  name: string,
  { kind = 'Deployment', spec = {}, pod = {}, metadata = {} } = {},
) {
  const containers = [{ name, image: 'app:1', ports: [{ name: 'http', containerPort: 8080 }] }];
  const template = { metadata: { labels: { app: name } }, spec: { containers, ...pod } };
  const selector = { matchLabels: { app: name } };
  return object(kind, name, { spec: { selector, template, ...spec } }, metadata);
}

/** By default it leads port 80 to the workload of the same name. */
export const service = (name: string, spec: object = {}, metadata: object = {}) =>
  object(
    'Service',
    name,
    { spec: { selector: { app: name }, ports: [{ port: 80, targetPort: 'http' }], ...spec } },
    metadata,
  );

export const yamlOf = (objects: readonly object[]): string =>
  objects.map((one) => stringify(one, { aliasDuplicateObjects: false })).join('---\n');

export const convert = (
  given: string | readonly object[],
  options: Partial<ManifestOptions> = {},
): ConvertedManifests =>
  convertManifests([{ file: 'a.yaml', text: typeof given === 'string' ? given : yamlOf(given) }], {
    stack: 'shop',
    ...options,
  });

/** Empty if they are accepted. */
export function refusal(...args: Parameters<typeof convert>): string {
  try {
    convert(...args);
    return '';
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
}

export const serviceOf = ({ spec }: ConvertedManifests, name: string): ServiceSpec | undefined =>
  spec.services.find((one) => one.name === `shop_${name}`);
