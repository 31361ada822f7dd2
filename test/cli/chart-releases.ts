/** What `tsctl chart install` and `upgrade` send to the managers. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { ClusterError } from '#lib';
import {
  ControlService,
  DeployStackResponse,
  GetStackResponse,
  RemoveStackResponse,
  Stack,
  StackSpec,
  StackState,
  StackStatus,
} from '#proto';
import type { DeployStackRequest } from '#proto';
import { chartFolder } from '#test/_support/chart-folder';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { aManager } from '#test/_support/stack-cli';

const files = {
  'values.yaml': 'image: postgres\npassword: ""\nsize: 1\n',
  'values.schema.json':
    '{"properties":{"password":{"type":"string","maxLength":8,"writeOnly":true},"size":{"type":"integer"}}}',
  'templates/db.yaml':
    'services: {db: {image: "{{ .Values.image }}", labels: {size: "{{ .Values.size }}"}, secrets: [password]}}\n' +
    'secrets: {password: {file: ./password}}\n',
  'templates/password': '{{ required "set password" .Values.password }}\n',
  'templates/tests/query.yaml': 'services: {try: {image: psql, command: "true"}}\n',
  'templates/NOTES.txt': 'revision {{ .Release.Revision }}',
};

/** A manager that remembers the last deployment. */
class Manager extends FakeDaemon {
  spec: StackSpec | undefined;
  request: DeployStackRequest | undefined;

  constructor() {
    super();
    this.on(ControlService.getStack, () => {
      const { spec } = this;
      if (spec === undefined) throw new ClusterError('NOT_FOUND', 'stack db not found');
      const secrets = spec.secrets.map((one) => ({ ...one, data: new Uint8Array(0) }));
      const status = StackStatus.create({ state: StackState.DEPLOYED });
      const stack = Stack.create({ name: 'db', revision: 4, status });
      return GetStackResponse.create({ stack, spec: { ...spec, secrets } });
    });
    this.on(ControlService.deployStack, (request) => {
      this.request = request;
      this.spec = StackSpec.create(request.spec);
      return DeployStackResponse.create({ stack: Stack.create({ name: 'db', revision: 1 }) });
    });
  }
}

test('a release is a stack with its chart, its values and its tests', async (t) => {
  const { chart } = chartFolder(t, 'db', files);
  const manager = new Manager();
  const set = ['--set', 'password=hunter2,size=3'];
  const { code, out, err } = await tsctl(manager, ['chart', 'install', 'db', chart, '-d', ...set]);
  t.deepEqual([code, err], [0, '']);
  t.regex(out, /Release db is installed in the background: db 1\.0\.0\n\nrevision 1\n$/);
  const { spec, request } = manager;
  t.like(request, { revision: 0, isPruning: true, keepsFailed: false });
  t.deepEqual(
    spec?.services.map(({ name }) => name),
    ['db_db'],
  );
  t.deepEqual(
    spec?.tests.map(({ name, mode }) => [name, mode?.kind]),
    [['db_try', 'replicatedJob']],
  );
  t.is(Buffer.from(spec?.secrets[0]?.data ?? []).toString(), 'hunter2\n');
  t.like(spec?.chart, { name: 'db', version: '1.0.0' });
  t.notRegex(spec?.chart?.values ?? '', /hunter2/);
  t.regex(
    (await tsctl(manager, ['chart', 'install', 'db', chart, ...set])).err,
    /release db already exists/,
  );
});

test('an upgrade reuses values, and keeps secrets that the cluster does not return', async (t) => {
  const { chart } = chartFolder(t, 'db', files);
  const manager = new Manager();
  const ask = (...args: readonly string[]) => tsctl(manager, ['chart', ...args, '-d']);
  await ask('install', 'db', chart, '--set', 'password=hunter2,size=3');
  const upgrade = await ask('upgrade', 'db', chart, '--reuse-values', '--set', 'image=other');
  t.deepEqual([upgrade.code, upgrade.err], [0, '']);
  t.like(manager.request, { revision: 4 });
  t.like(manager.spec?.secrets[0], { isKept: true, data: new Uint8Array(0) });
  const again = ['upgrade', 'db', chart, '--reset-then-reuse-values', '--set', 'image=other'];
  t.is((await ask(...again)).code, 0);
  const { labels = {}, image } = manager.spec?.services[0]?.task?.containers[0] ?? {};
  t.deepEqual([labels['size'], image], ['3', 'other']);
  // Without values, an upgrade keeps them; with some, it starts from the defaults.
  t.is((await ask('upgrade', 'db', chart)).code, 0);
  t.regex((await ask('upgrade', 'db', chart, '--set', 'size=2')).err, /set password/);
  writeFileSync(
    join(chart, 'templates/more.yaml'),
    'x-p: {{ .Values.password }}\nservices: {db: {hostname: "{{ .Values.password }}"}}\n',
  );
  t.regex((await ask('upgrade', 'db', chart)).err, /cannot reuse a secret value/);
});

test('stacks that were not installed from a chart are left alone', async (t) => {
  const { chart } = chartFolder(t, 'db', files);
  const manager = new Manager();
  manager.spec = StackSpec.create({ name: 'db' });
  for (const args of [
    ['upgrade', 'db', chart],
    ['uninstall', 'db'],
    ['rollback', 'db'],
    ['test', 'db'],
  ])
    t.regex(
      (await tsctl(manager, ['chart', ...args])).err,
      /was not installed from a chart: use 'tsctl stack'/,
    );
});

test('a missing release does not prevent uninstalling the others', async (t) => {
  const { chart } = chartFolder(t, 'db', files);
  const manager = new Manager();
  await tsctl(manager, ['chart', 'install', 'db', chart, '-d', '--set', 'password=a']);
  const { spec } = manager;
  const removed: string[] = [];
  manager
    .on(ControlService.getStack, ({ ref }) => {
      if (ref !== 'db') throw new ClusterError('NOT_FOUND', `stack ${ref} not found`);
      return GetStackResponse.create({ stack: Stack.create({ name: ref }), spec });
    })
    .on(ControlService.removeStack, ({ ref }) => {
      removed.push(ref);
      return RemoveStackResponse.create();
    });
  const { code, err } = await tsctl(manager, ['chart', 'uninstall', '-d', 'db', 'old']);
  t.deepEqual([code, err], [1, "tsctl: release old not found: see 'tsctl chart ls'\n"]);
  t.deepEqual(removed, ['db']);
});

test("a manager's refusal names the template and the attribute", async (t) => {
  const template = 'services:\n  web:\n    image: a\n    cpu_shares: 999999\n';
  const { chart } = chartFolder(t, 'db', { 'templates/web.yaml': template });
  const manager = await aManager();
  const { code, err } = await tsctl(manager, ['chart', 'install', 'db', chart, '-d']);
  t.regex(err, /templates\/web.yaml\S*4:\d+: services.web.cpu_shares: is 999999/);
  t.is(code, 1);
});
