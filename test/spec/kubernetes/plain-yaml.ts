import { isDeepStrictEqual } from 'node:util';
import test from 'ava';
import fc from 'fast-check';
import { parseDocuments } from '#spec/compose/load/yaml-tree';
import { readPlainYaml } from '#spec/kubernetes/read/plain-yaml';

const base = `# A comment
kind: Pod
"metadata":
  name: web # another
  labels: {}
  notes:

    plain text
spec:
  args: ["-c", 'a b']
  list:
  - a
  -   key: 0440
      other:
        - "x\\ny"
        - 'it''s'
  - script: |
      one

        # two
    empty:
  kept: |+
    text

  last: |-
    text
`.split('\n');

const pieces = [
  ' ',
  '  ',
  '\t',
  '- ',
  '-',
  ': ',
  ':',
  '#',
  ' #',
  '"',
  "'",
  '|',
  '>',
  '[',
  ']',
  ',',
];
const words = [
  '\n',
  '\n\n',
  '\n  ',
  '\n      ',
  'a: b',
  '~',
  '&a ',
  '*a',
  '!',
  '? ',
  '\\',
  'é',
  '\u2003',
];

const libraryReads = (text: string): unknown => {
  try {
    return parseDocuments('f', text, () => {}).map(({ root }) => root);
  } catch (error) {
    return String(error);
  }
};

test('what it reads equals what the YAML library reads, positions included', (t) => {
  t.deepEqual<unknown, unknown>(
    readPlainYaml('f', base.join('\n'), 0),
    libraryReads(base.join('\n')),
  );
  const edit = fc.tuple(
    fc.nat(base.length - 1),
    fc.nat(24),
    fc.nat(3),
    fc.constantFrom('', ...pieces, ...words),
  );
  const numRuns = Number(process.env['RUNS'] ?? 600);
  let read = 0;
  for (const edits of fc.sample(fc.array(edit, { minLength: 1, maxLength: 3 }), {
    seed: 1,
    numRuns,
  })) {
    const lines = [...base];
    for (const [row, column, removed, added] of edits) {
      const line = lines[row] ?? '';
      lines[row] = line.slice(0, column) + added + line.slice(column + removed);
    }
    const text = lines.join('\n');
    const own = readPlainYaml('f', text, 0);
    if (own === undefined) continue;
    read++;
    const expected = libraryReads(text);
    if (!isDeepStrictEqual(own, expected)) t.deepEqual<unknown, unknown>(own, expected, text);
  }
  t.true(read > numRuns / 5, `only ${read} were read`);
});
