/** Label selectors. */
import { Expression, SelectorOperator, matchesLabels } from '#proto';
import type { Field } from './read/field.ts';

const operators = {
  In: SelectorOperator.IN,
  NotIn: SelectorOperator.NOT_IN,
  Exists: SelectorOperator.EXISTS,
  DoesNotExist: SelectorOperator.DOES_NOT_EXIST,
};

function expressionOf(field: Field): Expression {
  const key = field.get('key').required();
  const values = field.get('values').texts();
  field.get('operator').required();
  const operator = field.get('operator').choice(['In', 'NotIn', 'Exists', 'DoesNotExist']) ?? 'In';
  return Expression.create({ key, operator: operators[operator], values });
}

export const equalsAll = (labels: Readonly<Record<string, string>>): readonly Expression[] =>
  Object.keys(labels)
    .toSorted()
    .map((key) => Expression.create({ key, values: [labels[key] ?? ''] }));

/** `matchLabels` and `matchExpressions`. */
export const expressionsOf = (field: Field): readonly Expression[] => [
  ...equalsAll(field.get('matchLabels').pairs()),
  ...field.get('matchExpressions').items().map(expressionOf),
];

/** An empty one matches everything. */
export function selectorOf(field: Field): (labels: Readonly<Record<string, string>>) => boolean {
  const expressions = expressionsOf(field);
  return (labels) => matchesLabels(labels, expressions);
}
