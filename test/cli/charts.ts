/** `tsctl chart` without a cluster: template, lint, package, push and pull. */
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { ClusterError } from '#lib';
import { ControlService } from '#proto';
import { chartFolder } from '#test/_support/chart-folder';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { startRegistry, whyNoRegistry } from '#test/_support/real-registry';

const run = (...args: readonly string[]) => tsctl(new FakeDaemon(), ['chart', ...args]);

const service = 'services:\n  {{ .Chart.Name }}:\n    image: {{ .Values.image }}\n';
const simple = { 'values.yaml': 'image: nginx\n', 'templates/web.yaml': service };

test('template prints Compose documents, in which dollar signs are escaped', async (t) => {
  const { chart } = chartFolder(t, 'web', {
    ...simple,
    'templates/_helpers.tpl': '{{define "web.x"}}x{{end}}',
    'templates/off.yaml': '{{if .Values.on}}services: {}{{end}}\n# nothing',
    'templates/NOTES.txt': 'read me',
    'templates/tests/try.yaml': 'services: {try: {image: "{{ .Release.Name }}"}}',
  });
  t.deepEqual(await run('template', 'shop', chart, '--set', 'image=a$b'), {
    code: 0,
    out:
      '---\n# Source: web/templates/web.yaml\nservices:\n  web:\n    image: a$$b\n' +
      '---\n# Source: web/templates/tests/try.yaml\nservices: {try: {image: "shop"}}\n',
    err: '',
  });
  const only = await run('template', chart, '--skip-tests', '-s', 'templates/web.yaml');
  t.is(only.out, '---\n# Source: web/templates/web.yaml\nservices:\n  web:\n    image: nginx\n');
  t.regex((await run('template', chart, '-s', 'templates/gone.yaml')).err, /renders no such file/);
});

test("templates read the chart's files, and dependency templates read their own values", async (t) => {
  const { chart } = chartFolder(t, 'shop', {
    'Chart.yaml':
      'apiVersion: v2\nname: shop\nversion: 1.0.0\ndependencies: [{name: db, version: 1.x, repository: "file://../db"}]\n',
    'values.yaml': 'db: {image: postgres}\n',
    'conf/a.conf': 'A',
    'conf/b.conf': 'B',
    'templates/shop.yaml':
      'x-a: {{ .Files.Get "conf/a.conf" }}\nx-all: {{ range $p, $_ := .Files.Glob "conf/*" }}{{ base $p }} {{ end }}\nx-t: {{ .Template.Name }}\n',
    '../db/Chart.yaml': 'apiVersion: v2\nname: db\nversion: 1.4.0\n',
    '../db/values.yaml': 'image: none\n',
    '../db/templates/db.yaml': service,
  });
  const { out, err } = await run('template', chart);
  t.is(err, '');
  t.is(
    out,
    '---\n# Source: shop/charts/db/templates/db.yaml\nservices:\n  db:\n    image: postgres\n' +
      '---\n# Source: shop/templates/shop.yaml\nx-a: A\nx-all: a.conf b.conf \nx-t: shop/templates/shop.yaml\n',
  );
});

test('chart files can be read as lines, configs and secrets', async (t) => {
  const { chart } = chartFolder(t, 'shop', {
    'conf/a.conf': 'one\ntwo\n',
    'templates/.shop.yaml.swp': '{{',
    'templates/shop.yaml':
      'x-lines: {{ .Files.Lines "conf/a.conf" | toJson }}\nx-none: {{ .Files.Lines "gone" | toJson }}\n' +
      'x-config:\n{{ (.Files.Glob "conf/*").AsConfig | indent 2 }}\n' +
      'x-secret: { {{- (.Files.Glob "conf/*").AsSecrets -}} }\nx-values: {{ toJson .Values.AsMap }}\n',
  });
  const { out, err } = await run('template', chart, '--set', 'a=1');
  t.is(err, '');
  t.is(
    out,
    '---\n# Source: shop/templates/shop.yaml\nx-lines: ["one","two"]\nx-none: []\n' +
      'x-config:\n  a.conf: |\n    one\n    two\n' +
      'x-secret: {a.conf: b25lCnR3bwo=}\nx-values: {"a":1,"global":{}}\n',
  );
});

test('--show-only selects a file of the chart itself, or files by pattern', async (t) => {
  const { chart } = chartFolder(t, 'shop', {
    'charts/db/Chart.yaml': 'apiVersion: v2\nname: db\nversion: 1.0.0\n',
    'charts/db/templates/x.yaml': 'x-a: db',
    'templates/x.yaml': 'x-a: shop',
  });
  t.regex((await run('template', chart, '-s', 'templates/x.yaml')).out, /x-a: shop\n$/);
  t.regex((await run('template', chart, '-s', 'charts/*/templates/x*')).out, /x-a: db\n$/);
});

