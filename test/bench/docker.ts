/** The `docker` command against three hosts of Tessera and of Docker Swarm, in alternating runs. */
import { dirname, join } from 'node:path';
import { DockerClients } from '#test/_support/docker';
import { Lab } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import { runningTasksOf } from './peers/docker-api.ts';
import { startSwarm, swarmIsInstalled } from './peers/swarm.ts';
import type { SwarmLab } from './peers/swarm.ts';
import type { Row } from './row.ts';
import { row } from './services/measure.ts';

const image = 'busybox:latest';
const script = 'trap "exit 0" TERM; sleep 1000000 & wait';
const replicas = 30;
const services = 100;

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return (performance.now() - startedMs) / 1_000;
}

const create = (docker: DockerClients, name: string, count: number): Promise<string> =>
  docker.run([
    ...['service', 'create', '-d', '--no-resolve-image', '--name', name],
    ...['--replicas', String(count), image, 'sh', '-c', script],
  ]);

/** Until all tasks run: with `-d`, the client does not wait for them to be stable. */
const measureCreate = (docker: DockerClients, name: string): Promise<number> =>
  timed(async () => {
    await create(docker, name, replicas);
    const areRunning = async (): Promise<boolean> =>
      (await runningTasksOf(docker.socket, name)) === replicas;
    await poll(`${replicas} replicas run`, areRunning, { deadlineMs: 300_000 });
  });

export async function bench(): Promise<Row[]> {
  const lab = await Lab.up('bdocker', 3, 3);
  let swarm: SwarmLab | undefined;
  try {
    swarm = swarmIsInstalled() ? await startSwarm(3, image) : undefined;
    const ours = join(dirname(lab.socketOf('host1')), 'docker.sock');
    const sides = [ours, ...(swarm === undefined ? [] : [swarm.socketOf(1)])].map(
      (socket) => new DockerClients(socket),
    );
    const compare = async (
      name: string,
      rounds: number,
      bar: number,
      measure: (docker: DockerClients, round: number) => Promise<number>,
    ): Promise<Row> => {
      const results = sides.map((): number[] => []);
      for (let round = 1; round <= rounds; round++)
        for (const [at, docker] of sides.entries()) results[at]?.push(await measure(docker, round));
      return row(name, results[0] ?? [], results[1] ?? [], bar);
    };

    const created = await compare(
      `docker service create --replicas ${replicas}`,
      3,
      0.4,
      (docker, round) => measureCreate(docker, `many${round}`),
    );
    // dockerd knows only the containers of its own node, so both sides get one of those.
    const executed = await compare('docker exec', 15, 1, async (docker) => {
      const node = (await docker.run(['info', '--format', '{{.Swarm.NodeID}}'])).trim();
      const filter = `--filter=label=com.docker.swarm.node.id=${node}`;
      const [id = ''] = (await docker.run(['ps', '-q', filter])).split('\n');
      return timed(() => docker.run(['exec', id, 'hostname']));
    });
    for (const docker of sides)
      for (let number = 4; number <= services; number++) await create(docker, `idle${number}`, 0);
    const listed = await compare(`docker service ls, ${services} services`, 15, 1, (docker) =>
      timed(() => docker.run(['service', 'ls'])),
    );
    return [created, executed, listed];
  } finally {
    await swarm?.close();
    await lab.close();
  }
}
