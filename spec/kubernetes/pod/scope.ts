/** What the steps of converting one pod share. */
import type { Context, KubernetesObject } from '../context.ts';
import type { Field } from '../read/field.ts';
import type { Claim, Claims } from '../storage/claims.ts';
import type { DataObjects } from '../storage/data.ts';
import type { Labels } from '../storage/part-names.ts';

export interface PodScope {
  readonly context: Context;
  readonly object: KubernetesObject;
  readonly data: DataObjects;
  readonly claims: Claims;
  /** The pod's `spec`. */
  readonly pod: Field;
  readonly labels: Labels;
  readonly annotations: Labels;
  /** Whether the pods are numbered from 0, as those of a StatefulSet. */
  readonly isIndexed: boolean;
  /** A StatefulSet's `serviceName`, or the pod's `subdomain`. */
  readonly subdomain: string;
  /** Of a StatefulSet, by the name of their template. */
  readonly ownClaims: ReadonlyMap<string, Claim>;
  /** The labels of the pods of all workloads in the manifests. */
  readonly allLabels: readonly Labels[];
}

export const indexTemplate = '{{.Task.Index}}';

/** A text for a field that the node expands as a template. */
export const asTemplate = (text: string): string => text.replaceAll('{{', '{{"{{"}}');

/** A template for the name of the pod, which is also a valid host name. */
export function podNameOf({ object: { kind, name }, isIndexed }: PodScope): string {
  if (kind === 'Pod') return asTemplate(name);
  if (isIndexed) return `${asTemplate(name)}-${indexTemplate}`;
  return `${asTemplate(name.replaceAll('.', '-').slice(0, 52))}-{{printf "%.10s" .Task.ID}}`;
}

export function millisecondsOf(seconds: Field, min = 0): number | undefined {
  const value = seconds.integer(min);
  return value === undefined ? undefined : value * 1_000;
}
