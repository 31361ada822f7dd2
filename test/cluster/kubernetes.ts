/** `apply -f` and Kubernetes charts, with simulated containers. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { connectTo } from '#client/client-io';
import { listServices } from '#client/lists';
import { ClusterError } from '#lib';
import { ControlService } from '#proto';
import type { ServiceSpec } from '#proto';
import type { Connection } from '#client/connection';
import { keyLabel } from '#spec/namespace';
import { chartFolder } from '#test/_support/chart-folder';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { object as manifest, service, workload, yamlOf } from '#test/_support/manifests';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

let lab: SimulatedLab;
let connection: Connection;
/** The images of the containers that were started, in order. */
const started: string[] = [];

test.before('a lab of one host', async () => {
  lab = await SimulatedLab.up(1);
  const { socket, runtime } = lab.daemon('host1');
  connection = connectTo({ host: `unix://${socket}` });
  const seen = new Set<string>();
  if (runtime !== undefined)
    runtime.behaviourOf = ({ id, image }) => {
      const name = /([\w-]+):\w+/.exec(image.split('/').at(-1) ?? '')?.[1] ?? image;
      if (seen.size < seen.add(id).size) started.push(name);
      if (!name.includes('job')) return { stopAfterMs: 1 };
      return { exitAfterMs: 50, exitCode: name.includes('bad') ? 1 : 0 };
    };
});

test.after.always(async () => {
  connection.close();
  await lab.close();
});

const object = (kind: string, name: string, rest: string, annotations = ''): string => {
  const version = { Deployment: 'apps/v1', Job: 'batch/v1' }[kind] ?? 'v1';
  return `---\napiVersion: ${version}\nkind: ${kind}\nmetadata: {name: "${name}", annotations: {${annotations}}}\n${rest}\n`;
};

const deployment = (name: string, container = '', pod = ''): string =>
  object(
    'Deployment',
    name,
    `spec:
  selector: {matchLabels: {app: ${name}} }
  template:
    metadata: {labels: {app: ${name}} }
    spec: {containers: [{name: main, image: "${name}:1", ${container}}], ${pod}}`,
  );

const hook = (name: string, events: string, weight = 0): string =>
  object(
    'Job',
    name,
    `spec: {backoffLimit: 0, template: {spec: {restartPolicy: Never, containers: [{name: main, image: "${name}:1"}]} } }`,
    `helm.sh/hook: "${events}", helm.sh/hook-weight: "${weight}"`,
  );

const fromSecret = (name: string): string =>
  `env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: ${name}, key: password} } }]`;

const withoutDifferences = <T extends { readonly stderr: string }>(result: T): T => ({
  ...result,
  stderr: result.stderr.replace(/^tsctl: warning: differs from Kubernetes: .*\n/m, ''),
});

async function specsOf(stack: string): Promise<Record<string, ServiceSpec>> {
  const { services } = await listServices(connection);
  return Object.fromEntries(
    services.flatMap(({ spec, isRemoving }) =>
      !isRemoving && spec?.name.startsWith(`${stack}_`) ? [[spec.name, spec]] : [],
    ),
  );
}

async function secretsOf(name: string): Promise<Record<string, string>> {
  const { secrets } = await connection.call(ControlService.readStackSecrets, { name });
  return Object.fromEntries(
    secrets.flatMap(({ spec, data }) =>
      spec?.labels[keyLabel] ? [[spec.name, Buffer.from(data).toString()]] : [],
    ),
  );
}

function filesOf(t: ExecutionContext, files: Record<string, string>): (name: string) => string {
  const { chart } = chartFolder(t, 'files', files);
  return (name) => join(chart, name);
}

test('a dry run names the floating address that a load balancer asks for', async (t) => {
  const spec =
    'spec: {type: LoadBalancer, loadBalancerIP: 192.0.2.7, selector: {app: lb}, ports: [{port: 8099}]}';
  const at = filesOf(t, { 'lb.yaml': deployment('lb') + object('Service', 'lb', spec) });
  const { stderr } = await lab.tryTsctl(['apply', '-f', at('lb.yaml'), '-n', 'lb', '--dry-run']);
  t.regex(stderr, /would create the floating address 192\.0\.2\.7/);
});

