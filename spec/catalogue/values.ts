/** The types of settings, each with its range: how a value is parsed from text, validated and printed. */
import { UsageError, humanMemory } from '#lib';
import { limits, portMax } from '../limits.ts';
import { parseBytes, parseCpu } from '../scalars/bytes.ts';
import { parseChoice } from '../scalars/choice.ts';
import { parseDuration } from '../scalars/duration.ts';
import { parseInteger } from '../scalars/integer.ts';
import { countMax } from '../service/settings/setting.ts';
import { shortDuration } from '../units.ts';
import { invalid, requireDuration, requireEnum, requireRange } from '../validation/invalid.ts';

export interface Value<V> {
  /** Compose and Docker write the values of every kind but `other` alike, so they are converted without code of their own. */
  readonly kind: 'boolean' | 'text' | 'integer' | 'ratio' | 'duration' | 'choice' | 'other';
  /** In the help of its flag. */
  readonly placeholder: string;
  /** Undefined unsets the field. Usage errors start with `name`. */
  readonly parse: (name: string, text: string) => V | undefined;
  /** INVALID_SPEC for a value outside of its range. */
  readonly check?: (field: string, name: string, value: V) => void;
  /** Default: `String`. */
  readonly print?: (value: V) => string;
}

export const onOff: Value<boolean> = {
  kind: 'boolean',
  placeholder: '',
  parse: (_, text) => text === 'true',
  print: () => 'yes',
};

export const text = (placeholder: string): Value<string> => ({
  kind: 'text',
  placeholder,
  parse: (_, given) => given,
});

export const integer = (min: number, max: number): Value<number> => ({
  kind: 'integer',
  placeholder: 'n',
  parse: (name, given) => parseInteger(name, given, min, max),
  check: (field, name, value) => requireRange(field, name, value, min, max),
});

/** Its flag takes any count up to `parsedMax`, so that one above `max` exits with 1, which scripts may rely on. */
export const countUpTo = (max: number, parsedMax: number = countMax): Value<number> => ({
  ...integer(0, max),
  parse: integer(0, parsedMax).parse,
});

export const taskCount = integer(0, limits.replicasMax);
export const port = integer(1, portMax);

export const duration = (maxMs: number = limits.durationMsMax): Value<number> => ({
  kind: 'duration',
  placeholder: 'duration',
  parse: (name, given) => parseDuration(name, given),
  check: (field, name, ms) => requireDuration(field, name, ms, 0, maxMs),
  print: shortDuration,
});

/** 0 resets it to its default. */
export const orDefault = (value: Value<number>): Value<number> => ({
  ...value,
  parse: (name, given) => value.parse(name, given) || undefined,
});

export const ratio: Value<number> = {
  kind: 'ratio',
  placeholder: 'ratio',
  parse(name, given) {
    if (/^(?:\d+(?:\.\d+)?|\.\d+)$/.test(given) && Number(given) <= 1) return Number(given);
    throw new UsageError(`${name} '${given}': use a number from 0 to 1`);
  },
  check(field, name, value) {
    if (!(value >= 0 && value <= 1))
      throw invalid(field, `${name} ${value} is out of range: use 0 to 1`);
  },
};

/** `names`: those of the enum. People write ON_FAILURE as on-failure. */
export function choice<V extends number>(
  placeholder: string,
  names: Readonly<Record<number, string>>,
): Value<V> {
  const print = (value: number): string =>
    (names[value] ?? `${value}`).toLowerCase().replaceAll('_', '-');
  const byWord = Object.fromEntries(Object.keys(names).map((key) => [print(+key), +key as V]));
  return {
    kind: 'choice',
    placeholder,
    parse: (name, given) => parseChoice(name, given, byWord),
    check: (field, name, value) => requireEnum(field, name, value, names),
    print,
  };
}

/** 0 = none. */
export const cpus: Value<number> = {
  kind: 'other',
  placeholder: 'cpus',
  parse: parseCpu,
  check(field, name, nano) {
    if (nano !== 0 && (nano < limits.cpuNanoMin || nano > limits.cpuNanoMax))
      throw invalid(field, `${name} ${nano / 1e9} is out of range: use 0.001 to 4096`);
  },
  print: (nano) => String(nano / 1e9),
};

/** 0 = none. */
export const memory: Value<number> = {
  kind: 'other',
  placeholder: 'bytes',
  parse: parseBytes,
  check(field, name, bytes) {
    if (bytes === 0 || bytes >= limits.memoryBytesMin) return;
    const size = bytes > 0 && bytes % 1024 === 0 ? humanMemory(bytes) : `${bytes} bytes`;
    throw invalid(field, `${name} ${size} is too small: use at least 4MiB`);
  },
  print: humanMemory,
};
