/** The names and labels of a stack's parts. They must never change: volumes and passwords are found by them. */
import { hash32 } from '#lib';
import { nameLabel, namespaceLabel } from '../../namespace.ts';
import { stackLabel } from '../../stack-label.ts';
import type { Context } from '../context.ts';

export type Labels = Readonly<Record<string, string>>;

export const digestOf = (text: string): string => hash32(text).toString(16).padStart(8, '0');

/** For a name that is too long, invalid or ambiguous. `identity` tells it from others with the same beginning. */
export function shortened(name: string, lengthMax: number, identity: string): string {
  return `${name.replace(/[^\w.-]/g, '-').slice(0, lengthMax - 9)}-${digestOf(identity)}`;
}

/** Sorted as the managers store them. */
export function partLabels({ stack, namespace }: Context, name: string, labels: Labels): Labels {
  const all = { ...labels, [stackLabel]: stack, [namespaceLabel]: namespace, [nameLabel]: name };
  return Object.fromEntries(Object.entries(all).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Whether a part in the cluster was made from the object with this name. */
export const isMadeFrom = ({ namespace }: Context, name: string, labels: Labels): boolean =>
  labels[namespaceLabel] === namespace && labels[nameLabel] === name;

/** What a user may have called an object that was created by hand, in the order of preference. */
export const handMadeNames = ({ namespace }: Context, name: string): readonly string[] => [
  `${namespace}_${name}`,
  name,
];
