import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { Config, ControlService, FileUser, GetConfigResponse, GetSecretResponse } from '#proto';
import { ListSecretsResponse, Meta, RotateSecretResponse, Secret, SecretSpec } from '#proto';
import type { CreateConfigRequest, RotateSecretRequest, ServiceSpec } from '#proto';
import { UsageError } from '#lib';
import { parseFileReference } from '#spec/service/settings/lists';
import { serviceFromFile, specFromFlags, changedSpec } from '#cli/service/flag-spec';
import { FakeDaemon, startMs, tsctl } from '#test/_support/fake-cli';

const meta = Meta.create({ createdAtMs: startMs - 7_200_000 });
const spec = SecretSpec.create({ name: 'db', labels: { team: 'web' } });
const secret = Secret.create({ id: 's1', meta, spec, revision: 2 });

async function fileWith(t: ExecutionContext, content: Uint8Array): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'secrets-'));
  t.teardown(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'file'), content);
  return join(folder, 'file');
}

test('create and rotate send the bytes of the file', async (t) => {
  const content = Buffer.from([0, 255, 10, 13]);
  const path = await fileWith(t, content);
  const users = ['web', 'api'].map((serviceName) => FileUser.create({ serviceName, revision: 2 }));
  const daemon = new FakeDaemon()
    .on(ControlService.createConfig, () => ({ config: Config.create({ id: 'c1' }) }))
    .on(ControlService.rotateSecret, () => RotateSecretResponse.create({ secret, users }));
  const created = await tsctl(daemon, ['config', 'create', '-l', 'a=b', 'app', path]);
  t.deepEqual(created, { code: 0, out: 'c1\n', err: '' });
  const rotated = await tsctl(daemon, ['secret', 'rotate', 'db', path]);
  t.deepEqual(rotated, { code: 0, out: 's1\n', err: 'Services being updated: web, api\n' });
  const [create, rotate] = daemon.requests.map(({ request }) => request);
  t.like(create as CreateConfigRequest, { spec: { name: 'app', labels: { a: 'b' } } });
  t.deepEqual(Buffer.from((create as CreateConfigRequest).data), content);
  t.deepEqual(Buffer.from((rotate as RotateSecretRequest).data), content);
  const missing = await tsctl(daemon, ['secret', 'create', 'x', `${path}.none`]);
  t.is(missing.code, 2);
  t.regex(missing.err, /no such file/);
});

test('ls filters by label, and inspect of a secret has no data', async (t) => {
  const other = Secret.create({
    id: 's2',
    meta,
    spec: SecretSpec.create({ name: 'a' }),
    revision: 1,
  });
  const users = [FileUser.create({ serviceName: 'web', revision: 1 })];
  const daemon = new FakeDaemon()
    .on(ControlService.listSecrets, () => ListSecretsResponse.create({ secrets: [secret, other] }))
    .on(ControlService.getSecret, () => GetSecretResponse.create({ secret, users }));
  const list = await tsctl(daemon, ['secret', 'ls']);
  t.regex(
    list.out,
    /^ID +NAME +REVISION +CREATED\ns2 +a +1 +2 hours ago\ns1 +db +2 +2 hours ago\n$/,
  );
  const named = ['secret', 'ls', '-f', 'label=team', '--format', '{{.Name}} {{.Labels.team}}'];
  t.is((await tsctl(daemon, named)).out, 'db web\n');
  const [shown] = JSON.parse((await tsctl(daemon, ['secret', 'inspect', 'db'])).out) as object[];
  t.like(shown, { id: 's1', spec: { name: 'db' }, revision: 2 });
  t.false('data' in (shown ?? {}));
  const pretty = await tsctl(daemon, ['secret', 'inspect', '--pretty', 'db']);
  t.regex(pretty.out, /^Services: {3}web \(revision 1\)$/m);
});

test('inspect shows the content of a config', async (t) => {
  const data = Buffer.from('listen 80\n');
  const config = Config.create({ id: 'c1', meta, spec, revision: 1, data });
  const daemon = new FakeDaemon().on(ControlService.getConfig, () =>
    GetConfigResponse.create({ config }),
  );
  t.regex((await tsctl(daemon, ['config', 'inspect', 'app'])).out, /"data": "bGlzdGVuIDgwCg=="/);
  t.regex((await tsctl(daemon, ['config', 'inspect', '--pretty', 'app'])).out, /\nlisten 80\n/);
});

test('--secret has a short and a long form', (t) => {
  const parse = (text: string) => parseFileReference('--secret', text);
  t.like(parse('db'), { source: 'db', target: '', uid: 0, gid: 0 });
  t.is(parse('db').mode, undefined);
  const long = 'source=db,target=/etc/pw,uid=7,gid=8,mode=0400';
  t.like(parse(long), { source: 'db', target: '/etc/pw', uid: 7, gid: 8, mode: 0o400 });
  for (const [text, reason] of [
    ['', /name missing/],
    ['target=x', /source is missing/],
    ['source=db,mode=9', /mode must be octal/],
    ['source=db,uid=me', /uid/],
    ['source=db,dst=x', /unknown field 'dst': use source, target, uid, gid, mode/],
  ] as const)
    t.regex(t.throws(() => parse(text), { instanceOf: UsageError }).message, reason);
});

test('update replaces a secret of a stored spec by name or target', (t) => {
  const sources = { env: {}, readFile: () => '' };
  const filed = serviceFromFile(
    'web.yaml',
    'image: app\nsecret: [db, key]\nconfig: app.conf\n',
    {},
  );
  const first = specFromFlags('app', [], filed.flags, sources);
  const container = first.task?.containers[0];
  t.is(container?.configs[0]?.source, 'app.conf');
  // As the cluster stores it.
  const secrets = container?.secrets.map((one) => ({ ...one, name: one.source, source: 'id' }));
  const containers = container === undefined ? [] : [{ ...container, secrets: secrets ?? [] }];
  const stored: ServiceSpec = { ...first, task: first.task && { ...first.task, containers } };
  const changed = changedSpec(
    stored,
    { secretRm: ['key'], secretAdd: ['source=db2,target=db'], configRm: ['app.conf'] },
    {},
  );
  t.like(changed.task?.containers[0], { configs: [] });
  t.like(changed.task?.containers[0]?.secrets, [{ source: 'db2', name: '', target: 'db' }]);
  t.is(changed.task?.containers[0]?.secrets.length, 1);
  t.throws(() => changedSpec(stored, { secretRm: ['none'] }, {}), { message: /it has db, key/ });
});
