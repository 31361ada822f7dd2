/** YAML as Helm reads and writes it. */
import { YAMLParseError, isScalar, parseAllDocuments, stringify, visit } from 'yaml';
import type { Document, ScalarTag } from 'yaml';

/** `enabled: no` is false. */
export const words = {
  tag: 'tag:yaml.org,2002:bool',
  default: true,
  test: /^(?:y|Y|yes|Yes|YES|on|On|ON|n|N|no|No|NO|off|Off|OFF)$/,
  resolve: (text: string): boolean => /^(?:y|yes|on)$/i.test(text),
} satisfies ScalarTag;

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
    // The library's check takes quadratic time.
    uniqueKeys: false,
  });
  for (const document of documents)
    visit(document, {
      Map: (_, { items }) => {
        const names = new Set<string>();
        for (const { key } of items) {
          if (!isScalar(key) || typeof key.value === 'symbol') continue;
          const [name, at] = [`${typeof key.value} ${key.source ?? ''}`, key.range?.[0] ?? 0];
          if (names.has(name))
            document.errors.push(
              new YAMLParseError([at, at], 'DUPLICATE_KEY', 'Map keys must be unique'),
            );
          names.add(name);
        }
      },
      // A key such as `y` or `on` is a name.
      Pair: (_, { key }) => {
        if (isScalar(key) && typeof key.value === 'boolean' && words.test.test(key.source ?? ''))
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
