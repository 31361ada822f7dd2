/** `tsctl import swarm` against the answers of Docker 20.10, as recorded by recorded/record.sh. */
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { statSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { dockerHostOf } from '#cli/import/docker-host';
import { readLocalFile } from '#client/checkout/local-files-io';
import { projectFiles } from '#client/checkout/project-files-io';
import { parseWith } from '#gateway/docker/http/schema';
import { specFromDocker } from '#gateway/docker/specs/from-docker';
import { serviceSpecSchema } from '#gateway/docker/specs/schema';
import { MountKind } from '#proto';
import type { ServiceSpec, StackSpec } from '#proto';
import { convertProject } from '#spec/compose/convert/stack-spec';
import { readProject } from '#spec/compose/index';
import { normaliseSpec } from '#spec/validation';
import { makeCertificate } from '#test/_support/certificates';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import type { Outcome } from '#test/_support/fake-cli';

type Answers = Readonly<Record<string, unknown>>;

const recordedText = readFileSync(join(import.meta.dirname, 'recorded/answers.json'), 'utf8');
const recorded = JSON.parse(recordedText) as Answers;

/** The recorded answers with text replaced. */
function changed(...pairs: readonly (readonly [string, string])[]): Answers {
  let text = recordedText;
  for (const [from, to] of pairs) {
    if (!text.includes(from)) throw new Error(`the answers do not contain ${from}`);
    text = text.replaceAll(from, () => to);
  }
  return JSON.parse(text) as Answers;
}

const replay =
  (answers: Answers): RequestListener =>
  ({ method, url = '' }, response) => {
    const answer = method === 'GET' ? answers[url] : undefined;
    response.statusCode = answer === undefined ? 404 : 200;
    response.end(JSON.stringify(answer ?? { message: 'page not found' }));
  };

function folderOf(t: ExecutionContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-import-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

async function listen(t: ExecutionContext, listener: RequestListener): Promise<string> {
  const socket = join(folderOf(t), 'docker.sock');
  // Like dockerd, it keeps idle connections.
  const server = createServer({ keepAliveTimeout: 0 }, listener).listen(socket);
  t.teardown(() => void server.close());
  await once(server, 'listening');
  return socket;
}

const run = (host: string, output: string, env: Record<string, string> = {}): Promise<Outcome> =>
  tsctl(new FakeDaemon(), ['import', 'swarm', '--host', host, '-o', output], { env });

async function imported(t: ExecutionContext, answers: Answers = recorded) {
  const folder = join(folderOf(t), 'out');
  const outcome = await run(`unix://${await listen(t, replay(answers))}`, folder);
  t.is(outcome.code, 0, outcome.err);
  const todo = readFileSync(join(folder, 'TODO.md'), 'utf8');
  const supplySecrets = (): void => {
    for (const [, path = ''] of todo.matchAll(/^- .*: `(.*\/secrets\/.*)`$/gm))
      writeFileSync(join(folder, path), 'value');
  };
  /** As a deployment reads it, in a shell with variables that must not get into it. */
  const stack = async (name: string): Promise<StackSpec> => {
    supplySecrets();
    const env = { HOME: '/wrong', UNSET: 'wrong', x: 'wrong' };
    const request = { files: [`${name}/compose.yaml`], folder, env, envFiles: [], profiles: [] };
    const { signal } = new AbortController();
    const read = await readProject({ ...request, name }, projectFiles(signal));
    const readFile = (path: string) => readLocalFile(path, signal);
    return (await convertProject(read, { readFile, warn: () => undefined })).spec;
  };
  return { ...outcome, folder, todo, stack, supplySecrets };
}

const serviceIn = ({ services }: StackSpec, name: string): ServiceSpec | undefined =>
  services.find((one) => one.name === name);

const aliasesOf = (spec: ServiceSpec | undefined): Record<string, readonly string[]> =>
  Object.fromEntries(
    (spec?.task?.networks ?? []).map(({ network, aliases }) => [network, aliases.toSorted()]),
  );

/** Without what refers to other objects by ID, and the labels that only Compose adds. */
function comparable(given: ServiceSpec): object {
  const { task, ...spec } = normaliseSpec(given);
  const containers = task?.containers.map(({ labels, secrets, configs, env, ...container }) => ({
    ...container,
    env: env.toSorted(),
    labels: Object.entries(labels).filter(([name]) => !name.startsWith('com.docker.compose.')),
    files: [...secrets, ...configs].map(({ target, uid, gid, mode = 0o444 }) => [
      target,
      uid,
      gid,
      mode,
    ]),
  }));
  // Without the fields that are undefined.
  return JSON.parse(JSON.stringify({ ...spec, task: { ...task, containers, networks: [] } }));
}

test("a service means the same as when its spec is sent to Docker's API", async (t) => {
  const { stack } = await imported(t);
  const services = changed([
    '"TargetPort":9000,"PublishMode"',
    '"TargetPort":9000,"PublishedPort":30000,"PublishMode"',
  ])['/services'] as { Spec: { Name: string } }[];
  const written = services.find(({ Spec }) => Spec.Name === 'shop_web')?.Spec;
  const web = serviceIn(await stack('shop'), 'shop_web');
  if (web === undefined) return t.fail('shop_web is missing');
  t.deepEqual(comparable(web), comparable(specFromDocker(parseWith(serviceSpecSchema, written))));
  const [container] = web.task?.containers ?? [];
  t.is(container?.image, `registry.example.com/shop/web:2@sha256:${'1'.repeat(64)}`);
  t.deepEqual(container?.args, ['echo $HOME ${USER:-x} && exec web']);
  t.true(container?.env.includes('PASSWORD=pa$word${x}'));
});

test('networks, volumes, secrets and configs keep their names and contents', async (t) => {
  const { stack, out } = await imported(t);
  t.regex(out, /^STACK +SERVICES +FILE\nshared +0 .*\nstandalone +3 .*\nblog +1 .*\nshop +3 /);
  const [shared, shop, blog] = [await stack('shared'), await stack('shop'), await stack('blog')];
  t.deepEqual(aliasesOf(serviceIn(shop, 'shop_web')), {
    edge: ['web'],
    shop_back: ['web'],
    shop_default: ['web', 'www'],
  });
  t.deepEqual(aliasesOf(serviceIn(blog, 'blog_web')), { edge: ['web'], shop_back: ['web'] });
  t.like(
    shared.networks.find(({ name }) => name === 'shop_back'),
    {
      isInternal: true,
      isEncrypted: true,
      labels: { zone: 'private' },
      subnets: [{ subnet: '10.44.0.0/24' }],
    },
  );
  t.like(shop.networks, [{ name: 'shop_default' }]);
  t.deepEqual(shop.networks[0]?.subnets, []);
  const contents = [...shared.configs, ...shop.configs].map(({ spec, data }) => [
    spec?.name,
    Buffer.from(data).toString('latin1'),
  ]);
  t.deepEqual(Object.fromEntries(contents), {
    banner: 'Welcome',
    shop_logo: '\u0089PNG\u0000\u00ff',
    shop_site: 'root $document_root;\n',
  });
  t.like(shop.volumes, [
    { name: 'shop_archive', options: { type: 'nfs', o: 'addr=192.0.2.9,rw', device: ':/archive' } },
    { name: 'shop_data', labels: { backup: 'daily' } },
  ]);
  t.like(serviceIn(shop, 'shop_db')?.task?.containers[0], {
    mounts: [{ source: 'shop_data' }, { source: 'shop_archive', isCopyDisabled: true }],
    secrets: [{ source: 'shop_key', target: 'key' }],
  });
  t.like(serviceIn(shop, 'shop_agent'), {
    mode: { kind: 'global' },
    task: { containers: [{ mounts: [{ kind: MountKind.VOLUME, source: 'shop_cache' }] }] },
  });
});

test('services outside stacks form one, and are still found by their names', async (t) => {
  const stack = await (await imported(t)).stack('standalone');
  const proxy = serviceIn(stack, 'standalone_proxy');
  t.deepEqual(aliasesOf(proxy), { edge: ['front', 'proxy'] });
  t.deepEqual(proxy?.task?.containers[0]?.env, []);
  t.like(proxy?.task, {
    resources: { limits: { pids: 100 } },
    restart: { delayMs: 5_000, delayMaxMs: 5_000 },
    containers: [{ groups: ['44'], tty: true }],
  });
  t.deepEqual(aliasesOf(serviceIn(stack, 'standalone_Probe')), { host: [] });
  t.like(serviceIn(stack, 'standalone_migrate')?.mode, {
    replicatedJob: { completions: 6, maxConcurrent: 2 },
  });
});

test('what needs a person is listed, without values', async (t) => {
  const { todo, out, err } = await imported(t);
  for (const line of [
    'shop_key: `shop/secrets/key`',
    'shop_data, used by shop_db: `tsctl volume restore shop_data shop_data.tar`',
    'service shop_db: log driver syslog is left out',
    'service shop_db: Spec.TaskTemplate.LogDriver.Options is left out',
    'service shop_web: port 9000 stays published on 30000',
    'service proxy: its name becomes standalone_proxy',
    'service proxy: variable UNSET has no value',
    'service migrate: the deployment runs this job again',
    'bind.propagation: no effect',
    '`tsctl node update --label-add zone=a swarm1`',
    '- network unused\n',
  ])
    t.true(todo.includes(line), line);
  t.is(todo.match(/is left out$/gm)?.length, 1, todo);
  t.false(todo.includes('Correct the files'), todo);
  t.notRegex(todo + out + err, /hunter2|pa\$word/);
});

test('unknown fields are listed, and unsupported storage is not replaced', async (t) => {
  const { todo, err, stack } = await imported(
    t,
    changed(
      ['"Image":"blog:1"', '"Image":"blog:1","Future":{"Size":3},"Unset":{"Size":0}'],
      ['"DriverConfig":{', '"DriverConfig":{"Name":"rexray",'],
      ['"ZIP=01234"', '"ZIP={{print 1}}"'],
      ['"node.role==worker"', '"node.id==abc"'],
    ),
  );
  t.regex(todo, /service blog_web: Spec.TaskTemplate.ContainerSpec.Future is left out/);
  t.notRegex(todo, /Unset/);
  t.regex(todo, /variable ZIP has a template/);
  t.regex(todo, /placement by 'node.id==abc'/);
  t.regex(todo, /## Correct the files\n\n.*\n\n- shop\/compose.yaml:\d+:\d+: .*'rexray'/);
  t.regex(err, /warning: stack shop cannot be deployed/);
  await t.throwsAsync(stack('shop'), { message: /rexray/ });
});

test("what Docker's API refuses is listed, and the rest of the service is imported", async (t) => {
  const ContainerSpec = {
    Image: 'a:1',
    Isolation: 'hyperv',
    Hosts: ['192.0.2.1'],
    OomScoreAdj: 5_000,
    Privileges: { NoNewPrivileges: true, Seccomp: { Mode: 'custom', Profile: 'e30=' } },
    Mounts: [{ Source: '/srv', Target: '/srv', BindOptions: { CreateMountpoint: true } }],
    Configs: [{ ConfigName: 'banner', Runtime: {} }],
  };
  const GenericResources = [
    { NamedResourceSpec: { Kind: 'gpu', Value: 'a' } },
    { DiscreteResourceSpec: { Kind: 'ssd', Value: 2 } },
  ];
  const Resources = { SwapBytes: 1, Reservations: { GenericResources } };
  const Spec = { Name: 'odd', TaskTemplate: { ContainerSpec, Resources } };
  const { todo, stack } = await imported(t, { ...recorded, '/services': [{ Spec }] });
  t.deepEqual(todo.match(/\w+(?<!and)(?= is left out$)/gm)?.toSorted(), [
    ...['CreateMountpoint', 'Hosts', 'Isolation', 'NamedResourceSpec', 'OomScoreAdj'],
    ...['Seccomp', 'SwapBytes'],
  ]);
  t.like(serviceIn(await stack('standalone'), 'standalone_odd')?.task, {
    resources: { reservations: { generic: { ssd: 2 } } },
    containers: [{ security: { noNewPrivileges: true }, mounts: [{ source: '/srv' }] }],
  });
});

test('files are private, and names from the Swarm stay inside the directory', async (t) => {
  const { folder, todo, stack } = await imported(
    t,
    changed(
      ['namespace":"blog"', 'namespace":"../Shop"'],
      ['"shop_site"', '"shop_../../../site"'],
      ['"shop_logo"', '"shop_SITE"'],
      ['"Source":"/mnt"', '"Source":"../../private"'],
    ),
  );
  t.deepEqual(readdirSync(join(folder, '..')), ['out']);
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  t.is(new Set(paths.map((path) => path.toLowerCase())).size, paths.length);
  t.is(paths.filter((path) => path.endsWith('/compose.yaml')).length, 4);
  t.is(paths.filter((path) => path.includes('/configs/')).length, 3);
  for (const path of ['.', ...paths]) t.is(statSync(join(folder, path)).mode & 0o77, 0, path);
  t.regex(todo, /the bind mount of '..\/..\/private' on \/mnt is left out/);
  const proxy = serviceIn(await stack('standalone'), 'standalone_proxy');
  t.is(proxy?.task?.containers[0]?.mounts.length, 1);
});

test('nothing that exists is overwritten', async (t) => {
  const host = `unix://${await listen(t, replay(recorded))}`;
  const folder = folderOf(t);
  writeFileSync(join(folder, 'TODO.md'), 'mine');
  symlinkSync('missing', join(folder, 'link'));
  for (const name of ['.', 'TODO.md', 'link']) {
    const { code, err } = await run(host, join(folder, name));
    t.is(code, 1);
    t.regex(err, /already exists: remove it, or name a new directory/);
  }
  t.deepEqual(readdirSync(folder).toSorted(), ['TODO.md', 'link']);
  t.is(readFileSync(join(folder, 'TODO.md'), 'utf8'), 'mine');
});

test('a failure says what to do, and writes nothing', async (t) => {
  const folder = folderOf(t);
  const worker = JSON.stringify({ message: 'This node is not a swarm manager. Use ...' });
  const cases: readonly (readonly [RequestListener | undefined, RegExp])[] = [
    [undefined, /check that dockerd runs.*ENOENT/],
    [(_, response) => response.writeHead(503).end(worker), /not a working manager.*--host/],
    [(_, response) => response.end('<html>'), /is not JSON/],
    [({ socket }) => socket.destroy(), /cannot read from Docker/],
    [replay({}), /GET \/services is not a list/],
    [replay({ ...recorded, '/services': [] }), /has no services/],
    [replay(changed(['"Image":"blog:1"', '"Image":1'])), /invalid field .*ContainerSpec.Image/],
  ];
  for (const [listener, message] of cases) {
    const socket = listener === undefined ? join(folder, 'none') : await listen(t, listener);
    const { code, err } = await run(`unix://${socket}`, join(folder, 'out'));
    t.is(code, 1);
    t.regex(err, message);
  }
  t.deepEqual(readdirSync(folder), []);
});

test('the global --host, which names a Tessera daemon, is refused', async (t) => {
  const host = `unix://${await listen(t, replay(recorded))}`;
  const args = ['--host', host, 'import', 'swarm', '-o', join(folderOf(t), 'out')];
  const { code, err } = await tsctl(new FakeDaemon(), args, { env: { DOCKER_HOST: host } });
  t.is(code, 2);
  t.regex(err, /--host must follow 'import swarm'/);
});

test('the daemon is selected as by docker', (t) => {
  t.like(dockerHostOf(undefined, {}), { path: '/var/run/docker.sock' });
  t.like(dockerHostOf(undefined, { DOCKER_HOST: 'tcp://a' }), { port: 2375, tlsFolder: undefined });
  const env = { DOCKER_HOST: 'tcp://a', DOCKER_TLS_VERIFY: '1', HOME: '/h' };
  t.like(dockerHostOf('tcp://[::1]', env), { host: '::1', port: 2376, tlsFolder: '/h/.docker' });
  for (const text of ['', 'http://a', 'tcp://a:70000', 'tcp://me:hunter2@a', 'ssh://-oX'])
    t.notRegex(t.throws(() => dockerHostOf(text, {})).message, /hunter2/);
});

test('long: over TLS, both sides show a certificate', async (t) => {
  const folder = folderOf(t);
  const [own, client] = [makeCertificate('IP:127.0.0.1'), makeCertificate('DNS:client')];
  const options = { ...own, ca: client.ca, requestCert: true, keepAliveTimeout: 0 };
  const server = createTlsServer(options, replay(recorded)).listen(0, '127.0.0.1');
  t.teardown(() => void server.close());
  await once(server, 'listening');
  const host = `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const attempt = (ca: string): Promise<Outcome> => {
    for (const [name, text] of Object.entries({ ...client, ca }))
      writeFileSync(join(folder, `${name}.pem`), text);
    return run(host, join(folder, 'out'), { DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: folder });
  };
  t.regex((await attempt(client.ca)).err, /ca.pem, cert.pem and key.pem in .*certificate/);
  t.regex((await run(host, join(folder, 'out'))).err, /for TLS, set DOCKER_TLS_VERIFY=1/);
  t.is((await attempt(own.ca)).code, 0);
});

test('long: over SSH, one login runs docker on the host', async (t) => {
  const folder = folderOf(t);
  const socket = await listen(t, replay(recorded));
  mkdirSync(join(folder, 'bin'));
  const attempt = (script: string): Promise<Outcome> => {
    writeFileSync(join(folder, 'bin/ssh'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    return run('ssh://me@manager.invalid:2222', join(folder, 'out'), { PATH: join(folder, 'bin') });
  };
  const denied = await attempt('echo "Permission denied (publickey)." >&2; exit 255');
  t.regex(denied.err, /the SSH login was refused/);
  const missing = await attempt('echo "docker: not found" >&2; exit 127');
  t.regex(missing.err, /can run 'docker info' on manager.invalid \(docker: not found\)/);
  const pipe = `process.stdin.pipe(net.connect("${socket}")).pipe(process.stdout)`;
  const done = await attempt(`echo "$*" >>${folder}/logins; exec ${process.execPath} -e '${pipe}'`);
  t.is(done.code, 0, done.err);
  t.true(existsSync(join(folder, 'out/shop/compose.yaml')));
  t.regex(
    readFileSync(join(folder, 'logins'), 'utf8'),
    /^-T .* -l me -p 2222 -- manager.invalid docker system dial-stdio\n$/,
  );
});

test('long: a cluster accepts the commands of TODO.md in their order', async (t) => {
  const { SimulatedLab } = await import('#test/_support/simulated-lab');
  const { folder, todo, supplySecrets } = await imported(t);
  const lab = await SimulatedLab.up(1);
  t.teardown(() => lab.close());
  supplySecrets();
  for (const [, file = '', name = ''] of todo.matchAll(/`tsctl stack deploy -c (\S+) (\S+)`/g)) {
    const flags = ['--detach', '--resolve-image', 'never', '-c', join(folder, file)];
    await lab.tsctl(['stack', 'deploy', ...flags, name]);
  }
  await lab.awaitRunning('blog_web', 1);
  const listed = await lab.tsctl(['service', 'ls']);
  t.is(listed.match(/ (?:shop|blog|standalone)_\w+/g)?.length, 7, listed);
});
