/** The filters of lists. A filter that is not given matches everything, and one with several values matches if any does. */
import { RE2JS } from 're2js';
import { badRequest } from './errors.ts';

const patternLengthMax = 1_000;

/** Clients send `{"label": {"a=b": true}}` or `{"label": ["a=b"]}`. */
function parse(text: string): ReadonlyMap<string, readonly string[]> {
  const invalid = (): Error => badRequest('invalid filter: expected JSON such as {"name":["web"]}');
  let parsed: unknown;
  try {
    parsed = JSON.parse(text || '{}') ?? {};
  } catch {
    throw invalid();
  }
  if (typeof parsed !== 'object' || Array.isArray(parsed)) throw invalid();
  const entries = Object.entries(parsed as Record<string, unknown>).map(([name, given]) => {
    if (typeof given !== 'object') throw invalid();
    const values: unknown[] = Array.isArray(given) ? given : Object.keys(given ?? {});
    if (!values.every((value) => typeof value === 'string')) throw invalid();
    return [name, values] as const;
  });
  return new Map(entries);
}

export class Filters<Name extends string> {
  readonly #values: ReadonlyMap<string, readonly string[]>;
  readonly #patterns = new Map<string, RE2JS | undefined>();

  constructor(text: string, names: readonly Name[]) {
    this.#values = parse(text);
    for (const name of this.#values.keys())
      if (!names.includes(name as Name))
        throw badRequest(`invalid filter '${name}': use ${names.join(', ')}`);
  }

  values(name: Name): readonly string[] {
    return this.#values.get(name) ?? [];
  }

  has(name: Name): boolean {
    return this.values(name).length > 0;
  }

  any(name: Name, test: (value: string) => boolean): boolean {
    return !this.has(name) || this.values(name).some(test);
  }

  equals(name: Name, ...texts: readonly string[]): boolean {
    return this.any(name, (value) => texts.includes(value));
  }

  prefix(name: Name, ...texts: readonly string[]): boolean {
    return this.any(name, (value) => texts.some((text) => text.startsWith(value)));
  }

  /** The values are Go's regular expressions, and match anywhere. As in Docker, an invalid one matches only itself. */
  pattern(name: Name, ...texts: readonly string[]): boolean {
    return this.any(name, (value) =>
      texts.some((text) => text === value || this.#compiled(value)?.matcher(text).find() === true),
    );
  }

  /** The values are `KEY` or `KEY=VALUE`, and all of them must match. */
  labels(name: Name, labels: Readonly<Record<string, string>>): boolean {
    return this.values(name).every((value) => {
      const at = value.indexOf('=');
      const key = at < 0 ? value : value.slice(0, at);
      return Object.hasOwn(labels, key) && (at < 0 || labels[key] === value.slice(at + 1));
    });
  }

  /** Undefined if it is not given. */
  flag(name: Name): boolean | undefined {
    const [value, ...more] = this.values(name);
    if (value === undefined) return undefined;
    if (more.length === 0 && /^(?:true|1|false|0)$/.test(value)) return /^[t1]/.test(value);
    throw badRequest(`invalid filter '${name}=${value}': use true or false`);
  }

  #compiled(value: string): RE2JS | undefined {
    if (!this.#patterns.has(value)) {
      if (value.length > patternLengthMax)
        throw badRequest(`invalid filter: a pattern has at most ${patternLengthMax} characters`);
      try {
        this.#patterns.set(value, RE2JS.compile(value));
      } catch {
        this.#patterns.set(value, undefined);
      }
    }
    return this.#patterns.get(value);
  }
}
