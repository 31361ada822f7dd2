import { useState } from 'preact/hooks';
import { fieldOf } from '../model/edits.ts';
import type { Entered } from '../model/edits.ts';

interface Field<T> {
  readonly value: T;
  /** What the user had entered was replaced, because somebody else has changed the value. */
  readonly isReset: boolean;
  readonly set: (value: T) => void;
}

/** A field of a dialog that edits `present`, a value of the cluster, and follows it. */
export function useField<T>(present: T): Field<T> {
  const [entered, setEntered] = useState<Entered<T>>();
  return { ...fieldOf(present, entered), set: (value) => setEntered({ base: present, value }) };
}