test('long: a second file adds to the first, until --prune', async (t) => {
  const at = filesOf(t, {
    'all/web.yaml':
      deployment('web', fromSecret('key')) + object('Secret', 'key', 'stringData: {password: one}'),
    'all/service.yaml': object(
      'Service',
      'front',
      'spec: {selector: {app: web}, ports: [{port: 80}]}',
    ),
    'cache.yaml': deployment('cache'),
    two: 'two',
  });
  const apply = (file: string, ...flags: string[]) =>
    lab.tryTsctl(['apply', '-f', at(file), '-n', 'shop', ...flags]);
  t.like(withoutDifferences(await apply('all/web.yaml', '--dry-run')), { code: 2, stderr: '' });
  t.deepEqual(await specsOf('shop'), {});
  t.like(withoutDifferences(await apply('all/web.yaml', '-d')), { code: 0, stderr: '' });
  await lab.tsctl(['service', 'scale', '-d', 'shop_web=2']);
  await lab.tsctl(['secret', 'rotate', 'shop_key.password', at('two')]);
  t.like(withoutDifferences(await apply('all/service.yaml', '-d')), { code: 0, stderr: '' });
  t.like(withoutDifferences(await apply('cache.yaml', '-d')), { code: 0, stderr: '' });
  t.like(await specsOf('shop'), {
    shop_web: {
      endpoint: { dnsNames: [{ name: 'front' }] },
      mode: { replicated: { replicas: 2 } },
    },
    shop_cache: { name: 'shop_cache' },
  });
  t.deepEqual(await secretsOf('shop'), { 'shop_key.password': 'two' });
  t.like(await apply('cache.yaml', '-d'), { stdout: 'Nothing has changed\n' });
  t.regex((await apply('all', '--name', 'other', '-d')).stderr, /already has a Service front/);
  t.regex(
    (await lab.tryTsctl(['apply', '-f', at('all'), '--name', 'shop', '-n', 'x'])).stderr,
    /is in namespace shop/,
  );
  t.is((await apply('all', '--prune', '-q')).code, 0);
  await poll('pruned', async () => Object.keys(await specsOf('shop')).join() === 'shop_web');
  await lab.tsctl(['stack', 'rollback', '-d', 'shop', '--to', '3']);
  await apply('all/service.yaml', '-q');
  t.deepEqual(Object.keys(await specsOf('shop')).toSorted(), ['shop_cache', 'shop_web']);
});

test('a Secret may come from another stack of the namespace, or from secret create', async (t) => {
  const at = filesOf(t, {
    'secret.yaml': object('Secret', 'shared', 'stringData: {password: one}'),
    'app.yaml': deployment('app', fromSecret('shared')),
  });
  const apply = (file: string, name: string, namespace: string) =>
    lab.tryTsctl(['apply', '-d', '-f', at(file), '--name', name, '-n', namespace]);
  const secretOf = async (stack: string) =>
    (await specsOf(stack))[`${stack}_app`]?.task?.containers[0]?.secrets[0]?.name;
  await apply('secret.yaml', 'keys', 'one');
  await apply('app.yaml', 'first', 'one');
  t.is(await secretOf('first'), 'keys_shared.password');
  writeFileSync(at('secret.yaml'), object('Secret', 'shared', 'stringData: {password: two}'));
  t.regex(
    (await apply('secret.yaml', 'keys', 'one')).stderr,
    /first_app keeps the earlier data of secret keys_shared\.password: deploy stack first again/,
  );
  t.regex(
    (await lab.tryTsctl(['chart', 'install', 'keys', at('.')])).stderr,
    /stack keys has the objects of 'tsctl apply -f'.*another name/,
  );
  // Its name would fit, but it belongs to a stack that has nothing to do with the namespace.
  await lab.tsctl([
    'secret',
    'create',
    '--label',
    'com.docker.stack.namespace=x',
    'shared.password',
    at('app.yaml'),
  ]);
  t.regex((await apply('app.yaml', 'second', 'two')).stderr, /app\.yaml:\d+.*shared/);
  await lab.tsctl(['secret', 'create', 'two_shared.password', at('app.yaml')]);
  await apply('app.yaml', 'second', 'two');
  t.is(await secretOf('second'), 'two_shared.password');
});

