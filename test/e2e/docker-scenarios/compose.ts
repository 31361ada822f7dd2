/** Compose's commands. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { poll } from '#test/_support/poll';
import type { ScenarioRun, Scenarios } from '#test/_support/docker-scenarios/scenario';

const forever = "trap 'exit 0' TERM; sleep 999 & wait";
const sh = (script: string, more: object = {}) => ({
  image: 'box:1',
  command: ['sh', '-c', script.replaceAll('$', '$$$$')],
  ...more,
});
const idle = (more: object = {}) => sh(forever, more);
const server = (text: string, more: object = {}) =>
  sh(`mkdir -p /www; echo ${text} > /www/who; httpd -p 80 -h /www; ${forever}`, more);

const define = (s: ScenarioRun, services: object, more: object = {}): Promise<void> =>
  s.write('compose.yaml', { services, ...more });

async function up(s: ScenarioRun, services: object, more: object = {}): Promise<void> {
  await define(s, services, more);
  await s.compose('up', '-d');
}

const lines = (text: string): string[] => text.split('\n').filter(Boolean);

const states = async (s: ScenarioRun): Promise<string[]> =>
  lines(await s.compose('ps', '-a', '--format', '{{.Name}} {{.State}} {{.ExitCode}}')).toSorted();

const inside = (s: ScenarioRun, service: string, script: string): Promise<string> =>
  s.compose('exec', '-T', service, 'sh', '-c', script);

/** Tries until the server listens. */
const fetched = (s: ScenarioRun, from: string, host: string): Promise<string> =>
  inside(
    s,
    from,
    `for i in $(seq 30); do timeout 5 wget -qO- http://${host}/who && exit; sleep 1; done; false`,
  );

const logged = (s: ScenarioRun, count: number): Promise<string[]> =>
  poll(`${count} lines are logged`, async () => {
    const all = lines(await s.compose('logs', '--no-log-prefix'));
    return all.length >= count && all;
  });

const hasVolume = async (s: ScenarioRun, name: string): Promise<boolean> =>
  (await s.tryApi(`GET /volumes/${name}`)).status === 200;

const volumeOf = (s: ScenarioRun, service: string): Promise<string> =>
  s.docker('inspect', '-f', '{{range .Mounts}}{{.Name}}{{end}}', `${s.name}-${service}-1`);

