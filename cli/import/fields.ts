/** Reads Docker's JSON, and remembers which fields were read, so that none is lost without a note. */
import { ClusterError } from '#lib';

type Json = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const isText = (value: unknown): value is string => typeof value === 'string';

/** Whether it is what Go sends for a field that nobody has set. */
const isZero = (value: unknown): boolean =>
  typeof value === 'object' && value !== null ? Object.values(value).every(isZero) : !value;

/** A missing field has Go's zero value; one of another type is FAILED_PRECONDITION. */
export class Fields {
  readonly #json: Json;
  readonly #path: string;
  /** The fields that were read, with the structures in them. */
  readonly #read = new Map<string, readonly Fields[]>();

  constructor(json: Json, path = '') {
    this.#json = json;
    this.#path = path;
  }

  #take<T>(name: string, is: (value: unknown) => value is T): T | undefined {
    if (!this.#read.has(name)) this.#read.set(name, []);
    const value = this.#json[name] ?? undefined;
    if (value === undefined || is(value)) return value;
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `the answer has an invalid field ${this.#path}${name}: check that the host is a Docker daemon`,
    );
  }

  has(name: string): boolean {
    return (this.#json[name] ?? undefined) !== undefined;
  }

  text(name: string): string {
    return this.#take(name, isText) ?? '';
  }

  flag(name: string): boolean {
    return this.#take(name, (value) => typeof value === 'boolean') ?? false;
  }

  /** Undefined if missing, which for some fields differs from 0. */
  number(name: string): number | undefined {
    return this.#take(name, (value) => typeof value === 'number');
  }

  texts(name: string): readonly string[] {
    const is = (value: unknown): value is string[] => Array.isArray(value) && value.every(isText);
    return this.#take(name, is) ?? [];
  }

  map(name: string): Readonly<Record<string, string>> {
    const is = (value: unknown): value is Record<string, string> =>
      isObject(value) && Object.values(value).every(isText);
    return this.#take(name, is) ?? {};
  }

  struct(name: string): Fields {
    const json = this.#take(name, isObject) ?? {};
    const child = this.#read.get(name)?.[0] ?? new Fields(json, `${this.#path}${name}.`);
    this.#read.set(name, [child]);
    return child;
  }

  list(name: string): readonly Fields[] {
    const is = (value: unknown): value is Json[] => Array.isArray(value) && value.every(isObject);
    const children = (this.#take(name, is) ?? []).map(
      (json, at) => this.#read.get(name)?.[at] ?? new Fields(json, `${this.#path}${name}[${at}].`),
    );
    this.#read.set(name, children);
    return children;
  }

  /** Marks fields as read that mean nothing in another cluster, or nothing with one of `values`. */
  skip(names: readonly string[], values?: readonly unknown[]): void {
    for (const name of names)
      if (values?.includes(this.#json[name]) ?? true) this.#read.set(name, []);
  }

  /** The paths of the fields that are set and were not read. */
  unread(): readonly string[] {
    return Object.entries(this.#json).flatMap(
      ([name, value]) =>
        this.#read.get(name)?.flatMap((child) => child.unread()) ??
        (isZero(value) ? [] : [`${this.#path}${name}`]),
    );
  }
}
