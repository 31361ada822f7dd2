/** The catalogue against the messages, and against the other tables that name the same settings. */
import test from 'ava';
import { ContainerSpec, ServiceSpec, TaskSpec, Ulimit } from '#proto';
import { byFlag } from '#spec/catalogue/settings';
import { service } from '#spec/catalogue/service';
import { stack } from '#spec/catalogue/stack';
import { asRow, namesIn, open, table } from '#spec/catalogue/table';
import type { AnyRow } from '#spec/catalogue/table';
import { usesOf, visibleOf } from '#spec/catalogue/walk';
import { supportTables } from '#spec/compose/support';
import type { Support } from '#spec/compose/support';
import { lists } from '#spec/service/settings/lists';
import { settings } from '#spec/service/settings/settings';

const withInner = (row: AnyRow): readonly AnyRow[] => [
  row,
  ...Object.values(row.rows ?? {}).flatMap(withInner),
];

test('each table has the fields of its message, and no others', (t) => {
  for (const { codec, rows = {} } of withInner(asRow(stack))) {
    const fields = codec?.fields ?? [];
    t.deepEqual(Object.keys(rows).toSorted(), fields.map(({ name }) => name).toSorted());
    for (const { name, message, shape } of fields) {
      t.is(rows[name]?.codec?.typeName, message?.().typeName, `${codec?.typeName}.${name}`);
      t.false(message !== undefined && shape === 'map', 'walk.ts does not enter maps of messages');
    }
  }
});

test('a field without a row does not compile, needs the host permission, and is hidden', (t) => {
  // @ts-expect-error The row of `hard` is missing.
  const incomplete = table(Ulimit, { name: open, soft: open });
  const ulimit = { name: 'core', soft: 1, hard: 2 };
  t.like(usesOf(incomplete, ulimit), [{ field: 'spec.hard', access: { kind: 'node' } }]);
  t.deepEqual<unknown, unknown>(visibleOf(incomplete, ulimit), { ...ulimit, hard: undefined });
});

test('viewers see no values of commands, variables and logins, in any container', (t) => {
  const registryAuth = { username: 'hunter2', password: 'hunter2', identityToken: '' };
  const one = ContainerSpec.create({ args: ['hunter2'], env: ['A=hunter2'], registryAuth });
  const task = TaskSpec.create({ containers: [one, one], initContainers: [one] });
  const seen = visibleOf(service, ServiceSpec.create({ name: 'web', task }));
  t.false(JSON.stringify(seen).includes('hunter2'));
  t.is(seen.name, 'web');
});

test('every setting and list has a row, by which errors are named', (t) => {
  t.deepEqual(
    lists.filter(({ name }) => !byFlag.has(name)),
    [],
  );
  const made = [...byFlag].filter(([, { row }]) => row.help !== undefined).map(([name]) => name);
  t.deepEqual(
    made.filter((name) => !settings.some((one) => one.name === name && one.heading !== 'General')),
    [],
    'give it a heading',
  );
});

test('the attributes of Compose that the catalogue names are listed as supported', (t) => {
  const supported: Readonly<Record<string, Support>> = supportTables['services.*'];
  const names = withInner(asRow(service)).flatMap(({ compose }) => namesIn(compose));
  for (const name of new Set(names.map((one) => one.split('.')[0] ?? ''))) {
    const { level = 'missing', applies } = supported[name] ?? {};
    t.true(['yes', 'translated'].includes(level) || applies !== undefined, `${name} is ${level}`);
  }
});
