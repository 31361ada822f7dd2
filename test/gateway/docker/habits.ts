/** What the scripts of Docker's users rely on: refusals that protect data, and answers that mean what they do in Docker. */
import test from 'ava';
import { dockerOf } from '#test/_support/docker';
import type { DockerClients } from '#test/_support/docker';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

let lab: SimulatedLab;
let docker: DockerClients;

test.before(async (t) => {
  t.timeout(300_000);
  lab = await SimulatedLab.up(2);
  docker = dockerOf(lab.daemon('host1'));
  await until('GET /nodes', /"ready".*"ready"/);
});

test.after.always(() => lab.close());

const tsctl = (line: string): Promise<string> => lab.tsctl(line.split(' '));
const textOf = async (line: string, body?: object): Promise<string> =>
  (await docker.http(line, body)).text;
const until = (line: string, pattern: RegExp): Promise<unknown> =>
  poll(`${line} has ${pattern}`, async () => pattern.test(await textOf(line)));

test.serial('a local volume is in use while a container or a service mounts it', async (t) => {
  const Env = ['SIM_EXIT_AFTER_MS=1'];
  const HostConfig = { Binds: ['kept:/d'] };
  t.regex(
    await textOf('POST /containers/create?name=ended', { Image: 'web:1', Env, HostConfig }),
    /Id/,
  );
  t.is(await textOf('POST /containers/ended/start'), '');
  await docker.http('POST /containers/ended/wait');
  await tsctl(
    `service create -d --name slots --restart-condition none -e ${Env[0]} --mount type=volume,source=slot-{{.Task.Slot}},target=/d web:1`,
  );
  await until('GET /containers/slots.1/json', /"exited"/);
  for (const name of ['kept', 'slot-1']) {
    await until('GET /volumes', new RegExp(name));
    t.notRegex(await textOf('GET /volumes?filters={"dangling":["true"]}'), new RegExp(name));
    t.regex(await textOf(`DELETE /volumes/${name}?force=1`), /volume is in use/);
  }
  await docker.http('DELETE /containers/ended');
  await docker.http('DELETE /services/slots');
  for (const name of ['kept', 'slot-1']) t.is(await textOf(`DELETE /volumes/${name}`), '');
});

test.serial('the name of a slot is its running task, also if a newer one has failed', async (t) => {
  await tsctl('service create -d --name web --update-order start-first web:1');
  await until('GET /containers/web.1/json', /"running"/);
  const { Id } = (await docker.http('GET /containers/web.1/json')).body as { Id: string };
  await tsctl(
    'service update -d --restart-condition none --env-add SIM_START_ERROR=broken --update-failure-action pause web',
  );
  await until('GET /tasks/web.1', /broken.*"failed"|"failed".*broken/);
  t.like((await docker.http('GET /containers/web.1/json')).body, { Id });
  const { ID } = (await docker.http('GET /tasks/web.1')).body as { ID: string };
  t.regex(await textOf(`GET /containers/web.1.${ID.slice(0, 12)}/json`), /"exited"/);
});

test.serial('log options and open input are kept, with a warning', async (t) => {
  const LogDriver = { Name: 'json-file', Options: { 'max-size': '10m', 'max-file': '3' } };
  const TaskTemplate = { ContainerSpec: { Image: 'web:1', OpenStdin: true }, LogDriver };
  const spec = { Name: 'logged', TaskTemplate, Mode: { Replicated: { Replicas: 0 } } };
  t.regex(await textOf('POST /services/create', spec), /"ID".*max-size, max-file.*OpenStdin/);
  const update = async (written: object): Promise<string> => {
    const { body } = await docker.http('GET /services/logged');
    t.like(body, { Spec: { TaskTemplate } });
    const { Index } = (body as { Version: { Index: number } }).Version;
    return textOf(`POST /services/logged/update?version=${Index}`, written);
  };
  t.regex(await update({ ...spec, Labels: { a: 'b' } }), /"Warnings":\[\]/);
  const ContainerSpec = { Image: 'web:2' };
  const warned = await update({ ...spec, TaskTemplate: { ContainerSpec, LogDriver } });
  t.regex(warned, /max-size/);
  t.notRegex(warned + (await textOf('GET /services/logged')).split('Previous')[0], /OpenStdin/);

  const LogConfig = { Type: 'local', Config: LogDriver.Options };
  const body = { Image: 'web:1', HostConfig: { LogConfig } };
  t.regex(await textOf('POST /containers/create?name=one', body), /"Id".*max-size/);
  t.like((await docker.http('GET /containers/one/json')).body, { HostConfig: { LogConfig } });
});

