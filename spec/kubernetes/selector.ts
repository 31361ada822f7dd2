/** Label selectors, which are resolved against the labels of pods during the conversion. */
import type { Field } from './read/field.ts';

type Labels = Readonly<Record<string, string>>;
export type Selector = (labels: Labels) => boolean;

/** A plain map of labels, as Services have. */
export function labelsSelector(field: Field): Selector {
  const wanted = Object.entries(field.pairs());
  return (labels) => wanted.every(([key, value]) => labels[key] === value);
}

function expressionOf(field: Field): Selector {
  const key = field.get('key').required();
  const values = field.get('values').texts();
  field.get('operator').required();
  const operator = field.get('operator').choice(['In', 'NotIn', 'Exists', 'DoesNotExist']);
  const isListed = operator === 'In' || operator === 'NotIn';
  const isWanted = operator === 'In' || operator === 'Exists';
  return (labels) =>
    (Object.hasOwn(labels, key) && (!isListed || values.includes(labels[key] ?? ''))) === isWanted;
}

/** `matchLabels` and `matchExpressions`. An empty one matches everything. */
export function selectorOf(field: Field): Selector {
  const parts = [
    labelsSelector(field.get('matchLabels')),
    ...field.get('matchExpressions').items().map(expressionOf),
  ];
  return (labels) => parts.every((matches) => matches(labels));
}
