/** Helm's annotations: hooks, tests, and objects that outlive their release. */
import type { ServiceSpec } from '#proto';
import { placeText } from '../compose/problem.ts';
import type { KubernetesObject } from './context.ts';

/** A Job or Pod with `helm.sh/hook`, other than a test. */
export interface Hook {
  /** A job. It is not among the stack's services. */
  readonly service: ServiceSpec;
  /** As in `pre-install`. */
  readonly events: readonly string[];
  readonly weight: number;
  /** As in `hook-succeeded`. */
  readonly deletePolicies: readonly string[];
  /** `FILE:LINE:COLUMN`. */
  readonly where: string;
}

const wordsOf = (text = ''): readonly string[] =>
  text
    .toLowerCase()
    .split(/[\s,]+/)
    .filter(Boolean);

export const eventsOf = ({ annotations }: KubernetesObject): readonly string[] =>
  wordsOf(annotations['helm.sh/hook']).map((event) => (event === 'test-success' ? 'test' : event));

export const isHook = (object: KubernetesObject): boolean => eventsOf(object).length > 0;

const hasOnly = (object: KubernetesObject, pattern: RegExp): boolean =>
  isHook(object) && eventsOf(object).every((event) => pattern.test(event));

export const isTest = (object: KubernetesObject): boolean => hasOnly(object, /^test/);

export const isInstalledOnce = (object: KubernetesObject): boolean => hasOnly(object, /-install$/);

export const isKept = ({ annotations }: KubernetesObject): boolean =>
  wordsOf(annotations['helm.sh/resource-policy']).includes('keep');

export function checkHook(object: KubernetesObject, service: ServiceSpec): void {
  const field = object.root.get('metadata', 'annotations', 'helm.sh/hook');
  const known = /^(?:test|(?:pre|post)-(?:install|upgrade|rollback|delete))$/;
  const unknown = eventsOf(object).find((event) => !known.test(event));
  if (unknown !== undefined) throw field.problem(`'${unknown}' is not a hook of Helm 3: remove it`);
  if (service.mode?.kind !== 'replicatedJob' || object.kind === 'CronJob')
    throw field.problem('a hook must end: use a Job, or a Pod with restartPolicy: Never');
}

export function hookOf(object: KubernetesObject, service: ServiceSpec): Hook {
  const { annotations, root } = object;
  return {
    service,
    events: eventsOf(object).filter((event) => event !== 'test'),
    weight: Number.parseInt(annotations['helm.sh/hook-weight'] ?? '', 10) || 0,
    deletePolicies: wordsOf(annotations['helm.sh/hook-delete-policy']),
    where: placeText(root.at),
  };
}
