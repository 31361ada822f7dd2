/** Keeps a dialog from undoing a change that somebody else has made while it was open. */
import { ClusterError } from '#lib';
import { Availability, replicasOf } from '#proto';
import type { AutoscaleSpec, NodeSpec, Service, ServiceSpec } from '#proto';
import { setReplicas } from '#spec/service/edit';
import { parseAutoscale } from '#spec/service/syntax/autoscale';
import { counted } from './format.ts';

/** What the user has entered, and the cluster's value at that time. */
export interface Entered<T> {
  readonly base: T;
  readonly value: T;
}

export const isSame = <T>(a: T, b: T): boolean => JSON.stringify(a) === JSON.stringify(b);

/** A field has the cluster's value, unless the user has entered another one since that last changed. */
export function fieldOf<T>(
  present: T,
  entered: Entered<T> | undefined,
): { readonly value: T; readonly isReset: boolean } {
  const isValid = entered !== undefined && isSame(entered.base, present);
  return { value: isValid ? entered.value : present, isReset: entered !== undefined && !isValid };
}

export const changedMeanwhile = (what: string, advice = 'Check it, and try again.'): ClusterError =>
  new ClusterError('FAILED_PRECONDITION', `Nothing was changed, because ${what}. ${advice}`);

/** For a dialog that does not follow the cluster. */
export const reopenAdvice = 'Close this dialog to see its present state.';

/** `shown`: the count on which the dialog has based what it says. */
export function scaledSpec(
  spec: ServiceSpec,
  service: Service,
  shown: number,
  count: number,
): ServiceSpec {
  const scaled = setReplicas(spec, spec.name, count);
  const present = replicasOf(service);
  if (present === shown || present === count) return scaled;
  throw changedMeanwhile(`${spec.name} has ${counted(present, 'replica')} now, not ${shown}`);
}

type Range = Readonly<Record<'min' | 'max', string>>;

const editedEnds = (shown: AutoscaleSpec, range: Range) =>
  (['min', 'max'] as const).filter((end) => range[end] !== String(shown[end]));

/** The value of `--autoscale`, with only the ends that the user has changed; empty if there is none. */
export const rangeText = (shown: AutoscaleSpec, range: Range): string =>
  editedEnds(shown, range)
    .map((end) => `${end}=${range[end]}`)
    .join();

export function rangedSpec(spec: ServiceSpec, shown: AutoscaleSpec, range: Range): ServiceSpec {
  const { name, autoscale } = spec;
  if (autoscale === undefined) throw changedMeanwhile(`${name} is no longer autoscaled`);
  if (editedEnds(shown, range).some((end) => autoscale[end] !== shown[end]))
    throw changedMeanwhile(`${name} scales between ${autoscale.min} and ${autoscale.max} now`);
  return { ...spec, autoscale: parseAutoscale('--autoscale', rangeText(shown, range), autoscale) };
}

/** Undefined if the node already is as wanted. Cordoning or uncordoning must not end a drain that the user has not seen. */
export function withAvailability(
  spec: NodeSpec,
  shown: Availability,
  availability: Availability,
  drainIgnoresBudgets: boolean,
): NodeSpec | undefined {
  if (spec.availability === availability && !drainIgnoresBudgets) return undefined;
  const { DRAIN } = Availability;
  if (spec.availability === DRAIN && shown !== DRAIN && availability !== DRAIN)
    throw changedMeanwhile('somebody has drained the node in the meantime', reopenAdvice);
  return { ...spec, availability, drainIgnoresBudgets };
}
