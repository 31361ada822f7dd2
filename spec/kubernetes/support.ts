/**
 * The form of the support tables. They decide what happens to a field that the conversion has not read, and they are the
 * table in docs/reference/kubernetes-fields.md. A field that is neither read nor listed is refused.
 */
import type { Level } from '../compose/support.ts';

export interface Support {
  /** `yes` and `translated` only document what the conversion reads. `ignored` causes a note. */
  readonly level: Level;
  /** What it becomes, why it is not supported, or what to use instead. */
  readonly note: string;
  /** Values, as written, that are harmless in spite of the level, such as Kubernetes' default. */
  readonly except?: readonly string[];
}

/** By path below the table's root, as in `ports[].name`. A row covers everything below its path. */
export type SupportTable = Readonly<Record<string, Support>>;

/** By kind, or by the name given to `Field.as`. */
export type SupportTables = Readonly<Record<string, SupportTable>>;

export const yes: Support = { level: 'yes', note: '' };
export const translated = (note: string): Support => ({ level: 'translated', note });
export const idle = (note = ''): Support => ({ level: 'no effect', note });
export const ignored = (note: string, ...except: readonly string[]): Support => ({
  level: 'ignored',
  note,
  except,
});
export const refused = (note: string, ...except: readonly string[]): Support => ({
  level: 'refused',
  note,
  except,
});
