/** Kubernetes' quantities, such as `250m`, `1.5Gi` and `1e6`. */
import type { Field } from './read/field.ts';

const pattern =
  /^\+?(\d{1,30}(?:\.\d{0,30})?|\.\d{1,30})(?:([KMGTPE])i|[eE]([-+]?\d{1,2})|([numkMGTPE]))?$/;
const decimalPrefixes = 'num kMGTPE';
const binaryPrefixes = ' KMGTPE';

/** In `parts` of its unit, rounded up as in Kubernetes: `parts` is 1000 for millicores. */
export function quantityOf(field: Field, parts = 1): number | undefined {
  const text = field.text();
  if (text === undefined) return undefined;
  const [, digits, binary = ' ', exponent, decimal = ' '] = pattern.exec(text.trim()) ?? [];
  if (digits === undefined) throw field.problem('expected a quantity such as 2, 500m or 1.5Gi');
  const power = exponent ?? (decimalPrefixes.indexOf(decimal) - 3) * 3;
  const value = Number(`${digits}e${power}`) * 1024 ** binaryPrefixes.indexOf(binary) * parts;
  // Without the rounding, 0.07 CPUs would be 71 millicores.
  const amount = Number.isInteger(value) ? value : Math.ceil(Number(value.toPrecision(15)));
  if (amount > Number.MAX_SAFE_INTEGER) throw field.problem('is too large');
  return amount;
}
