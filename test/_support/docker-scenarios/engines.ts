/** The two sides of a scenario: one manager of Tessera or of Docker Swarm, with the same images. */
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import tar from 'tar-stream';
import { startSwarm } from '#test/bench/peers/swarm';
import { busyboxImage } from '../../../scripts/busybox-image.ts';
import { buildImage } from '../../../scripts/image-archive.ts';
import type { BuiltImage } from '../../../scripts/image-archive.ts';
import { DockerClients } from '../docker.ts';
import { newestDockerd } from '../host-programs.ts';
import { Lab } from '../lab.ts';

export interface Engine {
  readonly clients: DockerClients;
  close(): Promise<void>;
}

/** The configurations of the images, each of which is busybox. */
const images = {
  'box:1': {},
  'box:2': { Env: ['PATH=/bin', 'VERSION=2'] },
  'configured:1': {
    Entrypoint: ['env'],
    Cmd: ['sleep', '1000'],
    Env: ['PATH=/bin', 'FROM=image', 'KEPT=image'],
    Labels: { from: 'image', kept: 'image' },
    ExposedPorts: { '8080/tcp': {} },
    User: 'app',
    WorkingDir: '/home/app',
    StopSignal: 'SIGKILL',
  },
  'volume:1': { Volumes: { '/data': {} } },
};

/** dockerd does not load OCI archives into its classic store. */
function dockerArchive({ names, config, layers }: BuiltImage): Promise<Uint8Array> {
  const pack = tar.pack();
  const [Config, ...Layers] = [config, ...layers].map(({ digest, bytes }) => {
    const name = digest.slice('sha256:'.length);
    pack.entry({ name }, Buffer.from(bytes));
    return name;
  });
  pack.entry({ name: 'manifest.json' }, JSON.stringify([{ Config, Layers, RepoTags: names }]));
  pack.finalize();
  return buffer(pack);
}

async function withImages(socket: string, close: () => Promise<void>): Promise<Engine> {
  const clients = new DockerClients(socket);
  try {
    for (const [name, config] of Object.entries(images)) {
      const input = await dockerArchive(await buildImage(busyboxImage([name], config)));
      await clients.run(['load'], { cli: '29', input });
    }
  } catch (error) {
    await close();
    throw error;
  }
  return { clients, close };
}

/** With DOCKERD=1 the original, otherwise Tessera. `name`: of the lab, at most 12 characters. */
export async function startEngine(name: string): Promise<Engine> {
  if (process.env['DOCKERD'] === '1') {
    const site = { name, network: `10.80.${process.pid % 256}`, path: await newestDockerd() };
    const swarm = await startSwarm(1, 'busybox:latest', site);
    return withImages(swarm.socketOf(1), () => swarm.close());
  }
  const lab = await Lab.up(name, 1, 1);
  await lab.setHeartbeat('long');
  return withImages(join(dirname(lab.socketOf('host1')), 'docker.sock'), () => lab.close());
}
