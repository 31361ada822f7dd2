/** The text of `--autoscale` and `--autoscale-schedule`, and their mappings in YAML. */
import { UsageError, durationText, humanMemory } from '#lib';
import { AutoscaleSchedule, AutoscaleSpec } from '#proto';
import type { AutoscaleTarget } from '#proto';
import { parseBytes, parseCpu } from '../../scalars/bytes.ts';
import { parseDuration } from '../../scalars/duration.ts';
import { parseInteger } from '../../scalars/integer.ts';
import { parseFields } from '../../scalars/key-value.ts';
import type { YamlValue } from '../../yaml/yaml-value.ts';
import { countMax, replicasMax } from '../settings/setting.ts';

type Parse = (name: string, text: string) => number;

/** "60%", an amount per task, or "none". */
function parseTarget(name: string, text: string, parseAmount: Parse): AutoscaleTarget | undefined {
  if (text === 'none') return undefined;
  if (!text.endsWith('%')) return { target: { kind: 'amount', amount: parseAmount(name, text) } };
  if (!/^\d{1,9}%$/.test(text))
    throw new UsageError(`${name} '${text}': use a whole percentage, e.g. 60%`);
  return { target: { kind: 'percent', percent: Number(text.slice(0, -1)) } };
}

const parsers = new Map<string, (name: string, text: string) => Partial<AutoscaleSpec>>([
  ['min', (name, text) => ({ min: parseInteger(name, text, 0, replicasMax) })],
  ['max', (name, text) => ({ max: parseInteger(name, text, 1, replicasMax) })],
  ['cpu', (name, text) => ({ cpu: parseTarget(name, text, parseCpu) })],
  ['memory', (name, text) => ({ memory: parseTarget(name, text, parseBytes) })],
  [
    'requests',
    (name, text) => ({ requests: text === 'none' ? 0 : parseInteger(name, text, 1, countMax) }),
  ],
  ['idle', (name, text) => ({ idleMs: parseDuration(name, text) })],
  ['down-window', (name, text) => ({ downWindowMs: parseDuration(name, text) })],
  ['up-window', (name, text) => ({ upWindowMs: parseDuration(name, text) })],
]);

const scheduleFields = ['start', 'end', 'min', 'timezone'];

/** "min=2,max=10,cpu=60%". The fields that `text` does not name keep their values in `present`. */
export function parseAutoscale(flag: string, text: string, present?: AutoscaleSpec): AutoscaleSpec {
  const wrong = (why: string): UsageError => new UsageError(`${flag} '${text}': ${why}`);
  let given: Partial<AutoscaleSpec> = {};
  for (const [key, value] of parseFields(flag, text)) {
    const parse = parsers.get(key);
    if (value === undefined) throw wrong('use fields such as min=2,max=10,cpu=60%');
    if (parse === undefined)
      throw wrong(`unknown field '${key}': use ${[...parsers.keys()].join(', ')}`);
    given = { ...given, ...parse(`${flag} ${key}`, value) };
  }
  if (given.idleMs === 0) throw wrong('idle must be at least 1s');
  const base = present ?? AutoscaleSpec.create({ min: 1 });
  // The idle time goes with min=0.
  const spec = { ...base, ...((given.min ?? 0) > 0 && { idleMs: 0 }), ...given };
  if (spec.max === 0) throw wrong('add the highest number of replicas, e.g. max=10');
  return spec;
}

/** "start=0 8 * * 1-5,end=0 18 * * 1-5,min=5". */
export function parseAutoscaleSchedule(flag: string, text: string): AutoscaleSchedule {
  const wrong = (why: string): UsageError => new UsageError(`${flag} '${text}': ${why}`);
  const fields = new Map<string, string>();
  let last = '';
  for (const [key, value] of parseFields(flag, text)) {
    // A comma in a cron expression, as in "0 8 * * 1,3,5".
    const isContinued = value === undefined && (last === 'start' || last === 'end');
    if (!isContinued && !scheduleFields.includes(key))
      throw wrong(`unknown field '${key}': use ${scheduleFields.join(', ')}`);
    if (!isContinued) last = key;
    fields.set(last, isContinued ? `${fields.get(last) ?? ''},${key}` : (value ?? ''));
  }
  const { start = '', end = '', min = '', timezone = '' } = Object.fromEntries(fields);
  if (start === '' || end === '' || min === '')
    throw wrong("use start, end and min, e.g. 'start=0 8 * * 1-5,end=0 18 * * 1-5,min=5'");
  const count = parseInteger(`${flag} min`, min, 1, replicasMax);
  return AutoscaleSchedule.create({ start, end, timezone, min: count });
}

function joined(value: YamlValue, names: readonly string[]): string {
  if (!value.isMapping) return value.text();
  const quoted = (text: string): string =>
    /[",]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
  return [...value.fields(names)].map(([name, one]) => quoted(`${name}=${one.text()}`)).join();
}

/** The flag's text, from that text or a mapping of its fields. */
export const shortAutoscale = (value: YamlValue): string => joined(value, [...parsers.keys()]);
export const shortAutoscaleSchedule = (value: YamlValue): string => joined(value, scheduleFields);

export const cpuText = (cpuNano: number): string => String(Number((cpuNano / 1e9).toFixed(3)));

function targetText(one: AutoscaleTarget | undefined, amountText: (n: number) => string): string {
  if (one?.target === undefined) return '';
  return one.target.kind === 'percent' ? `${one.target.percent}%` : amountText(one.target.amount);
}

const fieldsText = (fields: Readonly<Record<string, string>>): string =>
  Object.entries(fields)
    .flatMap(([name, text]) => (text === '' ? [] : `${name}=${text}`))
    .join();

/** As in the flag, without the schedules. */
export function autoscaleText(spec: AutoscaleSpec): string {
  const { min, max, requests, idleMs, downWindowMs, upWindowMs } = spec;
  return fieldsText({
    min: `${min}`,
    max: `${max}`,
    cpu: targetText(spec.cpu, cpuText),
    memory: targetText(spec.memory, humanMemory),
    requests: requests === 0 ? '' : `${requests}`,
    idle: idleMs === 0 ? '' : durationText(idleMs),
    'down-window': downWindowMs === undefined ? '' : durationText(downWindowMs),
    'up-window': upWindowMs === 0 ? '' : durationText(upWindowMs),
  });
}

export const autoscaleScheduleText = ({ start, end, min, timezone }: AutoscaleSchedule): string =>
  fieldsText({ start, end, min: `${min}`, timezone });

/** With the schedules; empty without autoscaling. */
export const wholeAutoscaleText = (spec: AutoscaleSpec | undefined): string =>
  spec ? [autoscaleText(spec), ...spec.schedules.map(autoscaleScheduleText)].join('; ') : '';

/** Why the number of replicas cannot be set, and what to do instead. */
export function autoscaledNote(name: string, { min, max }: AutoscaleSpec): string {
  return (
    `service ${name} is autoscaled from ${min} to ${max} replicas: change the range with` +
    ` 'tsctl service update --autoscale min=N,max=N ${name}', or set a fixed number with` +
    ` 'tsctl service update --no-autoscale --replicas N ${name}'`
  );
}