test('among duplicate definitions, the shallowest folder wins, then the first by name', async (t) => {
  const definition = (text: string): string => `{{define "name"}}${text}{{end}}`;
  const files = {
    'charts/db/Chart.yaml': 'apiVersion: v2\nname: db\nversion: 1.0.0\n',
    'charts/db/templates/_a.tpl': definition('db'),
    'templates/more/_a.tpl': definition('inner'),
    'templates/shop.yaml': 'x-name: {{ include "name" . }}\n',
  };
  const nameIn = async (more: Readonly<Record<string, string>>): Promise<string> =>
    (await run('template', chartFolder(t, 'shop', { ...files, ...more }).chart)).out;
  t.regex(await nameIn({}), /x-name: inner\n/);
  const own = { 'templates/_b.tpl': definition('b'), 'templates/_c.tpl': definition('c') };
  t.regex(await nameIn(own), /x-name: b\n/);
});

test('values come from files, then flags; invalid input is a usage error', async (t) => {
  const { top, chart } = chartFolder(t, 'web', {
    'templates/x.yaml': 'x-v: {{ toJson .Values }}\n',
    'values.yaml': 'a: 1\nb: {c: 1, d: 1}\n',
  });
  writeFileSync(join(top, 'one.yaml'), 'b: {c: 2}\ne: 2\n');
  writeFileSync(join(top, 'two.yaml'), 'e: 3\n');
  writeFileSync(join(top, 'text'), 'x,y=z\n');
  const files = ['-f', join(top, 'one.yaml'), '-f', join(top, 'two.yaml')];
  const flags = ['--set', 'a=4', '--set-string', 's=1', '--set-file', `f=${join(top, 'text')}`];
  const { out } = await run('template', chart, ...files, ...flags);
  t.regex(out, /x-v: \{"a":4,"b":\{"c":2,"d":1\},"e":3,"f":"x,y=z\\n","global":\{\},"s":"1"\}/);
  const text = join(top, 'text');
  const more = await run('template', chart, '--set-file', `b.x\\.y=${text},l={${text}}`);
  t.regex(more.out, /"b":\{"c":1,"d":1,"x\.y":"x,y=z\\n"\},"global":\{\},"l":\["x,y=z\\n"\]\}/);
  t.like(await run('template', chart, '--set', 'a'), {
    code: 2,
    err: 'tsctl: --set a has no value: use KEY=VALUE\n',
  });
  t.like(await run('template', join(top, 'none')), {
    code: 1,
    err: `tsctl: ${top}/none: no such directory or archive\n`,
  });
  t.like(await run('template', 'https://example.org/web.tgz'), { code: 1 });
});

test('lint lists problems, and fails on errors', async (t) => {
  const good = chartFolder(t, 'web', { ...simple, 'values.schema.json': '{}' });
  t.like(await run('lint', good.chart), {
    code: 0,
    out: `==> Linting ${good.chart}\n[INFO] Chart.yaml: a description is recommended\n\n1 chart(s) linted, 0 chart(s) failed\n`,
  });
  const bad = chartFolder(t, 'web', { 'templates/web.yaml': 'services:\n  {{ .Values.a.b }}\n' });
  const { code, out, err } = await run('lint', good.chart, bad.chart, '--quiet');
  t.is(code, 1);
  t.regex(
    out,
    /\[ERROR\] template: web\/templates\/web\.yaml:2:12: .*nil pointer evaluating \.b\n/,
  );
  t.is(err, 'tsctl: 2 chart(s) linted, 1 chart(s) failed\n');
});

test('lint names the values that a chart needs', async (t) => {
  const { chart } = chartFolder(t, 'db', {
    'templates/db.yaml': 'x-p: {{ required "set password" .Values.password }}\n',
  });
  const { code, out } = await run('lint', chart);
  t.is(code, 0);
  t.regex(out, /\[INFO\] templates: needs values: set password\n/);
  t.like(await run('template', chart), { code: 1 });
  const wrong = chartFolder(t, 'db', { 'templates/db.yaml': 'x-p: {{ required "set it" }}\n' });
  t.regex((await run('lint', wrong.chart)).out, /\[ERROR\] .*db\.yaml:1:8: .*wrong number of args/);
});

test('unsupported attributes are reported with their location in the rendered files', async (t) => {
  const { chart } = chartFolder(t, 'db', {
    'templates/db.yaml':
      'services:\n  a: {image: a, gpus: all}\n  b: {image: b, use_api_socket: true}\n',
  });
  const { out } = await run('lint', chart);
  t.regex(out, /^\[ERROR\] db\/templates\/db\.yaml:2:23: services\.a\.gpus: not supported/m);
  t.regex(
    out,
    /^\[ERROR\] db\/templates\/db\.yaml:3:33: services\.b\.use_api_socket: not supported/m,
  );
});

