/** `tsctl stack` against a real control API, without nodes. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import test from 'ava';
import { Cluster, ControlService, GetClusterResponse } from '#proto';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { aCheckout, aManager, detached } from '#test/_support/stack-cli';

/** A typical file for `docker stack`, with everything that such files usually contain. */
const swarmFile = `
version: "3.8"
services:
  web:
    image: registry/web:2
    command: ["serve", "--verbose"]
    environment:
      - LEVEL=info
      - NODE={{.Node.Hostname}}
    ports:
      - "8080:80"
    networks: [front, back]
    configs:
      - source: motd
        target: /etc/motd
        mode: 0440
    secrets: [key]
    healthcheck:
      test: ["CMD", "true"]
      interval: 5s
    stop_grace_period: 20s
    cap_add: [net_admin]
    deploy:
      replicas: 2
      labels: [tier=front]
      update_config: { parallelism: 1, order: start-first, failure_action: rollback }
      restart_policy: { condition: any, delay: 5s, window: 120s }
      placement:
        constraints: [node.role == worker]
        preferences: [{ spread: node.labels.zone }]
      resources:
        limits: { cpus: "0.50", memory: 50M }
        reservations: { memory: 20M }
  agent:
    image: registry/agent:1
    volumes: [state:/state, "/var/log:/logs:ro"]
    ports: [{ target: 53, published: 5353, protocol: udp, mode: host }]
    deploy: { mode: global }
  db:
    image: registry/db:1
    volumes: ["data:/data", "scratch:/scratch"]
    deploy: { replicas: 3 }
networks:
  front:
  back: { driver: overlay, internal: true }
volumes:
  state: {}
  data: { name: "db-{{.Task.Slot}}" }
  scratch: { name: "scratch-{{.Node.Hostname}}" }
secrets: { key: { file: ./key.txt } }
configs: { motd: { file: ./motd.txt } }
`;

test('an old Swarm file is accepted, and shows no diff against itself', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'stack-'));
  t.teardown(() => rm(folder, { recursive: true }));
  const file = join(folder, 'stack.yaml');
  await writeFile(file, swarmFile);
  await writeFile(join(folder, 'key.txt'), 'geheim');
  await writeFile(join(folder, 'motd.txt'), 'hello');
  const daemon = await aManager();
  const deploy = ['stack', 'deploy', '--detach', '--resolve-image', 'never', '-c', file, 'shop'];
  const first = await tsctl(daemon, deploy);
  t.is(first.code, 0, first.err);
  t.regex(first.err, /^tsctl: warning: shop_db: scratch-\S+ is a local volume.*\n$/);
  t.deepEqual(first.out.trimEnd().split('\n').sort(), [
    'Creating config shop_motd',
    'Creating network shop_back',
    'Creating network shop_default',
    'Creating network shop_front',
    'Creating secret shop_key',
    'Creating service shop_agent',
    'Creating service shop_db',
    'Creating service shop_web',
  ]);
  t.is((await tsctl(daemon, deploy)).out, 'Nothing has changed\n');
  const same = await tsctl(daemon, ['stack', 'diff', '-c', file, 'shop']);
  t.like(same, { code: 0, out: '' });
  await writeFile(file, swarmFile.replace('web:2', 'web:3'));
  const changed = await tsctl(daemon, ['stack', 'diff', '-c', file, 'shop']);
  t.regex(changed.out, /^- .*web:2$/m);
  t.regex(changed.out, /^\+ .*web:3$/m);
  await writeFile(join(folder, 'key.txt'), 'other');
  await writeFile(join(folder, 'motd.txt'), 'goodbye');
  const contents = await tsctl(daemon, ['stack', 'diff', '-c', file, 'shop']);
  t.regex(contents.out, /^- +data: hello\n\+ +data: goodbye$/m);
  t.notRegex(contents.out, /other|b3RoZXI/);
});

test('a deployment from another checkout changes nothing', async (t) => {
  const daemon = await aManager();
  const files = {
    'compose.yaml': 'services: {db: {image: a, volumes: [./data:/data, ./my.cnf:/my.cnf:ro]}}',
    'my.cnf': 'x',
  };
  const first = await tsctl(daemon, [...detached, ...(await aCheckout(t, files))]);
  t.regex(first.out, /^Creating volume shop_data_\w{8}$/m);
  const other = await aCheckout(t, { ...files, 'data/.gitkeep': '' });
  t.like(await tsctl(daemon, [...detached, ...other]), { out: 'Nothing has changed\n', err: '' });
});

test('the restart policy of a released version stays until the tasks change anyway', async (t) => {
  const daemon = await aManager();
  const deploy = async (service: string): Promise<string> => {
    const flags = await aCheckout(t, { 'compose.yaml': `services: {db: {${service}}}` });
    return (await tsctl(daemon, [...detached, ...flags])).out;
  };
  // The same spec as released versions sent without `restart`.
  await deploy('image: a, restart: always');
  t.is(await deploy('image: a'), 'Nothing has changed\n');
  await deploy('image: b');
  t.is(await deploy('image: b, restart: on-failure'), 'Nothing has changed\n');
});

