/** Collects the notes and problems of a conversion. */
import { UsageError } from '#lib';
import type { Place } from '../compose/node.ts';
import { Problem, placeText, problemsIn, together } from '../compose/problem.ts';
import type { KubernetesObject } from './context.ts';
import { isTest } from './hooks.ts';
import type { Field } from './read/field.ts';

interface Note {
  readonly text: string;
  /** Of the place that `text` names. */
  readonly file: string;
  readonly places: Set<unknown>;
}

export type SwitchOf = (file: string) => string | undefined;

export class Report {
  /** By the kind of field and the cause. */
  readonly #notes = new Map<string, Note>();
  readonly #problems: UsageError[] = [];
  readonly #failed = new Set<KubernetesObject>();
  readonly #switchOf: SwitchOf | undefined;
  readonly #quietFile: string | undefined;

  constructor(switchOf?: SwitchOf, quietFile?: string) {
    this.#quietFile = quietFile;
    this.#switchOf = switchOf;
  }

  readonly note = (field: Field, cause: string): void => {
    const text = `${placeText(field.at)}: ${field.title}: ${cause}`;
    this.#add(`${field.row[1]} ${cause}`, text, field.at, field);
  };

  readonly warn = (message: string, at: Place): void => {
    this.#add(message.replace(/ at line \d+/, ''), `${placeText(at)}: ${message}`, at);
  };

  /** A test that cannot work does not stand in the way of the application. */
  fail(object: KubernetesObject, error: UsageError): void {
    if (!isTest(object)) this.#problems.push(...problemsIn(error).map((one) => this.#advised(one)));
    else if (!this.#failed.has(object))
      for (const { message } of problemsIn(error))
        this.#add(message, `${message}; this test is left out`, object.root.at, object);
    this.#failed.add(object);
  }

  readonly attempt = <T>(object: KubernetesObject, step: () => T): T | undefined => {
    try {
      return step();
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      this.fail(object, error);
      return undefined;
    }
  };

  hasFailed(object: KubernetesObject): boolean {
    return this.#failed.has(object);
  }

  get warnings(): readonly string[] {
    return [...this.#notes.values()]
      .filter(({ file, places }) => file !== this.#quietFile || places.size > 1)
      .map(({ text, places }) =>
        places.size === 1 ? text : `${text} (and ${places.size - 1} more like it)`,
      );
  }

  /** Throws all problems as one. */
  check(): void {
    if (this.#problems.length > 0) throw together(this.#problems);
  }

  /** What is not supported may be a part that the chart can do without. */
  #advised(error: UsageError): UsageError {
    if (!(error instanceof Problem) || !error.message.includes(': not supported')) return error;
    const value = this.#switchOf?.(error.at.file);
    const cause = error.message.slice(placeText(error.at).length + 2);
    return value === undefined
      ? error
      : new Problem(error.at, `${cause}; ${value} turns this object off`);
  }

  #add(key: string, text: string, at: Place, place: unknown = at): void {
    const note = this.#notes.get(key) ?? { text, file: at.file, places: new Set() };
    this.#notes.set(key, note);
    note.places.add(place);
  }
}