test('a package includes dependencies, omits ignored files, and is reproducible', async (t) => {
  const { top, chart } = chartFolder(t, 'shop', {
    'Chart.yaml':
      '# The shop.\napiVersion: v2\nname: shop\nversion: 1.0.0\ndependencies: [{name: db, version: 1.x, repository: "file://../db"}]\n',
    'templates/shop.yaml': 'x-n: {{ range $p, $_ := .Files }}{{ $p }} {{ end }}\n',
    '.helmignore': '# comment\n*.log\n/notes/\n!keep.log\n',
    'a.log': '',
    'deep/keep.log': '',
    'notes/x': '',
    'deep/notes/x': '',
    '../db/Chart.yaml': 'apiVersion: v2\nname: db\nversion: 1.4.0\n',
    '../db/templates/db.yaml': 'services: {db: {image: a}}',
  });
  const flags = ['-d', top, '--version', '1.1.0', '--app-version', '7'];
  const first = await run('package', chart, ...flags);
  const archive = join(top, 'shop-1.1.0.tgz');
  t.is(first.out, `Successfully packaged chart and saved it to: ${archive}\n`);
  const bytes = readFileSync(archive);
  await run('package', chart, ...flags);
  t.deepEqual(readFileSync(archive), bytes);
  const { out } = await run('template', archive);
  t.regex(out, /# Source: shop\/charts\/db\/templates\/db\.yaml/);
  t.regex(out, /x-n: \.helmignore deep\/keep\.log deep\/notes\/x\n/);
});

test('files outside the chart and broken archives are rejected', async (t) => {
  const { top, chart } = chartFolder(t, 'web', simple);
  writeFileSync(join(top, 'secret'), 'x');
  symlinkSync('../secret', join(chart, 'link'));
  t.regex((await run('template', chart)).err, /link: the symlink points outside the chart/);
  writeFileSync(join(top, 'web.tgz'), 'no archive');
  t.like(await run('template', join(top, 'web.tgz')), { code: 1 });
  mkdirSync(join(top, 'empty'));
  t.regex(
    (await run('template', join(top, 'empty'))).err,
    /empty is not a chart: it has no Chart\.yaml/,
  );
});

test("push and pull authenticate with docker's credentials", async (t) => {
  t.is(whyNoRegistry(), undefined);
  const registry = await startRegistry();
  t.teardown(() => registry.stop());
  const { top, chart } = chartFolder(t, 'web', simple);
  const auth = Buffer.from(`${registry.username}:${registry.password}`).toString('base64');
  writeFileSync(join(top, 'config.json'), JSON.stringify({ auths: { [registry.host]: { auth } } }));
  writeFileSync(join(top, 'ca.pem'), registry.caPem);
  const env = { DOCKER_CONFIG: top };
  const ask = (...args: readonly string[]) =>
    tsctl(new FakeDaemon(), ['chart', ...args, '--ca-file', join(top, 'ca.pem')], { env });
  const home = `oci://${registry.host}/charts`;
  for (const version of ['1.0.0', '1.2.0+build.1', '2.0.0-beta']) {
    await run('package', chart, '-d', top, '--version', version);
    const pushed = await ask('push', join(top, `web-${version}.tgz`), home);
    t.is(pushed.err, '');
    t.regex(pushed.out, /^Pushed: .*\/charts\/web:.*\nDigest: sha256:[0-9a-f]{64}\n$/);
  }
  const newest = await ask('pull', `${home}/web`, '-d', join(top, 'new'));
  t.regex(newest.out, /web:1\.2\.0_build\.1\n/);
  t.deepEqual(
    readFileSync(join(top, 'new/web-1.2.0+build.1.tgz')),
    readFileSync(join(top, 'web-1.2.0+build.1.tgz')),
  );
  await ask('pull', `${home}/web`, '--version', '~1.0', '--untar', '-d', join(top, 'new'));
  t.true(existsSync(join(top, 'new/web/templates/web.yaml')));
  t.regex((await ask('template', `${home}/web`, '--version', '1.0.0')).out, /image: nginx/);
  t.regex(
    (await ask('pull', `${home}/web`, '--version', '^3')).err,
    /has no version \^3; available versions: /,
  );
  t.regex((await ask('pull', `${home}/none`)).err, /none: not found/);
  const stranger = ['chart', 'pull', `${home}/web`, '--insecure-skip-tls-verify'];
  t.regex(
    (await tsctl(new FakeDaemon(), stranger)).err,
    /denied access to charts\/web: .* log in with 'docker login /,
  );
  t.regex((await run('pull', `${home}/Web`)).err, /use oci:\/\/HOST/);
});

test('ls leaves out a release that is removed while it reads', async (t) => {
  const { listStacks, listStackRevisions, getStack } = ControlService;
  const daemon = new FakeDaemon()
    .on(listStacks, () =>
      listStacks.response.create({ stacks: [{ name: 'gone' }, { name: 'web' }] } as never),
    )
    .on(getStack, () => getStack.response.create())
    .on(listStackRevisions, ({ ref }) => {
      if (ref === 'gone') throw new ClusterError('NOT_FOUND', 'stack gone not found');
      return listStackRevisions.response.create({ revisions: [{ chart: {} }] } as never);
    });
  t.like(await tsctl(daemon, ['chart', 'ls', '-q']), { code: 0, out: 'web\n' });
});