test.serial("a task's socket is a mount, which can be kept, moved and removed", async (t) => {
  await tsctl('service create -d --name tool --replicas 0 --docker-socket viewer:cluster web:1');
  const mount = { Type: 'bind', Source: '/var/run/docker.sock', Target: '/var/run/docker.sock' };
  const update = async (...Mounts: object[]): Promise<string> => {
    const { Version } = (await docker.http('GET /services/tool')).body as {
      Version: { Index: number };
    };
    const TaskTemplate = { ContainerSpec: { Image: 'web:1', Mounts, OpenStdin: true, TTY: true } };
    const spec = { TaskTemplate, Mode: { Replicated: { Replicas: 0 } } };
    const answer = await textOf(`POST /services/tool/update?version=${Version.Index}`, spec);
    return answer + (await tsctl('service inspect tool')).split('"previousSpec"')[0];
  };
  const shows = async (ContainerSpec: object): Promise<unknown> =>
    t.like((await docker.http('GET /services/tool')).body, {
      Spec: { TaskTemplate: { ContainerSpec } },
    });
  await shows({ Mounts: [mount] });
  const moved = await update({
    ...mount,
    Source: '/run/docker.sock',
    Target: '/s',
    ReadOnly: true,
  });
  t.regex(moved, /"Warnings":\[\].*"dockerSocket".*"\/s"/s);
  t.notRegex(moved, /docker\.sock/);
  await shows({ Mounts: [{ ...mount, Target: '/s' }], OpenStdin: true });
  const removed = await update();
  t.regex(removed, /no longer has its Docker socket/);
  t.notRegex(removed, /"dockerSocket"/);
});

test.serial('a command that cannot be run has the words and the exit code of Docker', async (t) => {
  const cases = [
    ['missing', 'executable file `x` not found in $PATH', /executable file not found/, 127],
    ['denied', 'open executable: Permission denied', /permission denied/, 126],
  ] as const;
  for (const [name, error, words, ExitCode] of cases) {
    const body = { Image: 'web:1', Env: [`SIM_START_ERROR=${error}`] };
    await docker.http(`POST /containers/create?name=${name}`, body);
    t.regex(await textOf(`POST /containers/${name}/start`), words);
    t.like((await docker.http(`GET /containers/${name}/json`)).body, { State: { ExitCode } });
  }
});

test.serial('input for a running terminal is refused before the client waits for it', async (t) => {
  const body = { Image: 'web:1', Tty: true, OpenStdin: true };
  await docker.http('POST /containers/create?name=shell', body);
  await docker.http('POST /containers/shell/start');
  t.like(await docker.http('POST /containers/shell/attach?stream=1&stdin=1'), { status: 501 });
});

test.serial('the events of a container are not those of its job', async (t) => {
  const now = Date.now() / 1000;
  const events = await textOf(`GET /events?until=${now}&filters={"container":["shell"]}`);
  t.regex(events, /"Type":"container"/);
  t.notRegex(events, /"Type":"service"/);
});

test.serial('an exec in a task that is starting says what it waits for', async (t) => {
  await tsctl(
    'service create -d --name slow --health-cmd true --health-interval 1h --health-start-interval 1h web:1',
  );
  await until('GET /tasks/slow.1', /"starting"/);
  t.regex(await textOf('POST /containers/slow.1/exec', { Cmd: ['sh'] }), /is starting.*published/);
});

test.serial('a container runs where its local volume is, or is refused', async (t) => {
  const create = (name: string, ...Binds: string[]): Promise<string> =>
    textOf(`POST /containers/create?name=${name}`, { Image: 'web:1', HostConfig: { Binds } });
  await tsctl(
    'service create -d --name pg --constraint node.hostname==host2 --mount type=volume,source=pgdata,target=/d web:1',
  );
  await until('GET /volumes', /pgdata/);
  t.regex(await create('both', 'pgdata:/d', '/tmp:/backup'), /volume pgdata is on host2/);
  await create('backup', 'pgdata:/d:ro', 'fresh:/new');
  t.is(await textOf('POST /containers/backup/start'), '');
  t.is(lab.runningOf('backup')[0]?.host, 'host2');
  await tsctl('node update --availability drain host1');
  t.regex(await create('drained', '/tmp:/t'), /host1.*--availability active/);
});

test.serial(
  'tsctl lists a stack that docker has deployed, and says how to remove it',
  async (t) => {
    const input = 'version: "3.8"\nservices: {web: {image: "web:1", deploy: {replicas: 0}}}';
    await docker.run('stack deploy --resolve-image never -c - shop'.split(' '), { input });
    t.regex(await tsctl('stack ls'), /^shop +1 +- +unmanaged +-$/m);
    t.regex(await tsctl('stack services shop'), /shop_web/);
    await t.throwsAsync(tsctl('stack rm shop'), { message: /no revisions: use 'docker stack'/ });
    await docker.run(['stack', 'rm', 'shop']);
    t.notRegex(await tsctl('stack ls'), /shop/);
  },
);
