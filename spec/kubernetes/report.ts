/** Collects the notes and problems of a conversion. */
import { UsageError } from '#lib';
import type { Place } from '../compose/node.ts';
import { placeText, problemsIn, together } from '../compose/problem.ts';
import type { KubernetesObject } from './context.ts';
import { isTest } from './hooks.ts';
import type { Field } from './read/field.ts';

interface Note {
  readonly text: string;
  readonly places: Set<unknown>;
}

export class Report {
  /** By the kind of field and the cause. */
  readonly #notes = new Map<string, Note>();
  readonly #problems: UsageError[] = [];
  readonly #failed = new Set<KubernetesObject>();

  readonly note = (field: Field, cause: string): void => {
    const text = `${placeText(field.at)}: ${field.title}: ${cause}`;
    this.#add(`${field.row[1]} ${cause}`, text, field);
  };

  readonly warn = (message: string, at: Place): void => {
    this.#add(message.replace(/ at line \d+/, ''), `${placeText(at)}: ${message}`, at);
  };

  /** A test that cannot work does not stand in the way of the application. */
  fail(object: KubernetesObject, error: UsageError): void {
    if (!isTest(object)) this.#problems.push(error);
    else if (!this.#failed.has(object))
      for (const { message } of problemsIn(error))
        this.#add(message, `${message}; this test is left out`, object);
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

  get hasProblems(): boolean {
    return this.#problems.length > 0;
  }

  get warnings(): readonly string[] {
    return [...this.#notes.values()].map(({ text, places }) =>
      places.size === 1 ? text : `${text} (and ${places.size - 1} more like it)`,
    );
  }

  /** Throws all problems as one. */
  check(): void {
    if (this.hasProblems) throw together(this.#problems);
  }

  #add(key: string, text: string, place: unknown): void {
    const note = this.#notes.get(key) ?? { text, places: new Set() };
    this.#notes.set(key, note);
    note.places.add(place);
  }
}
