/** The alerts of the prometheus chart, with the series in `test/charts/prometheus-alerts.yaml`. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import test from 'ava';

const project = join(import.meta.dirname, '../..');

test('alerts fire when they should, and not on healthy nodes', async (t) => {
  const series = join(project, 'test/charts/prometheus-alerts.yaml');
  const { stdout } = await promisify(execFile)('promtool', ['test', 'rules', series]);
  t.regex(stdout, /SUCCESS/);
});

test('alerts, dashboard and documentation name metrics that exist', (t) => {
  const read = (path: string): string => readFileSync(join(project, path), 'utf8');
  const known = new Set(read('test/compatibility/metrics.txt').match(/^tessera_\w+/gm));
  const used = ['alerts.yaml', 'dashboard.html']
    .map((name) => read(`charts/prometheus/files/${name}`))
    .concat(
      [
        'guides/operations',
        'guides/cluster-backups',
        'concepts/security',
        'guides/etcd',
        'guides/registries',
      ].map((page) => read(`docs/${page}.md`)),
    )
    .flatMap((text) => text.match(/\btessera_[a-z]\w+/g) ?? []);
  t.true(used.length > 10);
  t.deepEqual(
    used.filter((name) => !known.has(name)),
    [],
  );
});
