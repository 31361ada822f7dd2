/** Ansible's modules for Docker compare what they read back with their tasks. With DOCKERD=1 they run against dockerd. */
import { dirname, join } from 'node:path';
import test from 'ava';
import { run } from '#test/_support/command';
import { condaProgram } from '#test/_support/docker';
import { startEngine } from '#test/_support/docker-scenarios/engines';
import { ScenarioRun } from '#test/_support/docker-scenarios/scenario';

const networks = [
  { name: 'plain' },
  {
    ...{ name: 'back', driver: 'overlay', attachable: true, labels: { team: 'shop' } },
    ipam_config: [{ subnet: '10.205.0.0/24', gateway: '10.205.0.1' }],
    driver_options: { 'com.docker.network.driver.mtu': '1300' },
  },
];

const containers = [
  { name: 'bare', image: 'configured:1' },
  { name: 'strict', image: 'configured:1', env: { FROM: 'task' }, comparisons: { '*': 'strict' } },
  {
    ...{ name: 'full', image: 'box:1', command: ['sleep', '1000'], init: true, user: 'app' },
    ...{ hostname: 'inside', working_dir: '/tmp', labels: { a: 'b' }, stop_timeout: 1 },
    ...{ volumes: ['data:/data', '/tmp:/host:ro'], tmpfs: ['/scratch:size=1m'], shm_size: '8M' },
    mounts: [{ type: 'volume', source: 'more', target: '/more', read_only: true }],
    ...{ published_ports: ['18080:80', '127.0.0.1:18081:81/udp'], exposed_ports: ['82'] },
    ...{ memory: '64M', cpus: 0.5, pids_limit: 50, ulimits: ['nofile:100:200'] },
    ...{ capabilities: ['net_admin'], cap_drop: ['CHOWN'], security_opts: ['no-new-privileges'] },
    ...{ etc_hosts: { db: '192.0.2.1' }, dns_search_domains: ['example.test'], read_only: true },
    ...{ log_driver: 'json-file', log_options: { 'max-size': '1m' }, stop_signal: 'SIGINT' },
    healthcheck: { test: ['CMD', 'true'], interval: '1s', retries: 3 },
    networks: [{ name: 'back', aliases: ['app'] }],
  },
];

const services = [
  { name: 'small', image: 'configured:1' },
  {
    ...{ name: 'large', image: 'box:1', command: 'sleep', args: ['1000'], replicas: 2, init: true },
    ...{ env: { A: 'b' }, labels: { a: 'b' }, container_labels: { c: 'd' }, user: 'app' },
    networks: [{ name: 'back', aliases: ['api'] }],
    publish: [{ published_port: 18_082, target_port: 80 }],
    mounts: [{ type: 'volume', source: 'state', target: '/state' }],
    secrets: [{ secret_name: 'key', filename: 'key' }],
    ...{ limits: { cpus: 0.5, memory: '64M' }, reservations: { memory: '8M' } },
    ...{ placement: { constraints: ['node.role==manager'] }, hosts: { db: '192.0.2.1' } },
    restart_config: { condition: 'on-failure', delay: '2s', max_attempts: 3 },
    update_config: { parallelism: 2, delay: '1s', order: 'start-first' },
    ...{ healthcheck: { test: 'true', interval: '1s' }, stop_grace_period: '1s' },
  },
];

const tasksOf = (module: string, items: readonly { readonly name: string }[]): readonly object[] =>
  items.map((item) => ({ name: item.name, [`community.docker.${module}`]: item }));

const tasks = [
  ...tasksOf('docker_network', networks),
  { name: 'key', 'community.docker.docker_secret': { name: 'key', data: 'text' } },
  ...tasksOf('docker_container', containers),
  ...tasksOf('docker_swarm_service', services),
];

test('long: Ansible changes nothing in its second run, and then only what was edited', async (t) => {
  t.timeout(900_000);
  const program = await condaProgram('ansible', '13', 'ansible-playbook', ['docker-py']);
  const engine = await startEngine(process.env['LAB'] ?? 'dansible');
  const s = new ScenarioRun('ansible', engine.clients);
  t.teardown(() => engine.close());
  t.teardown(() => s.close());
  const env = {
    DOCKER_HOST: `unix://${engine.clients.socket}`,
    ANSIBLE_HOME: s.folder,
    ANSIBLE_PIPELINING: '1',
    ANSIBLE_PYTHON_INTERPRETER: join(dirname(program), 'python'),
    LC_ALL: 'C.UTF-8',
  };
  const play = async (list: readonly object[], expected: readonly string[]): Promise<void> => {
    await s.write('play.yaml', [{ hosts: 'localhost', gather_facts: false, tasks: list }]);
    // Ansible refuses the non-blocking sockets that Node.js gives a child process.
    const line = [
      'bash',
      '-c',
      'set -o pipefail; "$0" --diff play.yaml </dev/null 2>&1 | cat',
      program,
    ];
    const output = await run(line, { cwd: s.folder, env, deadlineMs: 400_000 });
    const changed = output
      .split('\nTASK [')
      .filter((part) => /^changed: /m.test(part))
      .map((part) => part.split(']')[0]);
    t.deepEqual(changed, [...expected], output);
  };
  const ids = async (): Promise<unknown> =>
    s.docker(
      'inspect',
      '--type',
      'container',
      '-f',
      '{{.Id}} {{.State.Status}}',
      'bare',
      'strict',
      'full',
    );

  await play(tasks, ['plain', 'back', 'key', 'bare', 'strict', 'full', 'small', 'large']);
  const before = await ids();
  await play(tasks, []);
  t.is(await ids(), before);
  const edited = { name: 'bare', image: 'configured:1', env: { FROM: 'edit' } };
  await play(tasksOf('docker_container', [edited]), ['bare']);
});
