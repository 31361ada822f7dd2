/** Formats a plan's fields for display. */
import type { PlannedField } from '#proto';
import { truncated } from '../output/table.ts';
import { fieldValues } from '#spec/plan/field-values';

/** Longer values are truncated; `--format json` shows them in full. */
const valueMax = 100;

export interface FieldLines {
  readonly name: string;
  readonly lines: readonly string[];
}

/** Values that would look alike stay whole. So do mounts, of which every part decides where data is. */
function shortened(path: string, texts: readonly string[]): readonly string[] {
  const short = texts.map((text) => truncated(text, valueMax));
  return path.endsWith('mounts') || new Set(short).size < new Set(texts).size ? texts : short;
}

/** Lists show what is added and removed. */
export function fieldLines(field: PlannedField): FieldLines {
  const { name, isList, before, after } = fieldValues(field);
  const texts = shortened(field.path, [...before, ...after]);
  if (texts.length === 0) return { name, lines: ['(changed)'] };
  if (!isList) return { name, lines: [texts.join(' -> ')] };
  return { name, lines: texts.map((one, at) => `${at < before.length ? '-' : '+'} ${one}`) };
}
