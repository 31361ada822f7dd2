/** A stack's revisions, for `stack history` and `stack diff`. */
import { ControlService, StackRevisionInfo, StackSpec, toJson } from '#proto';
import type { Connection } from '../connection.ts';

export interface ShownRevision {
  readonly info: StackRevisionInfo;
  readonly spec: StackSpec;
  /** Values that diffs of the stack must not print. */
  readonly hiddenValues: readonly string[];
}

/** `number`: 0 = the current revision. NOT_FOUND if there is none. */
export async function readStackRevision(
  connection: Connection,
  ref: string,
  number: number,
): Promise<ShownRevision> {
  const request = { ref, revision: number };
  const { spec, revision, hiddenValues } = await connection.call(ControlService.getStack, request);
  return { info: StackRevisionInfo.create(revision), spec: StackSpec.create(spec), hiddenValues };
}

/** Newest first. */
export async function listStackRevisions(
  connection: Connection,
  ref: string,
): Promise<readonly StackRevisionInfo[]> {
  return (await connection.call(ControlService.listStackRevisions, { ref })).revisions;
}

type Named = Readonly<Record<string, unknown>>;

/** Shows config content as plain text; secret content is never shown. */
const shownContent = (kind: string, { data, ...rest }: Named): Named =>
  kind === 'configs' && typeof data === 'string'
    ? {
        ...rest,
        data: new TextDecoder('utf-8', { ignoreBOM: true }).decode(Uint8Array.fromBase64(data)),
      }
    : rest;

/** Objects by kind and name, so that a diff does not depend on their order. */
export function shownStack(spec: StackSpec | undefined): Named {
  const json = toJson(StackSpec, StackSpec.create(spec)) as Named;
  return Object.fromEntries(
    Object.entries(json).map(([kind, value]) => {
      if (!Array.isArray(value)) return [kind, value];
      const named = (value as readonly Named[]).map((one) => {
        const { spec: inner = one, ...rest } = one as { readonly spec?: Named };
        const { name = '', ...fields } = inner as Named;
        return [
          String(name),
          { ...fields, ...(inner === one ? {} : shownContent(kind, rest)) },
        ] as const;
      });
      return [kind, Object.fromEntries(named.sort(([a], [b]) => (a < b ? -1 : 1)))];
    }),
  );
}

/** Names of the objects that differ, as in "shop_web, shop_db". */
export function changedObjects(
  before: StackSpec | undefined,
  after: StackSpec | undefined,
): readonly string[] {
  const objectsOf = (spec: StackSpec | undefined): ReadonlyMap<string, string> =>
    new Map(
      Object.entries(shownStack(spec)).flatMap(([kind, objects]) =>
        ['services', 'networks', 'volumes', 'secrets', 'configs'].includes(kind)
          ? Object.entries(objects as Named).map(
              ([name, value]) => [`${kind} ${name}`, JSON.stringify(value)] as const,
            )
          : [],
      ),
    );
  const [old, next] = [objectsOf(before), objectsOf(after)];
  const changed = [...new Set([...next.keys(), ...old.keys()])].filter(
    (key) => old.get(key) !== next.get(key),
  );
  return changed.map((key) => key.replace(/^\w+ /, ''));
}
