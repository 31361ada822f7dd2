/** `docker service`, `stack`, `secret`, `config`, `network` and `volume` against complete daemons. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import fc from 'fast-check';
import { nodeManager } from '#manager/manager-io';
import { cliVersions, dockerOf } from '#test/_support/docker';
import type { CliVersion } from '#test/_support/docker';
import { dockerSpecs, lostFields } from '#test/_support/docker-specs';
import { runTutorial } from '#test/_support/docker-tutorial';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';
import { TestDaemon } from '#test/_support/test-daemon';

interface Inspected {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: Readonly<Record<string, unknown>>;
}

async function cluster(t: ExecutionContext, cli: CliVersion = '20.10') {
  t.timeout(300_000);
  const lab = await SimulatedLab.up(1);
  t.teardown(() => lab.close());
  const docker = dockerOf(lab.daemon('host1'));
  return {
    lab,
    docker,
    run: (line: string, input = '') => docker.run(line.split(' '), { cli, input }),
    fail: async (line: string, input = '') =>
      (await docker.attempt(line.split(' '), { cli, input })).stderr,
    tsctl: (line: string) => lab.tsctl(line.split(' ')),
    /** It changes exactly when tasks have to be replaced. */
    specVersion: async (name: string) =>
      /"specVersion": (\d+)/.exec(await lab.tsctl(['service', 'inspect', name]))?.[1] ?? t.fail(),
    file: (name: string, content: unknown): string => {
      const path = join(lab.daemon('host1').directory, name);
      writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
      return path;
    },
  };
}

for (const cli of cliVersions) {
  test.serial(
    `${cli === '20.10' ? '' : 'long: '}the Swarm tutorial works with docker ${cli}`,
    async (t) => {
      t.timeout(300_000);
      const host = async (name: string) => {
        const daemon = await TestDaemon.start(t, name, nodeManager);
        return { name, address: daemon.address, docker: dockerOf(daemon) };
      };
      const hosts = [await host('host1'), await host('host2'), await host('host3')] as const;
      await t.notThrowsAsync(runTutorial(hosts, cli, () => Promise.resolve()));
    },
  );

  test.serial(
    `long: docker ${cli} updates a service of tsctl without losing or replacing anything`,
    async (t) => {
      const { run, fail, tsctl, specVersion } = await cluster(t, cli);
      await tsctl(
        'service create -d --name web --route web.example=80 --toleration gpu --autoscale min=2,max=4,requests=5' +
          ' --oom-score-adj 7 --ulimit nofile=9 --ulimit core=1 --mount type=tmpfs,target=/z --mount type=tmpfs,target=/a docker.io/library/web',
      );
      const before = await specVersion('web');
      await run('service update -d --label-add a=b web');
      t.is(await specVersion('web'), before);
      t.regex(await fail('service scale -d web=3'), /is autoscaled from 2 to 4/);
      await run('service update -d --env-add A=1 web');
      t.not(await specVersion('web'), before);
      const spec = await tsctl('service inspect web');
      const [current = ''] = spec.split('"previousSpec"');
      for (const part of ['web.example', '"gpu"', '"autoscale"', '"oomScoreAdj": 7', 'A=1'])
        t.true(current.includes(part), part);
      await run('service rollback -d web');
      t.notRegex(await run('service inspect --pretty web'), /A=1/);

      t.regex(
        await run(
          'service create --name job --mode replicated-job --replicas 2 -e SIM_EXIT_AFTER_MS=10 web',
        ),
        /job complete/,
      );
      t.regex(
        await run('service ls --filter mode=replicated-job'),
        /job +replicated job +0\/2 \(2\/2 completed\)/,
      );
      await run('service create -d --name agent --mode global --network host web');
      await poll('it runs', async () =>
        /agent\.\w{25} +web:latest\S* +host1 +Running +Running/.test(await run('node ps')),
      );
      t.regex(
        await fail('service create -d --log-driver syslog web'),
        /TaskTemplate.LogDriver: leave it out/,
      );
      t.regex(
        await fail('service create -d --name agent web'),
        /name conflicts with an existing object/,
      );
      await run('service rm agent');
      await run('service create -d --name agent web');
    },
  );

  test.serial(
    `long: stacks of docker ${cli} and of tsctl can be deployed over each other`,
    async (t) => {
      const { lab, run, fail, tsctl, specVersion, file } = await cluster(t, cli);
      const web = {
        image: 'web:1',
        secrets: ['key'],
        configs: ['page'],
        ports: ['8080:80'],
        volumes: ['nfs:/nfs'],
      };
      const project = {
        version: '3.8',
        services: { web },
        secrets: { key: { file: file('key', 'one') } },
        configs: { page: { file: file('page', 'text') } },
        volumes: { nfs: { driver_opts: { type: 'nfs', o: 'addr=127.0.0.1', device: ':/export' } } },
      };
      const path = file('compose.yaml', project);
      await run(`stack deploy -c ${path} shop`);
      t.regex(await tsctl('volume inspect shop_nfs'), /:\/export/);
      const first = await specVersion('shop_web');
      await run(`stack deploy -c ${path} shop`);
      t.is(await specVersion('shop_web'), first);
      file('key', 'two');
      t.regex(await fail(`stack deploy -c ${path} shop`), /only updates to Labels are allowed/);

      await tsctl(`stack deploy -c ${path} shop`);
      await tsctl('service update -d --route-add shop.example=80 --toleration-add gpu shop_web');
      await run(`stack deploy -c ${path} shop`);
      const second = await specVersion('shop_web');
      await run(`stack deploy -c ${path} shop`);
      t.is(await specVersion('shop_web'), second);
      t.regex(
        (await tsctl('service inspect shop_web')).split('"previousSpec"')[0] ?? '',
        /"gpu".*shop\.example/s,
      );
      await lab.awaitRunning('shop_web', 1);
      await run('stack rm shop');
      t.is((await run('secret ls -q')) + (await run('network ls -q --filter name=shop')), '');
      await tsctl(`stack deploy -c ${path} shop`);
      t.regex(await run('stack services shop'), /shop_web +replicated +1\/1/);
    },
  );
}

