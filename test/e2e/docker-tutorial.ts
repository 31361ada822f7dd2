/**
 * The Swarm tutorial on real hosts with both CLIs. With DOCKERD=1 it also runs against Docker Swarm, and both transcripts are
 * written to build/docker-tutorial/ for `diff`.
 */
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import test from 'ava';
import { DockerClients, cliVersions } from '#test/_support/docker';
import type { CliVersion } from '#test/_support/docker';
import { runTutorial } from '#test/_support/docker-tutorial';
import type { TutorialHost } from '#test/_support/docker-tutorial';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import { startSwarm } from '#test/bench/peers/swarm';

const folder = join(import.meta.dirname, '../../build/docker-tutorial');
let lab: Lab | undefined;
registerLabCleanup(test, () => lab);

/** Without what differs between any two runs. */
const general = (text: string): string =>
  text
    .replaceAll(/(?:SWM|TS)TKN-\S+/g, 'TOKEN')
    .replaceAll(/\b(?:[a-z0-9]{25}|(?=[a-z]*\d)[a-z0-9]{12})\b/g, 'ID')
    .replaceAll(/\b(?:host|swarm)\d\b/g, 'NODE')
    .replaceAll(/\d+\.\d+\.\d+\.\d+/g, 'ADDRESS')
    .replaceAll(
      /\d{4}-\d\d-\d\dT[\d:.]+Z|(?:\d+ \w+|[Ll]ess than a second|[Aa]bout a minute) ago/g,
      'TIME',
    )
    .replaceAll(/^(?:\d\/\d:|verify: Waiting|overall progress).*\n/gm, '')
    .replaceAll(/ +/g, ' ');

type Hosts = readonly [TutorialHost, TutorialHost, TutorialHost];

async function record(side: string, cli: CliVersion, hosts: Hosts): Promise<void> {
  for (const { docker } of hosts) await docker.run(['swarm', 'leave', '--force']);
  const url = `http://${hosts[2].address.replace(/:.*/, '')}:8080/`;
  // dockerd publishes ports with IPVS, which not every kernel has.
  const isPublished = side === 'tessera' || existsSync('/proc/net/ip_vs');
  const answers = async () =>
    isPublished &&
    poll('the published port answers', () => fetch(url, { signal: AbortSignal.timeout(2_000) }));
  const steps = await runTutorial(hosts, cli, answers);
  await mkdir(folder, { recursive: true });
  const text = steps.map(({ command, output }) => `$ docker ${command}\n${output}`).join('');
  await writeFile(join(folder, `${side}-${cli}.txt`), general(text));
}

for (const cli of cliVersions) {
  test.serial(`long: the Swarm tutorial works on real hosts with docker ${cli}`, async (t) => {
    t.timeout(400_000);
    await lab?.close();
    const own = await Lab.up('dtutorial', 3, 1);
    lab = own;
    const hostOf = async (name: string): Promise<TutorialHost> => {
      const docker = new DockerClients(join(dirname(own.socketOf(name)), 'docker.sock'));
      const address = await docker.run(['info', '--format', '{{.Swarm.NodeAddr}}']);
      return { name, docker, address: `${address.trim()}:2377` };
    };
    await t.notThrowsAsync(
      record('tessera', cli, [await hostOf('host1'), await hostOf('host2'), await hostOf('host3')]),
    );
  });

  if (process.env['DOCKERD'] === '1')
    test.serial(`long: the Swarm tutorial works with dockerd and docker ${cli}`, async (t) => {
      t.timeout(400_000);
      const swarm = await startSwarm(3, 'busybox:latest');
      t.teardown(() => swarm.close());
      const hostOf = (number: number): TutorialHost => ({
        name: `swarm${number}`,
        docker: new DockerClients(swarm.socketOf(number)),
        address: `${swarm.addressOf(number)}:2377`,
      });
      await t.notThrowsAsync(record('dockerd', cli, [hostOf(1), hostOf(2), hostOf(3)]));
    });
}
