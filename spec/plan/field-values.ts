/** The values of a changed field as people read them, for any front end. */
import { humanMemory } from '#lib';
import type { PlannedField } from '#proto';
import { shortDuration } from '../units.ts';

const digestPattern = /(@sha256:[0-9a-f]{12})[0-9a-f]{52}/g;

const parsed = (json: string): unknown => (json === '' ? undefined : JSON.parse(json));

/** The API puts units in field names; for display they move to the value. */
function scalarText(path: string, value: unknown): string {
  if (typeof value === 'number') {
    if (value > 0 && (path === 'mode' || path === 'tmpfsMode')) return `0${value.toString(8)}`;
    if (path.endsWith('Ms')) return shortDuration(value);
    if (path === 'autoscale.memory.amount') return humanMemory(value);
    if (path === 'autoscale.cpu.amount') return scalarText('cpuNano', value);
    if (path.endsWith('Bytes')) return humanMemory(value);
    if (path.endsWith('Nano')) return String(Number((value / 1e9).toFixed(3)));
    return String(value);
  }
  if (typeof value !== 'string') return JSON.stringify(value);
  const isWord = /^[A-Z]+(?:_[A-Z]+)*$/.test(value) && /\.(?:order|failureAction|mode)$/.test(path);
  const text = isWord ? value.toLowerCase().replaceAll('_', '-') : value;
  return text.replaceAll(digestPattern, '$1');
}

/** As in `web:2`, or `target=/data,type=VOLUME` for an element of a list. */
function valueText(path: string, value: unknown): string {
  if (value === undefined) return '(none)';
  if (typeof value !== 'object' || value === null) return scalarText(path, value);
  if (Array.isArray(value)) return value.map((one) => valueText(path, one)).join(' ') || '(none)';
  return Object.entries(value)
    .map(([name, one]) => `${name}=${valueText(name, one)}`)
    .join(',');
}

const nameOf = (path: string): string =>
  path
    .replace(/^(?:replicated|replicatedJob)\./, '')
    .replace(/(?:Ms|Bytes|Nano)$/, '')
    .replace(/^registryAuth$/, 'registry credentials');

export interface FieldValues {
  readonly name: string;
  /** `before` has the elements that are removed, and `after` those that are added. Otherwise each has one text. */
  readonly isList: boolean;
  /** Both are empty if the values are hidden. */
  readonly before: readonly string[];
  readonly after: readonly string[];
}

export function fieldValues({ path, before, after }: PlannedField): FieldValues {
  const name = nameOf(path);
  if (before === after) return { name, isList: false, before: [], after: [] };
  const [old, next] = [parsed(before), parsed(after)];
  if ((Array.isArray(old) || old === undefined) && Array.isArray(next) !== (next === undefined)) {
    const [gone, added] = [without(path, old, next), without(path, next, old)];
    const isOrder = gone.length + added.length === 0;
    if (!isOrder && !['command', 'args'].includes(path))
      return { name, isList: true, before: gone, after: added };
  }
  return { name, isList: false, before: [valueText(path, old)], after: [valueText(path, next)] };
}

function without(path: string, list: unknown, others: unknown): readonly string[] {
  const texts = (value: unknown): readonly string[] =>
    ((value ?? []) as readonly unknown[]).map((one) => valueText(path, one));
  const known = new Set(texts(others));
  return texts(list).filter((text) => !known.has(text));
}
