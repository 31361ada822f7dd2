import test from 'ava';
import { UsageError } from '#lib';
import { loadFiles, plain, readFiles, valueAt } from '#test/_support/compose';

const load = (text: string) => loadFiles({ 'compose.yaml': text });

test('plain scalars are read as Compose does', async (t) => {
  const cases: Readonly<Record<string, unknown>> = {
    yes: 'yes',
    on: 'on',
    y: 'y',
    '22:22': '22:22',
    '2001-12-14': '2001-12-14',
    '1.2.3': '1.2.3',
    true: true,
    FALSE: false,
    '~': null,
    '': null,
    null: null,
    '0440': 0o440,
    '0o440': 0o440,
    '0x1F': 31,
    '0b11': 3,
    '-0b11': -3,
    '089': 89,
    '1_000': 1000,
    '-5': -5,
    '+5': 5,
    '1.10': 1.1,
    '1e3': 1000,
    '.5': 0.5,
    '.inf': Infinity,
    '-.inf': -Infinity,
    '"1"': '1',
    "'true'": 'true',
    '!!str 1': '1',
    '!!str': '',
    _1: '_1',
    '0x': '0x',
    '1__': 1,
  };
  for (const [text, value] of Object.entries(cases)) {
    const project = await load(`x-a: ${text}`);
    t.deepEqual(valueAt(project, 'x-a'), value, text);
  }
});

test('scalars keep the text as written', async (t) => {
  const { root } = await load('x-a: 01234\nx-b: 1.10\nx-c: "a\\tb"\nx-d: |\n  one\n  two\n');
  const texts = [...root.entries.values()].map((node) => node.kind === 'scalar' && node.text);
  t.deepEqual(texts, ['01234', '1.10', 'a\tb', 'one\ntwo\n']);
});

test("a value's location is its own, or its key's if the value starts below the key", async (t) => {
  const { root } = await load('services:\n  web:\n    image:   a\n    ports:\n      - 80\n');
  const places: string[] = [];
  const visit = (node: typeof root | undefined): void => {
    for (const [name, value] of node?.entries ?? []) {
      places.push(`${name} ${value.at.file}:${value.at.line}:${value.at.column}`);
      if (value.kind === 'map') visit(value);
      if (value.kind === 'list')
        places.push(`item ${value.items[0]?.at.line}:${value.items[0]?.at.column}`);
    }
  };
  visit(root);
  t.deepEqual(places, [
    'services compose.yaml:1:1',
    'web compose.yaml:2:3',
    'image compose.yaml:3:14',
    'ports compose.yaml:4:5',
    'item 5:9',
  ]);
});

test('anchors and merge keys: own attributes win, then earlier maps; merging is shallow', async (t) => {
  const project = await load(`
x-a: &a {image: a, deploy: {replicas: 1, mode: global}}
x-b: &b {image: b, user: b}
services:
  one:
    <<: *a
    deploy: {replicas: 2}
  two:
    user: own
    <<: [*b, *a]
  three: *b
  four:
    !!merge <<: *b
`);
  t.deepEqual(valueAt(project, 'services'), {
    one: { deploy: { replicas: 2 }, image: 'a' },
    two: { user: 'own', image: 'b', deploy: { replicas: 1, mode: 'global' } },
    three: { image: 'b', user: 'b' },
    four: { image: 'b', user: 'b' },
  });
});

test('an anchor can be redefined, and is scoped to its document', async (t) => {
  const project = await load('x-a: &a 1\nx-b: *a\nx-c: &a 2\nx-d: *a\n');
  t.deepEqual(plain(project.root), { 'x-a': 1, 'x-b': 1, 'x-c': 2, 'x-d': 2 });
  await t.throwsAsync(load('x-a: &a 1\n---\nx-b: *a\n'), {
    message: /:3:6: alias \*a has no preceding anchor/,
  });
});

test('documents of one file are merged like files; empty ones are skipped', async (t) => {
  const project = await load('---\nx-a: {b: 1, c: 1}\n---\n---\nx-a: {b: 2}\n...\n# end\n');
  t.deepEqual(plain(project.root), { 'x-a': { b: 2, c: 1 } });
});

test('errors name file, line and column', async (t) => {
  const cases: Readonly<Record<string, RegExp>> = {
    'a: 1\nb: 2\na: 3': /^compose\.yaml:3:1: duplicate key 'a', already defined at line 1/,
    'a: [1, 2': /^compose\.yaml:1:\d+: not valid YAML/,
    'a: {': /^compose\.yaml:1:\d+: not valid YAML/,
    'a:\n\tb: 1': /^compose\.yaml:2:1: not valid YAML: Tabs/,
    'a: 1\nb:\u00a02': /^compose\.yaml:2:3: not valid YAML: replace the no-break/,
    '```yaml\na: 1\n```': /^compose\.yaml:1:1: not valid YAML: remove the line with ```/,
    'a: b: c': /^compose\.yaml:1:\d+: not valid YAML/,
    'a:\n  b: "c\n  d: e\nf: 1\n': /:2:6: not valid YAML: the closing " is missing/,
    "a: ['b', 'c\n": /:1:10: not valid YAML: the closing ' is missing/,
    'a: ["b"': /:1:8: not valid YAML: .* end with a \]/,
    'a:\n  b c\n  d: e': /:2:3: not valid YAML: a colon is missing: write NAME: VALUE/,
    '- a': /^compose\.yaml:1:1: expected a map with top-level attributes such as services:/,
    text: /^compose\.yaml:1:1: expected a map with top-level attributes such as services:/,
    'a: *b': /^compose\.yaml:1:4: alias \*b has no preceding anchor &b/,
    'a: &a [*a]': /^compose\.yaml:1:8: alias \*a: it is inside the value/,
    'a: &a [1]\nb: {<<: *a}': /^compose\.yaml:2:5: '<<' can only merge maps/,
    '{[1]: 2}': /^compose\.yaml:1:2: expected a key before the colon/,
    '': /^compose\.yaml: the file is empty/,
    '# nothing\n': /^compose\.yaml: the file is empty/,
  };
  for (const [text, message] of Object.entries(cases))
    await t.throwsAsync(load(text), { instanceOf: UsageError, message }, text);
});

test('variables are interpolated in values only, and errors name the attribute', async (t) => {
  const env = { A: '1', N: '80' };
  const project = await loadFiles(
    { 'compose.yaml': 'x-a: {$A: "$A", b: ["${N}:80", $$A, $NO, $NO]}' },
    { env },
  );
  t.deepEqual(valueAt(project, 'x-a'), { $A: '1', b: ['80:80', '$A', '', ''] });
  t.deepEqual(project.warnings, [
    {
      message: 'variable NO is not set: defaulting to an empty string',
      at: { file: 'compose.yaml', line: 1, column: 37, unset: ['NO'] },
    },
  ]);
  await t.throwsAsync(load('x-a:\n  - b: ${1}'), {
    instanceOf: UsageError,
    message: /^compose\.yaml:2:8: x-a\[0\]\.b: invalid variable/,
  });
});

test('errors name the variables that are not set', async (t) => {
  await t.throwsAsync(readFiles('x-a: $P\nservices: {a: {ports: ["$P:$Q"]}}'), {
    message: /^compose\.yaml:2:24: services\.a\.ports\[0\]: .* \(not set: P, Q\)$/,
  });
});

test('a version is ignored', async (t) => {
  const { root, warnings } = await load('version: "3.8"\nx-a: 1');
  t.deepEqual(plain(root), { 'x-a': 1 });
  t.deepEqual(warnings, []);
});
