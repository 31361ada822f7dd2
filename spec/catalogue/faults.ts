/**
 * Errors about specs in the words of a front end. Managers send the field's path as `details.field`, and for a part of a
 * stack its type and name as `details.object`. Their messages call settings by their flags, for clients of any version.
 */
import type { ClusterError } from '#lib';
import { byFlag, entriesAt } from './settings.ts';
import type { Entry } from './settings.ts';
import { namesIn } from './table.ts';

export interface Fault {
  /** As in `service shop_web`; empty unless it is a part of a stack. */
  readonly object: string;
  /** As in `spec.task.containers[1].user`; may be empty. */
  readonly field: string;
  /** If the object is a service: the field, then the fields that contain it. */
  readonly entries: readonly Entry[];
  /** The container that has the field, if there is one. */
  readonly container: { readonly isInit: boolean; readonly index: number } | undefined;
  /** The message, without the object and the field in front of it. */
  readonly cause: string;
}

export function faultOf({ message, details: { object = '', field = '' } }: ClusterError): Fault {
  const without = (text: string, name: string): string =>
    text.startsWith(`${name}: `) ? text.slice(name.length + 2) : text;
  const [, init, index] = /^spec\.task\.(init_)?containers\[(\d+)\]/.exec(field) ?? [];
  return {
    object,
    field,
    entries: entriesAt(field),
    container: index === undefined ? undefined : { isInit: init !== undefined, index: +index },
    cause: without(without(message, object), field),
  };
}

/** What a front end calls the setting with this flag; undefined keeps the flag. */
export type Rename = (flag: string, entry: Entry | undefined) => string | undefined;

/** Values and commands are in quotes, and stay as they are. */
const quoteOrFlag = /"(?:[^"\\]|\\.)*"|(?<!\w)'[^']*'|(?<![\w-])--([a-z]+(?:-[a-z]+)*)(?![\w-])/g;

export const reworded = (text: string, rename: Rename): string =>
  text.replace(quoteOrFlag, (whole, flag: string | undefined) =>
    flag === undefined ? whole : (rename(flag, byFlag.get(flag)) ?? whole),
  );

/** The cause as it follows the front end's name for the field, which it need not repeat. */
export function causeAfter(named: Entry | undefined, { cause }: Fault, rename: Rename): string {
  const own = namesIn(named?.row.flag ?? named?.parent?.row.flag)
    .flatMap((flag) => [`--${flag} `, `--${flag}: `])
    .find((start) => cause.startsWith(start));
  return reworded(cause.slice(own?.length), rename);
}
