/** The commands of a Swarm tutorial on three hosts that are in no swarm yet. Docker and Tessera must both pass it. */
import { poll } from './poll.ts';
import type { CliVersion, DockerClients } from './docker.ts';

export interface TutorialHost {
  readonly docker: DockerClients;
  readonly name: string;
  /** HOST:PORT for other nodes. */
  readonly address: string;
}

export interface TutorialStep {
  readonly command: string;
  readonly output: string;
}

const script = 'trap "exit 0" TERM; echo hello; httpd -p 80; sleep 1000000 & wait';

const stackFile = JSON.stringify({
  version: '3.8',
  services: {
    web: {
      image: 'busybox:latest',
      command: ['sh', '-c', script],
      ports: ['8081:80'],
      volumes: ['data:/data'],
      secrets: ['key'],
      deploy: { replicas: 2 },
    },
  },
  volumes: { data: {} },
  secrets: { key: { external: true } },
});

/** Throws at the first command that fails, or does not print what the tutorial says. `published`: runs while port 8080 is. */
export async function runTutorial(
  [manager, ...workers]: readonly [TutorialHost, TutorialHost, TutorialHost],
  cli: CliVersion,
  published: () => Promise<unknown>,
): Promise<readonly TutorialStep[]> {
  const steps: TutorialStep[] = [];
  const once = async (command: string, expected: RegExp, { host = manager, input = '' } = {}) => {
    const args = command.split(' ').map((word) => (word === 'SCRIPT' ? script : word));
    const { code, stdout, stderr } = await host.docker.attempt(args, { cli, input });
    const output = `${stdout}${stderr}`;
    if (code !== 0 || !expected.test(output))
      throw new Error(`docker ${command}: exit code ${code}, expected ${expected} in:\n${output}`);
    return { command, output };
  };
  const step = async (...args: Parameters<typeof once>): Promise<void> =>
    void steps.push(await once(...args));
  /** For commands that only read. */
  const until = async (command: string, expected: RegExp): Promise<void> =>
    void steps.push(await poll(`docker ${command}`, () => once(command, expected)));
  const addressFlags = ({ address }: TutorialHost): string =>
    `--advertise-addr ${address} --listen-addr ${address}`;
  const running = (count: number): RegExp => new RegExp(`(?:Running +Running.*){${count}}`, 's');

  await step(`swarm init ${addressFlags(manager)}`, /^Swarm initialized: current node/);
  const token = (await manager.docker.run(['swarm', 'join-token', '-q', 'worker'], { cli })).trim();
  for (const host of workers)
    await step(
      `swarm join ${addressFlags(host)} --token ${token} ${manager.address}`,
      /joined a swarm as a worker/,
      { host },
    );
  await until('node ls', /(?:Ready +Active.*){3}/s);

  const create =
    'service create --no-resolve-image --name hello --update-delay 1s --publish 8080:80';
  await step(`${create} busybox:latest sh -c SCRIPT`, /converged/);
  await published();
  await until('service ls', /hello +replicated +1\/1 +busybox:latest +\*:8080->80\/tcp/);
  await step(
    'service inspect --pretty hello',
    /Replicas:\s+1\n.*Delay:\s+1s\n.*PublishedPort = 8080/s,
  );
  await step('service inspect hello', /"Endpoint": {.*"PublishedPort": 8080/s);
  await step('service scale hello=3', /hello scaled to 3\n.*3 out of 3 tasks/s);
  await until('service ps hello', running(3));
  await step('service update --env-add VERSION=2 hello', /3 out of 3 tasks/);
  await until('service inspect --pretty hello', /UpdateStatus:\n State:\s+completed.*VERSION=2/s);
  await until('service ps hello', /(?:\\_ hello\.\d .*Shutdown +Shutdown.*){3}/s);

  const drained = workers[0].name;
  await step(`node update --availability drain ${drained}`, new RegExp(`^${drained}\n`));
  const moved = new RegExp(`^(?!.*${drained}).*${running(3).source}`, 's');
  await until('service ps --filter desired-state=running hello', moved);
  await step(`node update --availability active ${drained}`, new RegExp(`^${drained}\n`));
  await step('service rm hello', /^hello\n$/);

  await step('secret create key -', /^[a-z0-9]{25}\n$/, { input: 'value' });
  const deploy = 'stack deploy --resolve-image never -c - shop';
  await step(deploy, /Creating network shop_default\nCreating service shop_web/, {
    input: stackFile,
  });
  await until('stack services shop', /shop_web +replicated +2\/2/);
  await step(deploy, /Updating service shop_web/, { input: stackFile });
  await step('stack ls', /shop +1/);
  await until('stack ps shop', running(2));
  await step('stack rm shop', /Removing service shop_web\nRemoving network shop_default/);
  await step('service ls', /^ID +NAME +MODE +REPLICAS +IMAGE +PORTS\n$/);
  return steps;
}
