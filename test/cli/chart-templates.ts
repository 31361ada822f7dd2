/**
 * The charts in `charts/` pass lint, and render as in `test/charts/NAME.yaml`, which `UPDATE=1 ava` writes. The values
 * are in `NAME.values.yaml`.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';

/** Files that documents refer to. */
const others: Readonly<Record<string, readonly string[]>> = {
  web: ['templates/nginx.conf'],
  registry: ['templates/config'],
  prometheus: ['templates/server-settings', 'templates/node-settings'],
  'redis-cluster': ['templates/redis.conf'],
};

const project = join(import.meta.dirname, '../..');
const names = readdirSync(join(project, 'charts'), { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

test('there are charts', (t) => {
  for (const name of ['web', 'counter', 'redis-cluster', 'postgres', 'registry', 'prometheus'])
    t.true(names.includes(name), name);
});

for (const name of names) {
  const chart = join(project, 'charts', name);
  const golden = join(project, 'test/charts', `${name}.yaml`);
  const values = join(project, 'test/charts', `${name}.values.yaml`);
  const flags = existsSync(values) ? ['-f', values] : [];

  test(`${name} renders as expected`, async (t) => {
    const show = (...more: readonly string[]) =>
      tsctl(new FakeDaemon(), ['chart', 'template', 'shop', chart, ...flags, ...more]);
    const { out: documents, err } = await show();
    t.is(err, '');
    let out = documents;
    for (const path of others[name] ?? []) out += `--- ${path}\n${(await show('-s', path)).out}`;
    if (process.env['UPDATE'] === '1') writeFileSync(golden, out);
    t.is(out, readFileSync(golden, 'utf8'));
  });

  test(`${name} passes lint, and has a README and a schema`, async (t) => {
    const { code, out } = await tsctl(new FakeDaemon(), [
      'chart',
      'lint',
      '--strict',
      chart,
      ...flags,
    ]);
    t.deepEqual(
      { code, out },
      { code: 0, out: `==> Linting ${chart}\n\n1 chart(s) linted, 0 chart(s) failed\n` },
    );
    t.regex(readFileSync(join(chart, 'README.md'), 'utf8'), /tsctl chart install/);
    t.true(existsSync(join(chart, 'values.schema.json')));
  });
}
