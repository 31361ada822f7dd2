/** Finds an attribute's source location, for messages about the normal form. */
import type { UsageError } from '#lib';
import type { ComposeNode, MapNode, Place } from './node.ts';
import { AttributeError, Problem, placeText, problemsIn, together } from './problem.ts';

/** Returns the child that `path` starts with, and the rest of the path. Service names may contain dots. */
function step(node: ComposeNode, path: string): readonly [ComposeNode, string] | undefined {
  if (node.kind === 'scalar') return undefined;
  if (node.kind === 'list') {
    const [whole = '', index] = /^\[(\d+)\]\.?/.exec(path) ?? [];
    const item = node.items[Number(index)];
    return item && [item, path.slice(whole.length)];
  }
  const names = [...node.entries.keys()].filter(
    (name) => path === name || path.startsWith(`${name}.`) || path.startsWith(`${name}[`),
  );
  const name = names.sort((a, b) => b.length - a.length)[0];
  const value = name === undefined ? undefined : node.entries.get(name);
  if (name === undefined || value === undefined) return undefined;
  return [value, path.slice(name.length).replace(/^\./, '')];
}

/** Location of the attribute, or of its closest ancestor in the file. */
function placeOf(root: MapNode, attribute: string): Place {
  let node: ComposeNode = root;
  let path = attribute;
  while (path !== '') {
    const next = step(node, path);
    if (next === undefined) break;
    [node, path] = next;
  }
  return node.at;
}

/** Location of the attribute that a message starts with, as in `services.web.ports: ...`. */
function placeIn(root: MapNode, message: string): Place | undefined {
  const [, attribute = ''] = /^([^\s:]+)[ :]/.exec(message) ?? [];
  const isKnown = attribute.includes('.') && root.entries.has(attribute.split('.')[0] ?? '');
  return isKnown ? placeOf(root, attribute) : undefined;
}

export function withLocation(root: MapNode, message: string): string {
  const at = placeIn(root, message);
  return at === undefined ? message : `${placeText(at)}: ${message}`;
}

/** Adds source locations to an error about the normal form, which may combine several errors. */
export const errorWithLocation = (root: MapNode, error: UsageError): UsageError =>
  together(
    problemsIn(error).map((one) => {
      const at =
        one instanceof AttributeError ? placeOf(root, one.attribute) : placeIn(root, one.message);
      return at === undefined ? one : new Problem(at, one.message);
    }),
  );
