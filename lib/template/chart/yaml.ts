/** YAML as Helm reads and writes it. */
import { isScalar, parseAllDocuments, stringify, visit } from 'yaml';
import type { Document, ScalarTag } from 'yaml';

/** `enabled: no` is false. */
const words: ScalarTag = {
  tag: 'tag:yaml.org,2002:bool',
  default: true,
  test: /^(?:y|Y|yes|Yes|YES|on|On|ON|n|N|no|No|NO|off|Off|OFF)$/,
  resolve: (text) => /^(?:y|yes|on)$/i.test(text),
};

/** `0440` is 288. */
const octal: ScalarTag = {
  tag: 'tag:yaml.org,2002:int',
  default: true,
  test: /^[-+]?0[0-7]+$/,
  resolve: (text) => Number.parseInt(text, 8),
};

/** `1_000` is 1000, and `0b11` is 3. */
const grouped: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  test: /^[-+]?(?:0b[01_]+|0x[\da-fA-F_]+|\d[\d_]*(?:\.\d*)?(?:[eE][-+]?\d+)?)$/,
  resolve: (text) => {
    const size = Number(text.replace(/^[-+]|_/g, ''));
    return text.startsWith('-') ? -size : size;
  },
};

/** The documents in `text`, with their errors; none if it is empty. */
export function parseYaml(text: string): readonly Document[] {
  const documents = parseAllDocuments(text, {
    merge: true,
    customTags: (tags) => [words, octal, grouped, ...tags],
    uniqueKeys: (a, b) =>
      isScalar(a) && isScalar(b) ? a.value === b.value && a.source === b.source : a === b,
  });
  // A key such as `y` or `on` is a name.
  for (const document of documents)
    visit(document, {
      Pair: (_, { key }) => {
        if (isScalar(key) && typeof key.value === 'boolean' && words.test?.test(key.source ?? ''))
          key.value = key.source;
      },
    });
  return documents;
}

/** Strings such as "yes" and "0123" are quoted, since some parsers read them as other types. */
export function writeYaml(value: unknown, indentSeq: boolean): string {
  const write = (one: unknown): string =>
    stringify(one, {
      lineWidth: 0,
      indentSeq,
      aliasDuplicateObjects: false,
      compat: 'yaml-1.1',
    }).replace(/\n$/, '');
  // At the top level a multi-line string would not be indented, so it would be cut off when placed after a key.
  return typeof value === 'string' ? write({ x: value }).replace(/^x:\s/, '') : write(value);
}