test.serial(
  'long: any spec survives create and inspect with dockerode, or is refused by name',
  async (t) => {
    const { docker } = await cluster(t);
    const client = await docker.dockerode();
    const file = { Name: 'file', Data: 'eA==' };
    const objects = {
      network: (await client.createNetwork({ Name: 'net', Driver: 'overlay' })).id,
      secret: ((await client.createSecret(file)) as { id: string }).id,
      config: ((await client.createConfig(file)) as { id: string }).id,
    };
    let accepted = 0;
    await fc.assert(
      fc.asyncProperty(dockerSpecs(objects), async (written) => {
        const answer = await docker.http('POST /services/create', written);
        if (answer.status !== 201) {
          t.is(answer.status, 400, answer.text);
          t.regex(answer.text, /--(?:update|rollback)-\*|EndpointSpec.Mode|Placement.MaxReplicas/);
          return;
        }
        accepted++;
        const service = client.getService((answer.body as Inspected).ID);
        t.deepEqual(lostFields(written, ((await service.inspect()) as Inspected).Spec), []);
        await service.remove();
      }),
      { numRuns: 100, endOnFailure: true },
    );
    t.true(accepted > 50, `${accepted} specs were accepted`);
  },
);

test.serial('long: secrets, configs, networks, volumes and logs answer as in Docker', async (t) => {
  const { lab, docker, run, fail } = await cluster(t);
  const client = await docker.dockerode();
  await run('secret create --label a=1 key -', 'hunter2');
  const secret = client.getSecret('key');
  const { Version, Spec } = (await secret.inspect()) as unknown as Inspected;
  t.deepEqual(Spec, { Name: 'key', Labels: { a: '1' } });
  const relabel = () => secret.update({ version: Version.Index, Name: 'key', Labels: { b: '2' } });
  await relabel();
  await t.throwsAsync(relabel, { message: /500.*update out of sequence/ });
  t.regex(await run('secret ls --filter label=b=2'), /key/);
  t.like(await docker.http('POST /secrets/create', { Name: 'key', Data: 'eA==' }), { status: 409 });
  await run('config create page -', 'text');
  t.regex(await run('config inspect --pretty page'), /Data:\ntext/);

  await run('network create -d overlay --opt encrypted --subnet 10.77.0.0/24 --label a=1 net');
  await run('network create -d overlay unused');
  t.regex(await fail('network create -d macvlan other'), /Driver: use overlay or bridge/);
  t.regex(await fail('network rm host'), /pre-defined network/);
  t.is(await run('volume create --label a=1 data'), await run('volume create data'));
  await run('volume create spare');
  await run(
    'service create -d --name web --network net -e SIM_STOP_AFTER_MS=300 --secret key --mount source=data,target=/d web',
  );
  await run('network create -d overlay plain');
  await run('service update -d --network-rm net --network-add plain web');
  await lab.awaitRunning('web', 1);
  await poll('the logs arrive', async () =>
    /^web\.1\.\w{12}@host1 +\| started/m.test(await run('service logs web')),
  );
  await poll('the new task has written its line', async () =>
    /^[\d-]{10}T[\d:]{8}\.\d{9}Z started/m.test(await run('service logs --raw -t --tail 1 web')),
  );
  await poll('the task has an address', async () =>
    /"IPv4Address": "10\.[\d.]+\/24"/.test(await run('network inspect plain')),
  );
  t.regex(await run('network inspect net'), /10\.77\.0\.0\/24.*"encrypted"/s);
  t.regex(await fail('secret rm key'), /in use by service web/);
  t.regex(await fail('volume rm data'), /volume is in use/);
  t.regex(await run('network prune -f --filter label!=a'), /^Deleted Networks:\nunused\n\n$/);
  t.like(await client.pruneVolumes(), { VolumesDeleted: [] });
  t.regex(await run('volume prune -f'), /^Deleted Volumes:\nspare\n\n/);

  const service = client.getService('web');
  const scale = async (): Promise<unknown> => {
    const read = (await service.inspect()) as Inspected;
    return service.update({
      ...read.Spec,
      version: read.Version.Index,
      Mode: { Replicated: { Replicas: 0 } },
    });
  };
  await poll('it is scaled', scale);
  t.like(await client.listServices({ status: true }), [{ ServiceStatus: { DesiredTasks: 0 } }]);
  await run('service rm web');
  t.is(await run('volume rm data'), 'data\n');
  await run('secret rm key');
  for (const kind of ['services', 'tasks', 'secrets', 'configs', 'networks', 'volumes']) {
    t.like(await docker.http(`GET /${kind}/none-such`), { status: 404 }, kind);
    t.like(await docker.http(`GET /${kind}?filters={"colour":["red"]}`), { status: 400 }, kind);
  }
});

test.serial(
  'long: images are pinned as in Docker, and an empty update continues a paused one',
  async (t) => {
    const { run, fail, tsctl } = await cluster(t);
    const shown = async (name: string, path: string): Promise<string> =>
      (await run(`service inspect -f {{.${path}}} ${name}`)).trim();
    const imageOf = (name: string) => shown(name, 'Spec.TaskTemplate.ContainerSpec.Image');
    await run('service create -d --name free --no-resolve-image web:1');
    t.is(await imageOf('free'), 'web:1');

    await run('service create -q --name web --replicas 2 --update-monitor 2s web:1');
    t.regex(await imageOf('web'), /^web:1@sha256:[0-9a-f]{64}$/);
    t.regex(await fail('service update -q --env-add SIM_START_ERROR=no web'), /update paused/);
    t.notRegex(await tsctl('service inspect web'), /resumedAtMs/);
    await run('service update -d web');
    t.regex(await tsctl('service inspect web'), /resumedAtMs/);
    await run('service update -d --env-rm SIM_START_ERROR web');
    await poll(
      'it completes',
      async () => (await shown('web', 'UpdateStatus.State')) === 'completed',
    );
    t.regex(await run('service scale web=3'), /3 out of 3 tasks.*converged/s);
  },
);
