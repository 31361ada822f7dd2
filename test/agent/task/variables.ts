/** A container's environment: secrets, `$(NAME)` and addresses. */
import test from 'ava';
import { ContainerSpec, FileReference, NetworkAttachmentConfig, Payload } from '#proto';
import { TaskSpec, TaskState } from '#proto';
import { withVariables } from '#agent/task/variables';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const expanding = (init: Partial<ContainerSpec>): ContainerSpec =>
  withVariables(
    ContainerSpec.create({ expandsVariables: true, ...init }),
    new Map([['S', 'p$$w$(A)']]),
  );

test('$(NAME) follows the rules of Kubernetes', (t) => {
  const cases = {
    '$(A)-$(A)': '1-1',
    '$$(A)': '$(A)',
    '$$$(A)': '$1',
    '$(UNKNOWN) $(date +%s)': '$(UNKNOWN) $(date +%s)',
    '$(B$(A))': '$(B$(A))',
    '$A $': '$A $',
    '$()': '$()',
    '$(A $$': '$(A $',
    '($(A))': '(1)',
    '$(S)': 'p$$w$(A)',
  };
  const { args } = expanding({ env: ['A=1'], args: Object.keys(cases) });
  t.deepEqual(args, Object.values(cases));
  const { env, command } = expanding({ env: ['A=$(B)', 'B=2', 'B=$(B)=3'], command: ['$(A)$(B)'] });
  t.deepEqual(env, ['S=p$$w$(A)', 'A=$(B)', 'B=2', 'B=2=3']);
  t.deepEqual(command, ['$(B)2=3']);
  t.deepEqual(expanding({ expandsVariables: false, args: ['$(S) $$'] }).args, ['$(S) $$']);
});

test('variables that double each other are refused before they fill the memory', (t) => {
  const env = ['A=x', ...Array.from({ length: 60 }, () => 'A=$(A)$(A)')];
  t.throws(() => expanding({ env }), { code: 'INVALID_SPEC', message: /exceed 1048576/ });
});

async function worldWith(data: string | Uint8Array, task: Partial<TaskSpec> = {}) {
  const main = ContainerSpec.create({
    image: 'web:1',
    secrets: [FileReference.create({ source: 's1', name: 'db', env: 'PASSWORD' })],
    env: ['IP={{.Task.Address}}', 'NODE={{.Node.Address}}', 'URL=db://$(PASSWORD)@$(IP)'],
    args: ['--url=$(URL)'],
    expandsVariables: true,
  });
  const world = new AgentWorld();
  const isTemplate = String(data).includes('{{');
  world.manager.payloads.set(
    's1',
    Payload.create({ id: 's1', data: Buffer.from(data), isTemplate }),
  );
  const spec = TaskSpec.create({ containers: [main], ...task });
  world.manager.tasks.set('t1', assigned('t1', { spec }));
  await world.begin();
  return world;
}

test('a secret is a variable and no file, and no status or label has it', async (t) => {
  const world = await worldWith('hunter2');
  await world.reaches('t1', TaskState.RUNNING);
  const address = world.manager.statuses.get('t1')?.address ?? '';
  t.regex(address, /^[\d.]+$/);
  const { env = [], args, specPath, ...rest } = world.runtime.planOf('t1.main') ?? {};
  const url = `db://hunter2@${address}`;
  t.deepEqual(env.slice(-4), ['PASSWORD=hunter2', `IP=${address}`, 'NODE=192.0.2.1', `URL=${url}`]);
  t.is(args?.at(-1), `--url=${url}`);
  t.is(specPath, '/payloads/t1/main/spec');
  t.notRegex(JSON.stringify([rest, world.manager.batches]), /hunter2|run\/secrets/);
});

test("on the host's network a task has the node's address, and a secret may be an empty template", async (t) => {
  const networks = [NetworkAttachmentConfig.create({ network: 'host' })];
  const world = await worldWith('{{/* empty */}}', { networks });
  await world.reaches('t1', TaskState.RUNNING);
  t.is(world.runtime.planOf('t1.main')?.env.at(-1), 'URL=db://@192.0.2.1');
});

test('a secret that no variable can hold rejects the task', async (t) => {
  for (const [data, problem] of [
    ['a\0b', 'is not text'],
    [Uint8Array.of(0xff), 'is not text'],
    ['x'.repeat(131_072), 'is larger than 131072 bytes'],
  ] as const) {
    const world = await worldWith(data);
    await world.reaches('t1', TaskState.REJECTED);
    t.is(
      world.manager.statuses.get('t1')?.error,
      `secret db ${problem}, so it cannot be the variable PASSWORD: mount it as a file`,
    );
  }
});