test('commands for Compose files and plans say what to do with a manifest', async (t) => {
  const file = filesOf(t, { 'web.yaml': deployment('web') })('web.yaml');
  for (const args of [
    ['stack', 'deploy', '-c', file, 'x'],
    ['apply', file],
  ])
    t.regex((await tsctl(new FakeDaemon(), args)).err, /manifest.*'tsctl apply -f/);
  t.regex(
    (await tsctl(new FakeDaemon(), ['stack', 'config', '-c', file, '-n', 'a'])).out,
    /^ {2}a_web:$/m,
  );
});

const database = {
  'templates/db.yaml':
    deployment(
      'db',
      `${fromSecret('db')}, args: ["{{ .Values.size }}"], volumeMounts: [{name: data, mountPath: /data}]`,
      'volumes: [{name: data, persistentVolumeClaim: {claimName: data} }]',
    ) + object('PersistentVolumeClaim', 'data', 'spec: {accessModes: [ReadWriteOnce]}'),
  'templates/secrets.yaml':
    '{{ $old := lookup "v1" "Secret" .Release.Namespace "db" }}\n' +
    object(
      'Secret',
      'db',
      'data: {password: "{{ if $old }}{{ $old.data.password }}{{ else }}{{ randAscii 40 | printf "a b%s" | b64enc }}{{ end }}"}',
    ) +
    object(
      'Secret',
      'once',
      'stringData: {password: "a {{ randAlpha 9 }}"}',
      'helm.sh/hook: pre-install',
    ) +
    object('Secret', 'naive', 'stringData: {password: "{{ randAlpha 9 }}"}'),
  'values.yaml': 'size: 1\n',
};

test('generated passwords survive an upgrade, a failed lookup and a new installation', async (t) => {
  const { chart } = chartFolder(t, 'db', database);
  await lab.tsctl(['chart', 'install', 'pg', chart, '-n', 'data']);
  const first = await secretsOf('pg');
  t.is(Object.keys(first).length, 3);
  const upgrade = ['chart', 'upgrade', 'pg', chart, '--set', 'size=2', '-d'];
  t.like(await lab.tryTsctl(upgrade), { code: 0 });
  t.deepEqual(await secretsOf('pg'), first);
  t.regex(
    (await lab.tryTsctl([...upgrade, '-i', '-n', 'other'])).stderr,
    /pg is in namespace data/,
  );
  t.regex(await lab.tsctl(['audit']), /ReadStackSecrets +stack pg/);

  for (const code of ['UNAVAILABLE', 'NOT_FOUND'] as const) {
    const call: Connection['call'] = (method, ...rest) =>
      (method as unknown) === ControlService.readStackSecrets
        ? Promise.reject(new ClusterError(code, 'no lookup'))
        : connection.call(method, ...rest);
    const parts = { connect: () => Promise.resolve({ ...connection, call }) };
    t.regex((await tsctl(new FakeDaemon(), upgrade, { parts })).err, /no lookup/);
  }

  await lab.tsctl(['chart', 'uninstall', 'pg']);
  const again = await lab.tryTsctl(['chart', 'install', 'pg', chart, '-n', 'next', '-d']);
  t.regex(
    again.stderr,
    /volumes of an earlier installation in namespace data \(pg_data\), and with its generated passwords/,
  );
  t.deepEqual(await secretsOf('pg'), first);

  // One that is also used elsewhere cannot be kept.
  writeFileSync(
    join(chart, 'templates/url.yaml'),
    deployment('other', 'args: ["{{ randAlpha 9 }}"]'),
  );
  const refused = await lab.tryTsctl(upgrade);
  t.is(refused.code, 1);
  t.regex(refused.stderr, /new password of Secret naive.*in the values.*--regenerate-secrets/);
  t.deepEqual(await secretsOf('pg'), first);
  t.regex(
    (await lab.tryTsctl([...upgrade, '--dry-run', '--regenerate-secrets'])).stderr,
    /Secret naive: the chart generates a new password/,
  );
  t.regex(await lab.tsctl(['chart', 'ls']), /APP VERSION +NAMESPACE\n(?:.*\n)*pg .* next\n/);
  t.regex(await lab.tsctl(['chart', 'ls', '--format', 'json']), /"namespace": ?"next"/);
});

test('new data in a Secret runs no finished Job or Pod again, but a new manifest does', async (t) => {
  const pod = (image: string): string =>
    `{restartPolicy: Never, containers: [{name: main, image: "${image}", envFrom: [{secretRef: {name: key} }]}]}`;
  const seed = (tag: number): string =>
    object('Job', 'seed', `spec: {template: {spec: ${pod(`seed-job:${tag}`)} } }`) +
    object('Pod', 'once', `spec: ${pod(`seed-job-pod:${tag}`)}`);
  const at = filesOf(t, {
    'one.yaml': seed(1) + object('Secret', 'key', 'stringData: {A: one}'),
    'key.yaml': object('Secret', 'key', 'stringData: {A: two, B: new}'),
    'two.yaml': seed(2),
  });
  const runsAfter = async (file: string): Promise<number> => {
    await lab.tsctl(['apply', '-q', '-f', at(file), '-n', 'seed']);
    await poll('finished', async () =>
      /Complete/.test((await lab.tsctl(['service', 'ps', 'seed_once'])).split('\n')[1] ?? ''),
    );
    return started.filter((one) => one.startsWith('seed-job')).length;
  };
  t.is(await runsAfter('one.yaml'), 2);
  t.is(await runsAfter('key.yaml'), 2);
  t.is((await specsOf('seed'))['seed_seed']?.task?.containers[0]?.secrets.length, 2);
  t.regex(
    (await lab.tryTsctl(['secret', 'rotate', 'seed_key.A', at('two.yaml')])).stderr,
    /updated: seed_seed\n.*earlier data: seed_once\n/,
  );
  t.is(await runsAfter('key.yaml'), 2);
  t.is(await runsAfter('two.yaml'), 4);
});

test('a node port that the cluster chose is not moved in silence', async (t) => {
  const front = (app: string): string =>
    object('Service', 'w', `spec: {type: NodePort, selector: {app: ${app}}, ports: [{port: 80}]}`);
  const at = filesOf(t, {
    'blue.yaml': deployment('blue') + deployment('green') + front('blue'),
    'green.yaml': front('green'),
  });
  const apply = (file: string) => lab.tryTsctl(['apply', '-d', '-f', at(file), '-n', 'two-tone']);
  t.like(withoutDifferences(await apply('blue.yaml')), { stderr: '' });
  await poll('a port', async () =>
    /:300\d\d/.test(await lab.tsctl(['stack', 'services', 'two-tone'])),
  );
  t.regex(
    (await apply('green.yaml')).stderr,
    /port (300\d\d) of two-tone_blue is closed, and two-tone_green gets another.*nodePort: \1/,
  );
});

test('long: hooks run by weight around the services, and a failed one stops the upgrade', async (t) => {
  const { chart } = chartFolder(t, 'site', {
    'templates/site.yaml': deployment('site').replace('site:1', 'site{{ .Values.version }}:1'),
    'templates/hooks.yaml':
      hook('site-job-a', 'pre-install', 5) +
      hook('site-job-b', 'pre-install,pre-upgrade', -1) +
      hook('site-job-c', 'post-install,post-upgrade') +
      hook('site-job-d', 'pre-delete') +
      hook('site-job-e', 'post-delete') +
      hook('site-job-r{{ .Values.version }}', 'pre-rollback') +
      hook('site-job-test', 'test') +
      `{{ if .Values.bad }}\n${hook('site-job-bad', 'pre-upgrade')}{{ end }}`,
  });
  const run = async (...args: string[]): Promise<[number, string]> => {
    const before = started.length;
    const { code } = await lab.tryTsctl(['chart', ...args]);
    const names = started.slice(before).filter((one) => one.startsWith('site'));
    return [code, names.join(' ').replaceAll('site-job-', '')];
  };
  t.deepEqual(await run('install', 'site', chart, '--set', 'version=1', '--wait'), [
    0,
    'b a site1 c',
  ]);
  t.deepEqual(await run('upgrade', 'site', chart, '--set', 'version=2', '--wait'), [
    0,
    'b site2 c',
  ]);
  t.deepEqual(await run('upgrade', 'site', chart, '--set', 'version=3,bad=true'), [1, 'b bad']);
  t.deepEqual(await run('test', 'site'), [0, 'test']);
  t.deepEqual(await run('rollback', 'site', '1'), [0, 'r1 site1']);
  t.deepEqual(await run('rollback', 'site'), [0, 'r2 site2']);
  t.deepEqual(await run('uninstall', 'site'), [0, 'd e']);
  t.deepEqual(await specsOf('site'), {});
});

test('long: a failed pre-delete hook keeps the release, unless hooks are skipped', async (t) => {
  const { chart } = chartFolder(t, 'guard', {
    'templates/all.yaml': deployment('guard') + hook('guard-job-bad', 'pre-delete'),
  });
  await lab.tsctl(['chart', 'install', '-d', '--no-hooks', 'guard', chart]);
  const { stderr } = await lab.tryTsctl(['chart', 'uninstall', 'guard']);
  t.regex(stderr, /hook guard_guard-job-bad failed: guard was not uninstalled/);
  t.deepEqual(Object.keys(await specsOf('guard')), ['guard_guard']);
  await lab.tsctl(['chart', 'uninstall', '--no-hooks', 'guard']);
  t.deepEqual(await specsOf('guard'), {});
});

test('long: a post-upgrade hook does not wait for pods that may need it, and new data for a pre-upgrade hook is reported', async (t) => {
  const early = hook('flow-job-a', 'pre-upgrade').replace(':1"', `:1", ${fromSecret('key')}`);
  const { chart } = chartFolder(t, 'flow', {
    'templates/all.yaml':
      deployment('flow') +
      object('Secret', 'key', 'stringData: {password: "v{{ .Release.Revision }}"}') +
      `{{ if .Release.IsUpgrade }}\n${early}${hook('flow-job-b', 'post-upgrade')}{{ end }}`,
  });
  await lab.tsctl(['chart', 'install', 'flow', chart]);
  const { stderr } = await lab.tryTsctl(['chart', 'upgrade', '-d', 'flow', chart]);
  t.regex(stderr, /differs from Kubernetes: /);
  t.regex(stderr, /flow_flow-job-a gets the new data of secret flow_key.password/);
  const { dependsOn = [] } = (await specsOf('flow'))['flow_flow-job-b'] ?? {};
  t.deepEqual(
    dependsOn.map((one) => one.service),
    ['flow_flow-job-a'],
  );
});

test('replicas and suspend keep their values in the cluster if a manifest omits them', async (t) => {
  const template = '{spec: {restartPolicy: Never, containers: [{name: main, image: "job:1"}]} }';
  const cron = object(
    'CronJob',
    'yearly',
    `spec: {schedule: "@yearly", jobTemplate: {spec: {template: ${template} } } }`,
  );
  const at = filesOf(t, { 'all.yaml': deployment('web') + cron.replace('v1', 'batch/v1') });
  const apply = () => lab.tryTsctl(['apply', '-d', '-f', at('all.yaml'), '-n', 'live']);
  await apply();
  await lab.tsctl(['service', 'scale', '-d', 'live_web=3']);
  await lab.tsctl(['service', 'suspend', 'live_yearly']);
  t.regex((await apply()).stderr, /the present number stays \(3\)/);
  t.like(await specsOf('live'), {
    live_web: { mode: { replicated: { replicas: 3 } } },
    live_yearly: { job: { schedule: { isSuspended: true } } },
  });
});

test("long: a rollback uses the present data of another stack's Secret", async (t) => {
  const auth = (password: string): string =>
    object('Secret', 'auth', `stringData: {password: ${password}}`);
  const at = filesOf(t, { 'old.yaml': auth('revoked'), 'new.yaml': auth('current') });
  const { chart } = chartFolder(t, 'user', {
    'templates/all.yaml': deployment(
      'user',
      `args: ["{{ .Release.Revision }}"], ${fromSecret('auth')}`,
    ),
  });
  const secretIds = async (): Promise<unknown> =>
    (await specsOf('user'))['user_user']?.task?.containers[0]?.secrets.map(({ source }) => source);
  await lab.tsctl(['apply', '-f', at('old.yaml'), '-n', 'vault']);
  await lab.tsctl(['chart', 'install', 'user', chart, '-n', 'vault']);
  const revoked = await secretIds();
  await lab.tsctl(['apply', '-f', at('new.yaml'), '-n', 'vault']);
  await lab.tsctl(['chart', 'upgrade', 'user', chart]);
  const current = await secretIds();
  t.notDeepEqual(current, revoked);
  await lab.tsctl(['chart', 'rollback', '-d', 'user']);
  t.deepEqual(await secretIds(), current);
});

test('long: delete removes the named objects for good, keeps volumes, and refuses before any change', async (t) => {
  const at = filesOf(t, {
    'web.yaml': deployment('web', fromSecret('key')),
    'key.yaml': object('Secret', 'key', 'stringData: {password: one, empty: ""}'),
    'data.yaml': object('PersistentVolumeClaim', 'data', 'spec: {accessModes: [ReadWriteOnce]}'),
    'cache.yaml': deployment('cache'),
  });
  const run = (verb: string, ...names: readonly string[]) =>
    lab.tryTsctl([
      ...verb.split(' '),
      ...['-n', 'gone', ...names.flatMap((name) => ['-f', at(`${name}.yaml`)])],
    ]);
  t.regex((await run('apply -d', 'web', 'key', 'data')).stderr, /differs from Kubernetes: changed/);
  t.is(await lab.tsctl(['secret', 'show', 'gone_key.password']), 'one');
  t.is(await lab.tsctl(['secret', 'show', 'gone_key.empty']), '');
  t.regex((await run('delete', 'web', 'cache')).stderr, /stack gone has no Deployment\/cache/);
  t.regex((await run('delete', 'key')).stderr, /Deployment\/web still uses the secret gone_key/);
  t.deepEqual(Object.keys(await specsOf('gone')), ['gone_web']);
  const deleted = await run('delete --ignore-not-found', 'web', 'key', 'data', 'cache');
  t.like(deleted, {
    code: 0,
    stdout: 'Deployment/web deleted\nPersistentVolumeClaim/data deleted\nSecret/key deleted\n',
  });
  t.regex(deleted.stderr, /the volume gone_data stays/);
  t.deepEqual([await specsOf('gone'), await secretsOf('gone')], [{}, {}]);
  t.regex(
    (await run('delete --ignore-not-found', 'web')).stdout,
    /^Nothing was deleted: stack gone/,
  );
  await run('apply', 'cache');
  t.deepEqual([Object.keys(await specsOf('gone')), await secretsOf('gone')], [['gone_cache'], {}]);
  t.regex(await lab.tsctl(['volume', 'ls']), /gone_data/);
});

test('the managers accept the routes of an Ingress and a network policy', async (t) => {
  const nginx = 'nginx.ingress.kubernetes.io';
  const annotations = {
    [`${nginx}/auth-type`]: 'basic',
    [`${nginx}/auth-secret`]: 'users',
    [`${nginx}/auth-url`]: 'http://sso.doors.svc/verify',
  };
  const backend = { service: { name: 'app', port: { number: 80 } } };
  const rules = [{ host: 'app.example', http: { paths: [{ path: '/', backend }] } }];
  const selector = (app: string) => ({ podSelector: { matchLabels: { app } } });
  const text = yamlOf([
    ...['app', 'sso'].flatMap((name) => [workload(name), service(name)]),
    manifest('Secret', 'users', { stringData: { auth: `a:{SHA}${'A'.repeat(27)}=` } }),
    manifest('Ingress', 'app', { spec: { rules } }, { annotations }),
    manifest('NetworkPolicy', 'app', {
      spec: { ...selector('app'), ingress: [{ from: [selector('sso')] }] },
    }),
  ]);
  const apply = ['apply', '-d', '-n', 'doors', '-f', filesOf(t, { 'a.yaml': text })('a.yaml')];
  await lab.tsctl(apply);
  const shown = await lab.tsctl(['service', 'inspect', '--pretty', 'doors_app']);
  t.regex(shown, /Network policies: +app/);
  t.regex(shown, /basic-auth=doors_users\.auth, forward-auth=http:\/\/doors_sso:8080\/verify/);
});

test('removed data stays removed, pruning says what it takes, and spares a kept volume', async (t) => {
  const claim = (name: string, annotations = ''): string =>
    object('PersistentVolumeClaim', name, 'spec: {accessModes: [ReadWriteOnce]}', annotations);
  const at = filesOf(t, {
    'a.yaml':
      object('Secret', 'a', 'stringData: {x: one, z: two}') +
      object('ConfigMap', 'c', 'data: {x: one}') +
      claim('gone') +
      claim('kept', 'helm.sh/resource-policy: keep'),
    'b.yaml': object('Secret', 'b', 'stringData: {x: one}'),
  });
  const apply = async (file: string, ...flags: string[]) =>
    (await lab.tryTsctl(['apply', '-f', at(file), '-n', 'rm', ...flags])).stdout;
  await apply('a.yaml');
  await lab.tsctl(['secret', 'rm', 'rm_a.x']);
  await lab.tsctl(['volume', 'rm', 'rm_gone']);
  t.deepEqual((await apply('b.yaml')).match(/Creating.*/g), ['Creating secret rm_b.x']);
  t.regex(await apply('b.yaml', '--prune', '--dry-run'), /- secret rm_a\.z\n[^]*- config rm_c\.x/);
  t.regex(await apply('b.yaml', '--prune'), /Removing secret rm_a\.z\nRemoving config rm_c\.x/);
  await lab.tsctl(['stack', 'rm', 'rm']);
  t.notRegex(await lab.tsctl(['volume', 'prune', '--all', '--dry-run']), /rm_kept/);
  await t.throwsAsync(
    connection.call(ControlService.removeVolume, { ref: 'rm_kept', isPruning: true }),
    { message: /resource-policy/ },
  );
});

test('a StatefulSet keeps its claim templates, and takes no name in silence', async (t) => {
  const set = (name: string): string =>
    deployment('x', `volumeMounts: [{name: ${name}, mountPath: /data}]`).replace(
      'Deployment',
      'StatefulSet',
    ) +
    `  volumeClaimTemplates: [{metadata: {name: ${name}}, spec: {accessModes: [ReadWriteOnce]} }]\n`;
  const at = filesOf(t, {
    '0.yaml': deployment('x'),
    '1.yaml': set('data'),
    '2.yaml': set('other'),
  });
  const apply = (file: string) => lab.tryTsctl(['apply', '-d', '-f', at(file), '-n', 'set']);
  await apply('0.yaml');
  t.regex(
    (await apply('1.yaml')).stderr,
    /set_x now runs StatefulSet\/x, and Deployment\/x starts again as set_x-/,
  );
  t.regex(
    (await apply('2.yaml')).stderr,
    /without the data in set_data-x-0.*'tsctl service rm set_x'/,
  );
  t.like(withoutDifferences(await apply('1.yaml')), { code: 0, stderr: '' });
  await lab.tsctl(['service', 'rm', 'set_x']);
  t.like(await apply('2.yaml'), { code: 0 });
});

test('the values of a failed installation are not reused in silence', async (t) => {
  const { chart } = chartFolder(t, 'flop', {
    'templates/a.yaml': hook('flop-job-bad', 'pre-install'),
  });
  t.like(await lab.tryTsctl(['chart', 'install', 'flop', chart, '--set', 'a=1']), { code: 1 });
  t.regex(
    (await lab.tryTsctl(['chart', 'upgrade', '-i', 'flop', chart, '--dry-run'])).stderr,
    /values of the failed.*--reset-values/,
  );
});

test('long: a clone takes the files of its original, and a release keeps its names', async (t) => {
  const text = yamlOf([workload('web', { metadata: { namespace: 'live' } }), service('web')]);
  const at = filesOf(t, {
    'web.yaml': text,
    'templates/all.yaml': deployment('web').replace(
      'name: "web"',
      'name: "{{ .Release.Name }}-web"',
    ),
  });
  await lab.tsctl(['apply', '-f', at('web.yaml'), '--name', 'store']);
  await lab.tsctl(['stack', 'clone', 'store', 'trial']);
  await lab.tsctl(['apply', '-f', at('web.yaml'), '--name', 'trial']);
  t.like(await specsOf('trial'), { trial_web: { labels: { 'io.kubernetes.namespace': 'trial' } } });
  await lab.tsctl(['chart', 'install', 'blog', at(''), '-n', 'live', '--wait']);
  await lab.tsctl(['stack', 'clone', 'blog', 'draft']);
  await lab.tsctl(['chart', 'upgrade', 'draft', at('')]);
  t.deepEqual(Object.keys(await specsOf('draft')), ['draft_blog-web']);
  for (const name of ['trial', 'draft']) await lab.tsctl(['stack', 'rm', name]);
  t.notRegex(await lab.tsctl(['network', 'ls']), /trial|draft/);
  t.deepEqual(Object.keys(await specsOf('store')), ['store_web']);
});
