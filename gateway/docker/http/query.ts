/** The parameters of a request. Invalid values are answered with 400. */
import type { Ms } from '#lib';
import { badRequest } from './errors.ts';
import { Filters } from './filters.ts';

export class Query {
  readonly #values: URLSearchParams;

  constructor(text: string) {
    this.#values = new URLSearchParams(text);
  }

  /** Empty if it is missing. */
  text(name: string): string {
    return this.#values.get(name) ?? '';
  }

  list(name: string): readonly string[] {
    return this.#values.getAll(name);
  }

  flag(name: string, ifMissing = false): boolean {
    if (!this.#values.has(name)) return ifMissing;
    return !['', '0', 'no', 'false', 'none'].includes(this.text(name).trim().toLowerCase());
  }

  integer(name: string): number | undefined {
    const text = this.text(name);
    if (text === '') return undefined;
    if (/^-?\d{1,15}$/.test(text)) return Number(text);
    throw badRequest(`invalid value for "${name}": '${text}' is not an integer`);
  }

  /** From `SECONDS[.FRACTION]` since 1970, rounded down; undefined if it is missing or 0. */
  timeMs(name: string): Ms | undefined {
    const text = this.text(name);
    const [, seconds, fraction = ''] = /^(\d{0,12})(?:\.(\d*))?$/.exec(text) ?? [];
    if (seconds === undefined)
      throw badRequest(`invalid value for "${name}": '${text}' is not a Unix timestamp`);
    return Number(seconds) * 1000 + Number(fraction.padEnd(3, '0').slice(0, 3)) || undefined;
  }

  /** The version of the object that an update is based on. */
  objectVersion(kind: string): number {
    const text = this.text('version');
    if (/^\d{1,15}$/.test(text) && Number(text) > 0) return Number(text);
    throw badRequest(
      `invalid ${kind} version '${text}': send the Version.Index that you have read`,
    );
  }

  /** The parameter `filters`, which may only have these names. */
  filters<const Name extends string>(names: readonly Name[]): Filters<Name> {
    return new Filters(this.text('filters'), names);
  }
}
