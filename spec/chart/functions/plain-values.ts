/** Reads values in plain block style without the YAML library, which takes longer than all the rest of a rendering. */
import { plainValue } from '../../compose/load/yaml-tree.ts';
import type { ComposeNode, ScalarNode } from '../../compose/node.ts';
import { readPlainYaml } from '../../kubernetes/read/plain-yaml.ts';
import { put } from './arguments.ts';
import type { Dict } from './arguments.ts';
import { words } from './yaml.ts';

const lengthMax = 4 << 20;

/** Undefined for numbers such as `0o7` and `1_0`, on which parsers differ. */
function scalarOf(text: string): ScalarNode['value'] | undefined {
  if (words.test.test(text)) return words.resolve(text);
  const value = plainValue(text);
  return typeof value !== 'number' || /^-?(?:0|[1-9]\d*)(?:\.\d+)?$|^0[0-7]+$/.test(text)
    ? value
    : undefined;
}

/** The library would turn such a key into another text. */
const isUnusual = (key: string): boolean => key === 'null' || String(plainValue(key)) !== key;

function valueOf(node: ComposeNode): unknown {
  if (node.kind === 'scalar') return node.value;
  if (node.kind === 'list') {
    const items = node.items.map(valueOf);
    return items.includes(undefined) ? undefined : items;
  }
  const map: Dict = {};
  for (const [key, child] of node.entries) {
    const value = valueOf(child);
    if (value === undefined || isUnusual(key)) return undefined;
    put(map, key, value);
  }
  return map;
}

/** Gives what `parseYaml` would give for a map; undefined if that must read it, as for any mistake. */
export function readPlainValues(text: string): Dict | undefined {
  if (text.length > lengthMax) return undefined;
  const documents = readPlainYaml('', text.replace(/^---\n/, ''), 0, scalarOf);
  if (documents === undefined) return undefined;
  return documents[0] === undefined ? {} : (valueOf(documents[0]) as Dict | undefined);
}