test('files are not sent to managers that would ignore them', async (t) => {
  const daemon = (await aManager()).on(
    ControlService.getCluster,
    () =>
      ({
        cluster: Cluster.create({ storeVersion: 2 }),
      }) as never,
  );
  const files = { 'compose.yaml': 'services: {db: {image: a, volumes: [./d:/d]}}', 'd/a': '1' };
  const { code, err } = await tsctl(daemon, [...detached, ...(await aCheckout(t, files))]);
  t.is(code, 1);
  t.regex(err, /needs cluster version 3/);
  t.false(daemon.requests.some(({ path }) => path === ControlService.deployStack.path));
});

test('config runs the checks of the managers, and names the place', async (t) => {
  const many = Array.from({ length: 201 }, (_, at) => `s${at}: {image: a}`).join();
  const cases = {
    'services: {a: {image: UPPER}}': /compose.yaml:1:\d+: services.a.image: invalid image/,
    'services: {a: {image: a, ports: ["80:1"]}, b: {image: a, ports: ["80:2"]}}':
      /services.b.ports: port 80 is also published by service shop_a/,
    'volumes: {v: {driver_opts: {type: cifs}}}': /:1:\d+: volumes.v: .*cifs/,
    [`services: {${many}}`]: /services per stack: too many entries \(201\)/,
  };
  for (const [text, message] of Object.entries(cases)) {
    const flags = await aCheckout(t, { 'compose.yaml': text });
    const { code, err } = await tsctl(new FakeDaemon(), ['stack', 'config', '-q', ...flags]);
    t.is(code, 2);
    t.regex(err, message);
  }
});

test('a dry run prints no values from env files', async (t) => {
  const daemon = await aManager();
  const filesWith = (version: string, more: string): Readonly<Record<string, string>> => ({
    'compose.yaml': `services: {db: {image: a, command: "run --key $KEY", env_file: db.env, environment: {URL: "//a:$KEY@b", LEVEL: ${version}}}}`,
    '.env': `KEY=geheim-${version}-key`,
    'db.env': `PASSWORD=geheim-${version}\n${more}`,
  });
  await tsctl(daemon, [...detached, ...(await aCheckout(t, filesWith('old', 'GONE=geheim')))]);
  const flags = ['--dry-run', ...(await aCheckout(t, filesWith('new', '')))];
  const { out, err } = await tsctl(daemon, [...detached, ...flags]);
  t.regex(out, /\+ LEVEL=new/, err);
  t.regex(out, /\+ PASSWORD=\(hidden, changed\)/);
  t.regex(out, /- GONE=\(hidden\)/);
  const json = await tsctl(daemon, [...detached, '--format', 'json', ...flags]);
  t.regex(json.out, /PASSWORD/);
  t.notRegex(out + json.out, /geheim/);
});

test('an error about one missing path does not hide the warning about another', async (t) => {
  const key = '{type: bind, source: ./key, target: /key, bind: {create_host_path: false}}';
  const text = `services: {web: {image: a, volumes: [./ngnix.conf:/n.conf:ro, ${key}]}}`;
  const flags = await aCheckout(t, { 'compose.yaml': text });
  const { code, err } = await tsctl(new FakeDaemon(), ['stack', 'config', '-q', ...flags]);
  t.is(code, 2);
  t.regex(err, /warning: .*ngnix.conf does not exist.*\n.*key does not exist/);
});

test('chart lint runs the checks of the managers', async (t) => {
  const [, file = ''] = await aCheckout(t, {
    'web/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0',
    'web/templates/a.yaml': 'services: {a: {image: UPPER}}',
  });
  const { code, out } = await tsctl(new FakeDaemon(), [
    'chart',
    'lint',
    join(dirname(file), 'web'),
  ]);
  t.is(code, 1);
  t.regex(out, /\[ERROR\] .*a\.yaml:1:\d+: services\.a\.image: invalid image/);
});

test('options that are all empty mean an ordinary volume', async (t) => {
  const text = 'volumes: {v: {driver_opts: {type: "${T:-}", o: "", device: ""}}}';
  const flags = await aCheckout(t, { 'compose.yaml': text });
  t.like(await tsctl(await aManager(), [...detached, ...flags]), { code: 0, err: '' });
});

const aManagerOf = async (storeVersion: number): Promise<FakeDaemon> =>
  (await aManager()).on(ControlService.getCluster, () =>
    GetClusterResponse.create({ cluster: Cluster.create({ storeVersion }) }),
  );

const labelled = (more = '', extension = ''): Record<string, string> => ({
  'compose.yaml': `
services:
  web:
    image: web:1
    deploy:
      labels:
        - traefik.enable=true
        - traefik.http.routers.web.rule=Host(\`shop.example.com\`)
        - traefik.http.services.web.loadbalancer.server.port=8080
${more}
${extension}
`,
});
const unknownLogin = '        - traefik.http.routers.web.middlewares=sso@file';
const convert = (isOn: boolean): string => `x-tessera: {traefik: {convert: ${isOn}}}`;

