/** Containers from their start to their removal. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { poll } from '#test/_support/poll';
import type { ScenarioRun, Scenarios } from '#test/_support/docker-scenarios/scenario';

const forever = "trap 'exit 0' TERM; sleep 999 & wait";
const count = 'echo x >> /count; wc -l < /count';

const run = (s: ScenarioRun, flags: string, script: string): Promise<string> =>
  s.docker('run', '--name', s.name, ...flags.split(' '), 'box:1', 'sh', '-c', script);

const field = (s: ScenarioRun, format: string, name = s.name): Promise<string> =>
  s.docker('inspect', '-f', format, name);

const state = (s: ScenarioRun): Promise<string> =>
  field(s, '{{.State.Status}} {{.State.ExitCode}} {{.RestartCount}}');

const until = (s: ScenarioRun, format: string, value: string): Promise<unknown> =>
  poll(`${format} is ${value}`, async () => (await field(s, format)) === value);

const statusOf = async (s: ScenarioRun, action: string): Promise<number> =>
  (await s.tryApi(`POST /containers/${s.name}/${action}`)).status;

const untilVolume = (s: ScenarioRun, name: string, status: number): Promise<unknown> =>
  poll(
    `the volume answers ${status}`,
    async () => (await s.tryApi(`GET /volumes/${name}`)).status === status,
  );

export const scenarios: Scenarios = {
  'an ended container starts again with its files': {
    async run(s) {
      await s.docker('create', '--name', s.name, 'box:1', 'sh', '-c', `${count}; exit 2`);
      for (const label of ['first', 'second', 'third']) {
        const { code, stdout } = await s.tryDocker(['start', '-a', s.name]);
        s.see(label, { code, stdout });
      }
      s.see('log', await s.docker('logs', s.name));
      await s.docker('rm', s.name);
      s.see('a new one of that name', await run(s, '--rm', count));
    },
  },

  'start, stop, kill and restart answer by the state': {
    async run(s) {
      await s.docker('create', '--name', s.name, 'box:1', 'sleep', '999');
      const actions = 'stop kill restart start kill stop kill restart stop'.split(' ');
      const answers: string[] = [];
      for (const action of actions)
        answers.push(`${action} ${await statusOf(s, `${action}?t=0`)} ${await state(s)}`);
      s.see('answers', answers);
    },
  },

  'on-failure restarts as often as it says': {
    async run(s) {
      await run(s, '-d --restart on-failure:2', `${count}; exit 3`);
      await until(s, '{{.State.Status}}', 'exited');
      s.see('state', await state(s));
      s.see('log', await s.docker('logs', s.name));
      s.see('policy', await field(s, '{{json .HostConfig.RestartPolicy}}'));
    },
  },

  'always restarts after success, until the container is stopped': {
    async run(s) {
      await run(
        s,
        '-d --restart always',
        `${count}; [ $(wc -l < /count) -ge 3 ] || exit 0; ${forever}`,
      );
      await until(s, '{{.State.Status}} {{.RestartCount}}', 'running 2');
      await poll('it has started', async () => (await s.docker('logs', s.name)).endsWith('3'));
      await s.docker('stop', s.name);
      s.see('stopped', await state(s));
      await s.docker('start', s.name);
      s.see('started', await state(s));
      s.see('starts', await s.docker('exec', s.name, 'sh', '-c', 'sleep 1; wc -l < /count'));
    },
  },

  'a container that keeps failing is restarting, and can be stopped': {
    async run(s) {
      await run(s, '-d --restart unless-stopped', 'exit 1');
      await until(
        s,
        '{{.State.Status}} {{.State.Running}} {{.State.ExitCode}}',
        'restarting true 1',
      );
      s.see('rm', (await s.tryApi(`DELETE /containers/${s.name}`)).status);
      await s.docker('stop', s.name);
      s.see('stopped', await field(s, '{{.State.Status}} {{.HostConfig.RestartPolicy.Name}}'));
    },
  },

  'a container that cannot start is not restarted': {
    async run(s) {
      const { code } = await s.tryDocker([
        'run',
        '-d',
        '--name',
        s.name,
        '--restart',
        'always',
        'box:1',
        'none',
      ]);
      s.see('code', code);
      s.see('running', await field(s, '{{.State.Running}} {{.State.ExitCode}} {{.RestartCount}}'));
    },
  },

  'invalid restart policies are refused': {
    async run(s) {
      const create = async (HostConfig: object) =>
        (
          await s.tryApi(`POST /containers/create?name=${s.name}`, {
            Image: 'box:1',
            Cmd: ['true'],
            HostConfig,
          })
        ).status;
      s.see('unknown', await create({ RestartPolicy: { Name: 'often' } }));
      s.see('count', await create({ RestartPolicy: { Name: 'always', MaximumRetryCount: 2 } }));
      s.see('removed', await create({ RestartPolicy: { Name: 'always' }, AutoRemove: true }));
    },
  },

  'rename keeps the process, and frees the old name': {
    async run(s) {
      const [renamed, pid] = [`${s.name}-new`, '{{.Id}} {{.State.Pid}}'];
      await run(s, '-d', forever);
      const before = await field(s, pid);
      await s.docker('rename', s.name, renamed);
      s.see('is the same', (await field(s, pid, renamed)) === before);
      await run(s, '--init', 'true');
      s.see('taken', await statusOf(s, `rename?name=${renamed}`));
      s.see('same', await statusOf(s, `rename?name=${s.name}`));
      await s.docker('rename', s.name, `${s.name}-ended`);
      s.see('ended', await field(s, '{{.Name}} {{.State.Status}}', `${s.name}-ended`));
    },
  },

  'an anonymous volume outlives rm, but not rm -v or --rm': {
    async run(s) {
      const volume = () => field(s, '{{range .Mounts}}{{.Name}}{{end}}');
      await run(s, '-v /data', 'echo kept > /data/file');
      const kept = await volume();
      s.see('name', kept);
      await untilVolume(s, kept, 200);
      s.see('in use', (await s.tryApi(`DELETE /volumes/${kept}`)).status);
      await s.docker('rm', s.name);
      s.see('data', await run(s, `--rm -v ${kept}:/data`, 'cat /data/file'));
      await s.docker('volume', 'rm', kept);
      for (const [flags, end] of [
        ['-d', 'rm -fv'],
        ['-d --rm', 'kill'],
      ] as const) {
        await run(s, `${flags} -v /data`, forever);
        const name = await volume();
        await untilVolume(s, name, 200);
        await s.docker(...end.split(' '), s.name);
        await untilVolume(s, name, 404);
      }
    },
  },

  'cp works before the start and after the end': {
    async run(s) {
      await s.write('script', 'cat /data/in > /out; exit 4');
      await s.docker('create', '--name', s.name, '-v', '/data', 'box:1', 'sh', '/script');
      for (const path of ['/script', '/data/in'])
        await s.docker('cp', 'script', `${s.name}:${path}`);
      s.see('created', await state(s));
      await s.docker('start', s.name);
      s.see('wait', await s.docker('wait', s.name));
      await s.docker('cp', `${s.name}:/out`, 'copy');
      s.see('copy', readFileSync(join(s.folder, 'copy'), 'utf8'));
      s.see('missing', (await s.tryApi(`GET /containers/${s.name}/archive?path=/none`)).status);
      s.see('exited', await state(s));
    },
  },

  'restart keeps a container that has --rm': {
    async run(s) {
      await run(s, '-d --rm', `${count}; ${forever}`);
      await poll('it has started', () => s.docker('logs', s.name));
      await s.docker('restart', s.name);
      s.see('starts', await s.docker('exec', s.name, 'sh', '-c', 'sleep 3; wc -l < /count'));
    },
  },

  'an unhealthy container keeps running, and recovers': {
    async run(s) {
      await s.docker(
        'run',
        '-d',
        '--name',
        s.name,
        '--health-cmd',
        'test -e /ok',
        '--health-interval',
        '1s',
        '--health-retries',
        '1',
        'box:1',
        'sleep',
        '999',
      );
      await until(s, '{{.State.Health.Status}}', 'unhealthy');
      await s.docker('exec', s.name, 'sh', '-c', 'sleep 3; touch /ok');
      await until(s, '{{.State.Health.Status}}', 'healthy');
      s.see('state', await state(s));
    },
  },

  '--ip gives the address at every start': {
    async run(s) {
      await s.docker('network', 'create', '--subnet', '10.92.0.0/24', s.name);
      const flags = ['--network', s.name, '--ip', '10.92.0.77', 'box:1'];
      await s.docker('run', '-d', '--name', s.name, ...flags, 'sleep', '999');
      await s.docker('restart', '-t', '0', s.name);
      s.see('address', await s.docker('exec', s.name, 'hostname', '-i'));
      s.see('taken', (await s.tryDocker(['run', '--name', `${s.name}-2`, ...flags, 'true'])).code);
    },
  },

  'a restart has the events die and start, and only rm has destroy': {
    async run(s) {
      const since = `${Date.now() / 1000 - 1}`;
      const id = await s.docker('run', '-d', '--name', s.name, 'box:1', 'sleep', '999');
      await s.docker('restart', '-t', '0', s.name);
      await s.docker('rm', '-f', s.name);
      const filters = JSON.stringify({
        container: [id],
        event: ['create', 'start', 'die', 'destroy'],
      });
      const read = async () => {
        const { text } = await s.tryApi(
          `GET /events?since=${since}&until=${Date.now() / 1000}&filters=${filters}`,
        );
        const actions = [...text.matchAll(/"Action":"(\w+)"/g)].map(([, action]) => action);
        return actions.at(-1) === 'destroy' && actions;
      };
      s.see('events', await poll('it is destroyed', read));
    },
  },
};
