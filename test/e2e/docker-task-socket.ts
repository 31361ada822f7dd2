/** Real Prometheus and Traefik as tasks on a worker, with the socket that their mount of /var/run/docker.sock becomes. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { condaProgram } from '#test/_support/docker';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';
import { librariesOf } from '#test/_support/redis-image';

const worker = 'host4';
const patient = { deadlineMs: 90_000, everyMs: 300 };
let lab: Lab;
let folder: string;
/** The one that `tsctl` calls. */
let manager = 'host1';

const prometheusConfig = `
global: {scrape_interval: 1s}
scrape_configs:
  - job_name: tasks
    dockerswarm_sd_configs:
      - {host: "unix:///var/run/docker.sock", role: tasks, port: 8000, refresh_interval: 1s}
    relabel_configs:
      - {source_labels: [__meta_dockerswarm_service_name], regex: shop_web, action: keep}
      - {source_labels: [__meta_dockerswarm_task_desired_state], regex: running, action: keep}
      - {source_labels: [__meta_dockerswarm_task_slot], target_label: slot}
`;

/** Traefik needs it, although it needs no library. */
const linker = librariesOf('/bin/sh').find((path) => path.includes('/ld-'));

/** The programs are too large to be put into an image for each run. Both run as nobody. */
const stack = (prometheus: string, traefik: string): string => `
x-tessera: {traefik: {convert: false}}
x-tool: &tool
  image: busybox
  user: "65534"
  read_only: true
  tmpfs: [/data]
  deploy: {placement: {constraints: [node.hostname==${worker}]}}
services:
  web:
    image: busybox
    init: true
    command: [sh, -c, "echo shop_up 1 >/www/metrics; exec httpd -f -p 8000 -h /www"]
    environment: {PASSWORD: hunter2}
    deploy:
      placement: {constraints: [node.hostname==${worker}]}
      labels:
        traefik.enable: "true"
        traefik.http.routers.web.rule: PathPrefix(\`/metrics\`)
        traefik.http.services.web.loadbalancer.server.port: "8000"
  prometheus:
    <<: *tool
    command: [/prometheus, --config.file=/prometheus.yml, --storage.tsdb.path=/data]
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - ${prometheus}:/prometheus:ro
      - ./prometheus.yml:/prometheus.yml:ro
  traefik:
    <<: *tool
    command:
      - /traefik
      - --global.checknewversion=false
      - --entrypoints.web.address=:8000
      - --api.insecure
      - --providers.swarm.exposedbydefault=false
      - --providers.swarm.refreshseconds=1s
    volumes:
      - /run/docker.sock:/var/run/docker.sock
      - ${traefik}:/traefik:ro
      - ${linker}:${linker}:ro
    x-tessera: {docker-socket: viewer}
`;

const tsctl = (...args: readonly string[]): Promise<string> =>
  lab.tsctl(['-H', `unix://${lab.socketOf(manager)}`, ...args]);

const inside = (service: string, ...argv: readonly string[]): Promise<string> =>
  tsctl('exec', `shop_${service}`, ...argv);

const get = (url: string): Promise<string> => inside('web', 'wget', '-qO-', url);

/** Scales the service, and waits until Prometheus has scraped the last task and Traefik knows all. */
async function bothFind(count: number): Promise<void> {
  await tsctl('service', 'scale', `shop_web=${count}`);
  const query = encodeURIComponent(`shop_up{slot="${count}"}`);
  const scraped = `http://prometheus:9090/api/v1/query?query=${query}`;
  await poll('Prometheus scrapes it', async () => /"value":\[/.test(await get(scraped)), patient);
  const hasAll = async (): Promise<boolean> => {
    const text = await get('http://traefik:8080/api/http/services/web@swarm');
    return text.match(/"url":/g)?.length === count;
  };
  await poll('Traefik has all tasks', hasAll, patient);
}

const toolTasks = async (): Promise<readonly unknown[]> => [
  await lab.runningOf('shop_prometheus', [worker]),
  await lab.runningOf('shop_traefik', [worker]),
];

test.before('three managers and a worker', async (t) => {
  t.timeout(900_000);
  const prometheus = await condaProgram('prometheus', '2', 'prometheus');
  const traefik = await condaProgram('traefik', '3', 'traefik');
  folder = await mkdtemp(join(tmpdir(), 'task-socket-'));
  await writeFile(join(folder, 'prometheus.yml'), prometheusConfig);
  await writeFile(join(folder, 'compose.yaml'), stack(prometheus, traefik));
  lab = await Lab.up('tasksocket', 4, 3);
  await lab.setHeartbeat('long');
  await tsctl('stack', 'deploy', '-c', join(folder, 'compose.yaml'), 'shop');
});

registerLabCleanup(test, () => lab);
test.after.always(() => rm(folder, { recursive: true, force: true }));

test.serial('Prometheus and Traefik find and reach a service', async (t) => {
  await bothFind(1);
  t.is(await get('http://traefik:8000/metrics'), 'shop_up 1\n');
});

test.serial('the socket shows no values, and refuses a write', async (t) => {
  const [{ pid } = { pid: 0 }] = await lab.runningOf('shop_prometheus', [worker]);
  const socket = `unix:///proc/${pid}/root/var/run/docker.sock`;
  const docker = (...args: string[]) => lab.tryExec(worker, ['docker', '-H', socket, ...args]);
  t.regex((await docker('service', 'inspect', 'shop_web')).stdout, /PASSWORD=\S*redacted/);
  for (const args of [
    ['service', 'rm', 'shop_web'],
    ['exec', 'shop_web.1', 'env'],
    ['image', 'history', 'busybox'],
    ['save', 'busybox'],
  ]) {
    const { code, stderr } = await docker(...args);
    t.not(code, 0);
    t.regex(stderr, /permission denied|403/);
  }
  t.regex(await tsctl('audit'), /task:shop_prometheus\.1\.\w+ .*RemoveService.*PERMISSION_D/);
});

test.serial(
  "the same containers keep their socket when the worker's tesserad restarts",
  async (t) => {
    const before = await toolTasks();
    const faults = new LabFaults(lab);
    for (const signal of ['SIGTERM', 'SIGKILL']) {
      const old = faults.daemonPid(worker);
      process.kill(old, signal);
      const isBack = async (): Promise<boolean> =>
        faults.daemonPid(worker) !== old && (await inside('web', 'true')) === '';
      await poll('tesserad is back', isBack, patient);
    }
    await bothFind(2);
    t.deepEqual(await toolTasks(), before);
  },
);

test.serial('they keep it when the leader loses power', async (t) => {
  const before = await toolTasks();
  await lab.setHeartbeat('default');
  const [, leader = ''] = /(host\d) +Ready.*Leader/.exec(await tsctl('node', 'ls')) ?? [];
  if (leader === manager) manager = 'host2';
  await lab.fault('kill', leader);
  const hasLeader = async (): Promise<boolean> => (await inside('web', 'true')) === '';
  await poll('the worker has a new leader', hasLeader, patient);
  await tsctl('cluster', 'update', '--dispatcher-heartbeat=20s');
  await bothFind(3);
  t.deepEqual(await toolTasks(), before);
});

test.serial('nothing is left of the sockets when the tasks have ended', async (t) => {
  const left = (): Promise<string> =>
    lab.exec(worker, [
      'sh',
      '-c',
      'ls /run/tessera/sockets; grep -c tessera/sockets /proc/mounts || :',
    ]);
  t.not(await left(), '0\n');
  await tsctl('stack', 'rm', 'shop');
  await poll('the sockets are gone', async () => (await left()) === '0\n', patient);
});
