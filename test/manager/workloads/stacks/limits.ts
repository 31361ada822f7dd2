import test from 'ava';
import {
  Config,
  ContainerSpec,
  EndpointSpec,
  PortConfig,
  SecretSpec,
  StackConfig,
  TaskSpec,
  TaskState,
} from '#proto';
import type { ServiceSpec } from '#proto';
import { refusal } from '#test/_support/control';
import { StackWorld, stackSecret, stackService } from '#test/_support/stack-world';
import { stackLabel } from '#spec/stack-label';

function largeServices(count: number, bytes: number, prefix = 'shop'): ServiceSpec[] {
  const task = TaskSpec.create({
    containers: [ContainerSpec.create({ image: 'app:1', env: [`A=${'x'.repeat(bytes)}`] })],
  });
  return Array.from({ length: count }, (_, at) =>
    stackService(`${prefix}_${at}`, { spec: { task } }),
  );
}

test('200 services of typical size can be deployed and updated; more are rejected', async (t) => {
  const world = await StackWorld.make();
  await world.deploy(largeServices(200, 1_000));
  const { changes } = await world.deploy(largeServices(200, 1_001));
  t.is(changes.length, 200);
  t.is(
    await refusal(world.deploy(largeServices(201, 1))),
    'INVALID_SPEC: services per stack: too many entries (201): use at most 200',
  );
});

test('a stack that exceeds the log entry size limit is rejected with a remedy', async (t) => {
  const world = await StackWorld.make();
  t.regex(
    await refusal(world.deploy(largeServices(100, 20_000))),
    /^LIMIT_EXCEEDED: stack shop is too large to deploy in one transaction: split it, or create its largest configs with/,
  );
  const secrets = ['a', 'b', 'c'].map((name) => stackSecret(name, 'x'.repeat(500_000)));
  t.regex(
    await refusal(world.deploy([], { secrets })),
    /^INVALID_SPEC: the stack's secrets and configs total 1500000 bytes, more than 1200000/,
  );
  t.is(world.stack(), undefined);
});

test('a stack too large for one transaction is removed in steps', async (t) => {
  const world = await StackWorld.make();
  const endpoint = EndpointSpec.create({ ports: [PortConfig.create({ targetPort: 80 })] });
  for (const prefix of ['a', 'b', 'c']) {
    await world.deploy(largeServices(5, 110_000, prefix).map((spec) => ({ ...spec, endpoint })));
    await world.settled();
    const labels = { [stackLabel]: 'shop' };
    await world.write((tx) => {
      for (let at = 0; at < 400; at++) {
        const spec = SecretSpec.create({ name: `${prefix}${at}`, labels });
        tx.create('config', Config.create({ id: spec.name, spec, data: Buffer.from('x') }));
      }
    });
  }
  await world.remove();
  await world.clock.until(() => world.stack() === undefined, 60_000, 'the stack is gone');
  t.is(
    world.store.view((tx) => tx.count('service')),
    0,
  );
});

test('a deployment fails without a rollback if the rollback would exceed the log entry size limit', async (t) => {
  const world = await StackWorld.make();
  await world.deploy([...largeServices(5, 1, 'a'), ...largeServices(5, 1, 'b')]);
  await world.settled();
  // Neither deployment is too large, but a rollback undoes both.
  world.agents.startMs = 20_000;
  await world.deploy([...largeServices(5, 100_000, 'a'), ...largeServices(5, 1, 'b')]);
  world.agents.fate = () => ({ afterMs: 10, state: TaskState.FAILED });
  await world.deploy([...largeServices(5, 100_000, 'a'), ...largeServices(5, 90_000, 'b')]);
  t.is(await world.settled(), 'FAILED');
  t.regex(
    world.stack()?.status?.message ?? '',
    /; it was not rolled back: an update of .* is too large/,
  );
});

test('revisions that no rollback needs are dropped to make room for new configs', async (t) => {
  const world = await StackWorld.make();
  const names = ['a', 'b', 'c'];
  const configOf = (name: string, round: number): StackConfig =>
    StackConfig.create({
      spec: { name: `${name}_conf`, labels: {}, templateDriver: '' },
      data: Buffer.from(`${round} `.padEnd(1_000_000, 'x')),
    });
  for (let round = 1; round <= 10; round++)
    for (const name of names) {
      await world.deploy([], { name, configs: [configOf(name, round)] });
      await world.clock.advance(1_000);
    }
  const kept = world.store.view((tx) => [...tx.list('stackRevision')].map(({ number }) => number));
  t.deepEqual(
    [10, 9, 1].map((number) => kept.filter((one) => one === number).length),
    [3, 3, 0],
  );
});