export const scenarios: Scenarios = {
  'containers reach each other by service, container name and alias': {
    async run(s) {
      await up(s, { a: idle(), b: server('b', { networks: { default: { aliases: ['other'] } } }) });
      s.see('service', await fetched(s, 'a', 'b'));
      s.see('container', await fetched(s, 'a', `${s.name}-b-1`));
      s.see('alias', await fetched(s, 'a', 'other'));
      s.see('host name', await fetched(s, 'a', await inside(s, 'b', 'hostname')));
      const resolved = await inside(s, 'a', 'ping -c 1 b | head -n 1');
      s.see('is its address', resolved.includes(`(${await inside(s, 'b', 'hostname -i')})`));
    },
  },

  'containers on different networks do not find each other': {
    async run(s) {
      const services = {
        a: idle({ networks: ['front'] }),
        b: server('b', { networks: ['front', 'back'] }),
        c: server('c', { networks: ['back'] }),
      };
      await up(s, services, { networks: { front: {}, back: { internal: true } } });
      s.see('a to b', await fetched(s, 'a', 'b'));
      s.see('b to c', await fetched(s, 'b', 'c'));
      s.see('a to c', await inside(s, 'a', 'timeout 3 wget -qO- http://c/who || echo failed'));
    },
  },

  'a second up replaces only what has changed': {
    async run(s) {
      const services = (V: string) => ({ a: server('$V', { environment: { V } }), b: idle() });
      const ids = async () => [await s.compose('ps', '-q', 'a'), await s.compose('ps', '-q', 'b')];
      await up(s, services('1'));
      const first = await ids();
      await up(s, services('1'));
      s.see(
        'kept without a change',
        (await ids()).map((id, at) => id === first[at]),
      );
      await up(s, services('2'));
      s.see(
        'kept after a change',
        (await ids()).map((id, at) => id === first[at]),
      );
      s.see('states', await states(s));
      s.see('answer', await fetched(s, 'b', `${s.name}-a-1`));
    },
  },

  'a replacement gets the port and the fixed address': {
    async run(s) {
      const own = {
        ports: ['18431:80'],
        restart: 'always',
        networks: { default: { ipv4_address: '10.91.0.77' } },
      };
      const networks = { default: { ipam: { config: [{ subnet: '10.91.0.0/24' }] } } };
      await up(s, { a: server('one', own), b: idle() }, { networks });
      await up(s, { a: server('two', own), b: idle() }, { networks });
      s.see('answer', await fetched(s, 'b', '10.91.0.77'));
      s.see('port', await s.compose('port', 'a', '80'));
    },
  },

  'stop, start, restart and up keep the files and the log': {
    async run(s) {
      await up(s, {
        a: sh(`trap 'exit 0' TERM; echo x >> /count; wc -l < /count; sleep 999 & wait`),
      });
      const identity = async () =>
        `${await s.compose('ps', '-q')} ${await inside(s, 'a', 'hostname')}`;
      const first = await identity();
      await logged(s, 1);
      await s.compose('stop');
      s.see('stopped', await states(s));
      await s.compose('start');
      await logged(s, 2);
      await s.compose('restart');
      await logged(s, 3);
      await s.compose('stop');
      await s.compose('up', '-d');
      s.see('log', await logged(s, 4));
      s.see('tail', lines(await s.compose('logs', '--no-log-prefix', '--tail', '3')));
      s.see('started', await states(s));
      s.see('is the same', (await identity()) === first);
    },
  },

  'down keeps named volumes, and down -v removes them': {
    async run(s) {
      const file = [
        { a: idle({ volumes: ['data:/data'] }), b: idle({ volumes: ['data:/data'] }) },
        { volumes: { data: {} } },
      ] as const;
      await up(s, ...file);
      await inside(s, 'a', 'echo kept > /data/file');
      s.see('shared', await inside(s, 'b', 'cat /data/file'));
      await s.compose('down');
      s.see('containers', await states(s));
      s.see('network', (await s.tryApi(`GET /networks/${s.name}_default`)).status);
      await up(s, ...file);
      s.see('after down', await inside(s, 'a', 'cat /data/file'));
      await s.compose('down', '-v');
      s.see('after down -v', await hasVolume(s, `${s.name}_data`));
    },
  },

  'anonymous volumes pass to the replacement, unless they are renewed': {
    async run(s) {
      const services = (V: string) => ({
        a: idle({ environment: { V }, volumes: ['/data'] }),
        b: idle({ environment: { V }, image: 'volume:1' }),
      });
      const read = () =>
        Promise.all(['a', 'b'].map((one) => inside(s, one, 'cat /data/mine || true')));
      await up(s, services('1'));
      for (const one of ['a', 'b']) await inside(s, one, `echo ${one} > /data/mine`);
      await up(s, services('2'));
      s.see('replaced', await read());
      await s.compose('up', '-d', '--force-recreate', '--renew-anon-volumes');
      s.see('renewed', await read());
      const names = [await volumeOf(s, 'a'), await volumeOf(s, 'b')];
      s.see('before down -v', await Promise.all(names.map((name) => hasVolume(s, name))));
      await s.compose('down', '-v');
      await poll('they are removed', async () =>
        (await Promise.all(names.map((name) => hasVolume(s, name)))).every((has) => !has),
      );
    },
  },

  'a missing directory of a bind mount is created': {
    async run(s) {
      await up(s, { a: idle({ volumes: ['./new/data:/data'] }) });
      await inside(s, 'a', 'echo written > /data/file');
      const path = join(s.folder, 'new/data/file');
      s.see('on the host', existsSync(path) && readFileSync(path, 'utf8'));
    },
  },

  'run passes input, output and the exit code': {
    async run(s) {
      await define(s, { a: idle({ depends_on: ['b'] }), b: server('b') });
      const script = 'cat; until wget -qO- http://b/who 2>/dev/null; do sleep 1; done; exit 3';
      const { code, stdout } = await s.tryCompose(['run', '--rm', '-T', 'a', 'sh', '-c', script], {
        input: 'in\n',
      });
      s.see('result', { code, stdout });
      await poll('it is removed', async () => (await states(s)).length === 1);
      s.see('states', await states(s));
    },
  },

  'exec has its user, variables and exit code': {
    async run(s) {
      await up(s, { a: idle({ environment: { A: '1' } }) });
      const flags = ['-T', '-u', '7', '-e', 'B=2', '-w', '/bin'];
      const { code, stdout } = await s.tryCompose([
        'exec',
        ...flags,
        'a',
        'sh',
        '-c',
        'echo $A $B $PWD $(id -u); exit 4',
      ]);
      s.see('result', { code, stdout });
    },
  },

  'kill ends containers despite their policy, and rm removes them': {
    async run(s) {
      await up(s, { a: idle({ restart: 'always' }), b: idle() });
      await s.compose('kill');
      s.see('killed', await states(s));
      await s.compose('rm', '-f', 'a');
      s.see('removed', await states(s));
    },
  },

  'pause and unpause': {
    async run(s) {
      await up(s, { a: idle() });
      s.see('pause', (await s.tryCompose(['pause'])).code);
      s.see('paused', await states(s));
      await s.tryCompose(['unpause']);
      s.see('unpaused', await states(s));
    },
    differs: { pause: 1, paused: ['NAME-a-1 running 0'] },
  },

  'the name of a scaled service leads to all of its containers': {
    async run(s) {
      await define(s, { a: idle(), b: idle() });
      const addresses = (count: number) =>
        poll(`b has ${count} addresses`, async () => {
          const answer = await inside(s, 'a', 'nslookup -type=a b. || true');
          return answer.match(/^Name:/gm)?.length === count;
        });
      await s.compose('up', '-d', '--scale', 'b=3');
      s.see('three', await states(s));
      await addresses(3);
      await s.compose('scale', 'b=1');
      s.see('one', await states(s));
      await addresses(1);
    },
  },

  'depends_on waits for health and for completion': {
    async run(s) {
      const volumes = ['./order:/order'];
      const healthcheck = { test: 'test -e /ready', interval: '1s', retries: 60 };
      const depends_on = { db: { condition: 'service_healthy' } };
      await up(s, {
        db: sh(`sleep 2; echo db >> /order/all; touch /ready; ${forever}`, {
          volumes,
          healthcheck,
        }),
        migrate: sh('sleep 1; echo migrate >> /order/all', { volumes, depends_on }),
        app: sh(`cat /order/all; ${forever}`, {
          volumes,
          depends_on: { migrate: { condition: 'service_completed_successfully' } },
        }),
      });
      s.see('order', await logged(s, 2));
      await s.compose('up', '-d');
      s.see('after a second up', lines(await inside(s, 'app', 'cat /order/all')));
      s.see('states', await states(s));
    },
  },

  'a dependency that fails or is unhealthy holds its dependent back': {
    async run(s) {
      await define(s, {
        db: idle({ healthcheck: { test: 'false', interval: '1s', retries: 1 } }),
        job: sh('exit 5'),
        a: idle({ depends_on: { db: { condition: 'service_healthy' } } }),
        b: idle({ depends_on: { job: { condition: 'service_completed_successfully' } } }),
      });
      s.see('unhealthy', (await s.tryCompose(['up', '-d', 'a'])).code);
      s.see('failed', (await s.tryCompose(['up', '-d', 'b'])).code);
      s.see('states', await states(s));
    },
  },

  'up in the foreground shows the output and passes the exit code on, twice': {
    async run(s) {
      await define(s, { a: sh('echo x >> /count; wc -l < /count; sleep 2; exit 3'), b: idle() });
      for (const label of ['first', 'second']) {
        const { code, stdout } = await s.tryCompose([
          'up',
          '--no-log-prefix',
          '--exit-code-from',
          'a',
        ]);
        s.see(label, { code, output: stdout.match(/^\d+$/gm) });
      }
      s.see('states', await states(s));
    },
  },

  'up in the foreground follows the restarts of a container': {
    async run(s) {
      await define(s, {
        a: sh('echo x >> /count; wc -l < /count; sleep 2; [ $(wc -l < /count) = 3 ]', {
          restart: 'on-failure',
        }),
      });
      const { code, stdout } = await s.tryCompose(['up', '--no-log-prefix']);
      s.see('result', { code, output: stdout.match(/^\d+$/gm) });
      s.see('states', await states(s));
    },
  },

  'create, start, wait and the removal of orphans': {
    async run(s) {
      await define(s, {
        a: sh('until [ -e /end ]; do sleep 0.2; done; sleep 3; exit 6'),
        b: idle(),
      });
      await s.compose('create');
      s.see('created', await states(s));
      await s.compose('start');
      await inside(s, 'a', 'touch /end');
      await s.tryCompose(['wait', 'a']);
      s.see('ended', await states(s));
      await define(s, { b: idle() });
      await s.compose('up', '-d', '--remove-orphans');
      s.see('without orphans', await states(s));
    },
  },

  'cp, and secrets and configs from files': {
    async run(s) {
      await s.write('token', 'secret');
      const files = {
        secrets: { token: { file: './token' } },
        configs: { conf: { file: './token' } },
      };
      await up(s, { a: idle({ secrets: ['token'], configs: ['conf'] }) }, files);
      await s.compose('cp', 'token', 'a:/copy');
      await s.compose('restart');
      s.see('files', await inside(s, 'a', 'cat /run/secrets/token /conf /copy'));
    },
  },

  'configs and secrets with their content in the file': {
    async run(s) {
      const configs = [{ source: 'conf', target: '/etc/app/conf', mode: 0o440, uid: '7' }];
      const services = {
        a: sh(`cat /etc/app/conf /run/secrets/token; echo; ${forever}`, {
          configs,
          secrets: ['token'],
        }),
      };
      await define(s, services, {
        configs: { conf: { content: 'inline' } },
        secrets: { token: { environment: 'TOKEN' } },
      });
      const env = { TOKEN: 'secret' };
      s.see('up', (await s.tryCompose(['up', '-d'], { env })).code);
      s.see('read', await logged(s, 1));
      s.see('mode', await inside(s, 'a', 'stat -c "%a %u" /etc/app/conf'));
    },
  },

  'stdin_open keeps a shell running, and stop_signal and hooks apply': {
    async run(s) {
      await up(s, {
        a: { image: 'box:1', command: ['sh'], stdin_open: true, stop_grace_period: '1s' },
        b: sh("trap 'exit 9' USR1; touch /up; sleep 999 & wait", {
          stop_signal: 'SIGUSR1',
          post_start: [{ command: 'touch /hook' }],
        }),
      });
      s.see('hook', await inside(s, 'b', 'sleep 2; ls /hook /up'));
      s.see('running', await states(s));
      await s.compose('stop');
      s.see('stopped', await states(s));
    },
  },
};
