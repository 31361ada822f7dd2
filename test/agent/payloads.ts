import test from 'ava';
import { ContainerSpec, FileReference, Payload, TaskSpec, TaskState } from '#proto';
import type { Task } from '#proto';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { RUNNING, SHUTDOWN, REMOVE } = TaskState;

function withFiles(id: string): Task {
  const secret = FileReference.create({ source: 's1', name: 'db', uid: 7, mode: 0o400 });
  const config = FileReference.create({ source: 'c1', name: 'app.conf', target: '/etc/app' });
  const main = ContainerSpec.create({ image: 'web:1', secrets: [secret], configs: [config] });
  return assigned(id, { spec: TaskSpec.create({ containers: [main] }) });
}

async function worldWith(task: Task, payloads: readonly Payload[] = []): Promise<AgentWorld> {
  const world = new AgentWorld();
  for (const id of ['s1', 'c1'])
    world.manager.payloads.set(id, Payload.create({ id, data: Buffer.from(`data of ${id}`) }));
  for (const payload of payloads) world.manager.payloads.set(payload.id, payload);
  world.manager.tasks.set(task.id, task);
  await world.begin();
  return world;
}

test('secrets and configs are read-only files in the container until it exits', async (t) => {
  const world = await worldWith(withFiles('t1'));
  await world.reaches('t1', RUNNING);
  const plan = world.runtime.planOf('t1.main');
  const targets = plan?.mounts.filter(({ source }) => source.startsWith('/payloads/t1/'));
  t.deepEqual(
    targets?.map(({ target, kind, isReadOnly }) => ({ target, kind, isReadOnly })),
    [
      { target: '/etc/app', kind: 'bind', isReadOnly: true },
      { target: '/run/secrets/db', kind: 'bind', isReadOnly: true },
    ],
  );
  t.false(JSON.stringify(plan).includes('data of'));
  const file = world.files.payloads.get('t1/main//run/secrets/db');
  t.like(file, { uid: 7, gid: 0, mode: 0o400 });
  t.is(Buffer.from(file?.data ?? []).toString(), 'data of s1');
  t.is(world.files.payloads.get('t1/main//etc/app')?.mode, 0o444);
  world.manager.desire('t1', REMOVE);
  await world.reaches('t1', SHUTDOWN);
  await world.until('no files', () => world.files.payloads.size === 0);
});

test('after a reboot an agent prepares its containers again without a manager', async (t) => {
  const world = await worldWith({ ...withFiles('t1'), desiredState: TaskState.READY });
  await world.reaches('t1', TaskState.READY);
  world.agent.abandon();
  world.runtime.agentKilled();
  world.manager.isDown = true;
  world.manager.disconnect();
  world.files.payloads.clear();
  world.runtime.reboot();
  world.networks.reboot();
  world.restart();
  const isPrepared = (): boolean =>
    world.files.payloads.size === 2 && world.container('t1')?.phase === 'created';
  await world.until('a container with its files', isPrepared);
  t.is(world.manager.sessions, 1);
});

test('a task waits for a secret that no manager has sent', async (t) => {
  const world = await worldWith(withFiles('t1'));
  world.manager.disconnect();
  const other = new AgentWorld();
  other.manager.tasks.set('t1', withFiles('t1'));
  await other.begin();
  const error = (): string => other.manager.statuses.get('t1')?.error ?? '';
  await other.until('a reason', () => error() !== '');
  t.is(error(), 'waiting for secret db from a manager');
  for (const [id, payload] of world.manager.payloads) other.manager.payloads.set(id, payload);
  other.manager.disconnect();
  await other.reaches('t1', RUNNING);
});

test('TestTemplatedSecret: a template shows the task, its node and the other files of the container', async (t) => {
  const task = withFiles('t1');
  const [main] = task.spec?.containers ?? [];
  const containers = main === undefined ? [] : [{ ...main, env: ['A=b'] }];
  const text = '{{.Service.Name}}.{{.Task.Slot}} {{.Node.Hostname}} {{secret "db"}} {{env "A"}}';
  const template = { id: 'c1', data: Buffer.from(text), isTemplate: true };
  const world = await worldWith({ ...task, spec: task.spec && { ...task.spec, containers } }, [
    template,
  ]);
  await world.reaches('t1', RUNNING);
  const file = world.files.payloads.get('t1/main//etc/app');
  t.is(Buffer.from(file?.data ?? []).toString(), 'web.1 host1 data of s1 b');
});