async function routesOfShop(daemon: FakeDaemon): Promise<string> {
  const { out } = await tsctl(daemon, ['service', 'inspect', '--pretty', 'shop_web']);
  return /^Routes:\n((?: .*\n)+)/m.exec(out)?.[1]?.trim().replaceAll(/ +/g, ' ') ?? '';
}

test("a new stack gets routes from Traefik's labels, and keeps them when a Traefik appears", async (t) => {
  const daemon = await aManagerOf(4);
  const deploy = async (files: Record<string, string>) =>
    tsctl(daemon, [...detached, ...(await aCheckout(t, files))]);

  const refused = await deploy(labelled(unknownLogin));
  t.not(refused.code, 0);
  t.regex(refused.err, /compose.yaml:\d+:\d+: .* middleware sso@file is not defined/);

  const login = `        - traefik.http.routers.web.middlewares=staff
        - traefik.http.middlewares.staff.basicauth.users=ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=`;
  const first = await deploy(labelled(login));
  t.is(first.code, 0, first.err);
  t.regex(first.err, /labels expose https:\/\/shop.example.com \(port 8080\)/);
  const route = 'https://shop.example.com: port 8080, basic-auth=shop_traefik-staff';
  t.is(await routesOfShop(daemon), route);
  t.notRegex((await tsctl(daemon, ['service', 'inspect', 'shop_web'])).out, /W6ph5/);

  const create = ['service', 'create', '-d', '--no-resolve-image', '--name', 'edge', 'traefik:3'];
  t.is((await tsctl(daemon, create)).code, 0);
  t.is((await deploy(labelled(login))).code, 0);
  t.is(await routesOfShop(daemon), route);
});

test("redeploying a stack with Traefik's labels exposes nothing until the file asks for it", async (t) => {
  const daemon = await aManagerOf(4);
  const deploy = async (files: Record<string, string>) =>
    tsctl(daemon, [...detached, ...(await aCheckout(t, files))]);
  t.like(await deploy(labelled('', convert(false))), { code: 0, err: '' });

  for (const more of ['', unknownLogin]) {
    const { code, err } = await deploy(labelled(more));
    t.is(code, 0, err);
    t.regex(err, /do not become routes, because the stack is deployed without them/);
    t.is(await routesOfShop(daemon), '');
  }

  t.is((await deploy(labelled('', convert(true)))).code, 0);
  t.is(await routesOfShop(daemon), 'https://shop.example.com: port 8080');
});

test("Traefik's labels stay labels next to a service on port 443, in the stack or outside it", async (t) => {
  const edge = "  edge:\n    image: edge:1\n    ports: ['443:443']";
  const [alone, shared] = [await aManagerOf(4), await aManagerOf(4)];
  const create = ['service', 'create', '-d', '--no-resolve-image', '--name', 'edge'];
  await tsctl(shared, [...create, '-p', '443:443', 'edge:1']);
  for (const [daemon, files, name] of [
    [alone, labelled(unknownLogin, edge), 'shop_edge'],
    [shared, labelled(unknownLogin), 'edge'],
  ] as const) {
    const { code, err } = await tsctl(daemon, [...detached, ...(await aCheckout(t, files))]);
    t.is(code, 0, err);
    t.true(err.includes(`because service ${name} runs Traefik or publishes port 80 or 443`), err);
    t.is(await routesOfShop(daemon), '');
  }
});

test('routes are added, replaced and removed by their URL', async (t) => {
  const daemon = await aManagerOf(4);
  const service = (verb: string, ...args: string[]) =>
    tsctl(daemon, ['service', verb, '-d', '--no-resolve-image', ...args]);
  await service('create', '--name=shop_web', '--route=a.test=80', '--route=b.test=80', 'web:1');
  await service('update', '--route-rm=https://A.test/', '--route-add=b.test=81,sticky', 'shop_web');
  t.is(await routesOfShop(daemon), 'https://b.test: port 81, sticky');
  const missing = await service('update', '--route-rm=http://b.test', 'shop_web');
  t.regex(missing.err, /not found in service shop_web: it has https:\/\/b.test/);
  const invalid = await service('update', '--route-add=b test=80', 'shop_web');
  t.regex(invalid.err, /invalid name "b test" of a route/);
});

test('managers of a released version get no routes: labels stay, and written routes are refused', async (t) => {
  const daemon = await aManagerOf(3);
  const left = await tsctl(daemon, [...detached, ...(await aCheckout(t, labelled()))]);
  t.is(left.code, 0);
  t.regex(left.err, /not all managers support routes/);
  for (const args of [
    [...detached, ...(await aCheckout(t, labelled('', convert(true))))],
    ['service', 'create', '-d', '--route=a.test=80', 'web:1'],
    ['service', 'update', '-d', '--route-add=a.test=80', 'shop_web'],
  ])
    t.regex((await tsctl(daemon, args)).err, /routes need cluster version 4/);
});
