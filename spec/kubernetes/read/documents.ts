/** Splits the text of a manifest into documents, and parses them. */
import { UsageError } from '#lib';
import { parseDocuments } from '../../compose/load/yaml-tree.ts';
import type { ComposeNode, MapNode, Place } from '../../compose/node.ts';
import { readPlainYaml } from './plain-yaml.ts';

export interface Manifest {
  /** As messages name it. For a chart, the template's path. */
  readonly file: string;
  /** YAML with any number of documents, or JSON. */
  readonly text: string;
}

const lengthMax = 32 << 20;

export function documentsOf(
  { file, text }: Manifest,
  warn: (message: string, at: Place) => void,
): readonly MapNode[] {
  if (text.length > lengthMax)
    throw new UsageError(`${file}: the file is larger than ${lengthMax >> 20} MiB: split it`);
  const expected = 'a Kubernetes object, with apiVersion and kind';
  let lines = 0;
  return partsOf(text.replace(/^\ufeff/, '').replaceAll(/\r\n?/g, '\n')).flatMap((part) => {
    const linesBefore = lines;
    for (let at = part.indexOf('\n'); at >= 0; at = part.indexOf('\n', at + 1)) lines++;
    const dialect = { linesBefore, expected, allowsDuplicates: true };
    return (
      readPlainYaml(file, part.replace(/^---(?: +#.*| *)\n/, '\n'), linesBefore) ??
      parseDocuments(file, part, warn, dialect).map(({ root }) => root)
    );
  });
}

/** Cuts before each `---`, and between JSON objects as `jq` prints them. */
function partsOf(text: string): readonly string[] {
  if (text.startsWith('%')) return [text];
  const starts = [...text.matchAll(/\n(?=---\s)|\}\n(?=\{)/g)].map(
    (match) => match.index + match[0].length,
  );
  const isJson = text.startsWith('{');
  const cuts = [0, ...starts.filter((at) => isJson || text[at] === '-')];
  return cuts.map((start, at) => text.slice(start, cuts[at + 1]));
}

/** As JSON that reads the same. Fractions stay text, so that `1.10` is not changed. */
export function jsonOf(node: ComposeNode): unknown {
  if (node.kind === 'list') return node.items.map(jsonOf);
  if (node.kind === 'map')
    return Object.fromEntries([...node.entries].map(([key, value]) => [key, jsonOf(value)]));
  return typeof node.value === 'number' &&
    !(Number.isSafeInteger(node.value) && !/[.e]/.test(node.text))
    ? node.text
    : node.value;
}
