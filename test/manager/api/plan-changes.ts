import test from 'ava';
import { Availability, NodeSpec, RegistryAuth, ServiceSpec, StackChangeKind } from '#proto';
import { ChangePlan, PlannedObject } from '#proto';
import type { ApplyPlanResponse, ContainerSpec, PlanChangesResponse } from '#proto';
import { planDifferences } from '../../../manager/monitoring/insight/plan/index.ts';
import { aCall, aSpec, refusal } from '#test/_support/control';
import {
  answered,
  makePlanWorld,
  planOf,
  planned,
  runningTasks,
  serviceNamed,
  updateOf,
} from '#test/_support/plan-world';
import type { PlanWorld } from '#test/_support/plan-world';

const { UPDATED } = StackChangeKind;

/** Three nodes, and a service `web` with three tasks. */
async function webWorld(): Promise<PlanWorld> {
  const own = await makePlanWorld();
  await own.world.addNodes(3);
  await answered(
    own,
    own.control.createService({ spec: aSpec(), isImageUnresolved: true }, aCall()),
  );
  await own.world.clock.advance(30_000);
  return own;
}

const withContainer =
  (change: Partial<ContainerSpec>) =>
  (spec: ServiceSpec): ServiceSpec => ({
    ...spec,
    task: spec.task && {
      ...spec.task,
      containers: spec.task.containers.map((one) => ({ ...one, ...change })),
    },
  });

const withReplicas =
  (replicas: number) =>
  (spec: ServiceSpec): ServiceSpec => ({
    ...spec,
    mode: { kind: 'replicated', replicated: { replicas } },
  });

const fieldsOf = ({ objects }: ChangePlan): readonly string[] =>
  objects.flatMap(({ type, name, fields }) =>
    fields.map(({ path, before, after }) => `${type} ${name} ${path}: ${before} -> ${after}`),
  );

test('a plan names the fields, the tasks that are replaced, and their nodes', async (t) => {
  const own = await webWorld();
  const change = withContainer({ image: 'registry/web:2', env: ['LEVEL=debug'] });
  const plan = await planOf(own, updateOf(own, 'web', change));
  t.deepEqual(fieldsOf(plan), [
    'service web image: "registry/web:1" -> "registry/web:2"',
    'service web env:  -> ["LEVEL=debug"]',
  ]);
  t.deepEqual(
    plan.objects.map(({ kind }) => kind),
    [UPDATED],
  );
  t.deepEqual(planned(plan), ['web.1: n1 -> n1', 'web.2: n2 -> n2', 'web.3: n3 -> n3']);
  t.deepEqual([plan.taskCount, plan.waits, plan.notes], [3, [], []]);
});

test('an update without an effect is an empty plan', async (t) => {
  const own = await webWorld();
  const { objects, tasks, waits } = await planOf(
    own,
    updateOf(own, 'web', (spec) => spec),
  );
  t.deepEqual([objects, tasks, waits], [[], [], []]);
});

test('a plan says which tasks are unschedulable, why, what would help, and how the update ends', async (t) => {
  const own = await webWorld();
  const change = (spec: ServiceSpec): ServiceSpec => ({
    ...spec,
    task: spec.task && {
      ...spec.task,
      resources: { reservations: { cpuNano: 9e9, memoryBytes: 0, pids: 0, generic: {} } },
    },
  });
  const plan = await planOf(own, updateOf(own, 'web', change));
  t.deepEqual(planned(plan), ['web.1: n1 -> no node']);
  t.is(plan.waits[0]?.reason, '0/3 nodes are available: 3 Insufficient cpu.');
  t.regex(plan.waits[0]?.hints[0]?.changes[0]?.text ?? '', /reserve/);
  t.regex(
    plan.notes.join(),
    /^the update of web would be paused, because a task finds no node in time/,
  );
});

test('an invalid change is rejected in a plan just as it would be when applied', async (t) => {
  const own = await webWorld();
  const change = updateOf(own, 'web', withContainer({ image: '' }));
  const request =
    change.request?.kind === 'updateService' ? change.request.updateService : undefined;
  const real = refusal(own.control.updateService(request ?? ({} as never), aCall()));
  const tried = refusal(own.control.planChanges({ change, isKept: false }, aCall()));
  await own.world.clock.advance(1_000);
  t.regex(await real, /^INVALID_SPEC: /);
  t.is(await tried, await real);
  const empty = refusal(own.control.planChanges({ change: {}, isKept: true }, aCall()));
  await own.world.clock.advance(1_000);
  t.regex(await empty, /^INVALID_ARGUMENT: the request has no change/);
});

const auth = RegistryAuth.create({ username: 'ann', password: 'hunter2' });

async function kept(own: PlanWorld, change = withReplicas(4)): Promise<Uint8Array> {
  const request = updateOf(own, 'web', change);
  const answer = own.control.planChanges({ change: request, isKept: true }, aCall());
  return (await answered<PlanChangesResponse>(own, answer)).sealed;
}

test('a saved plan is applied, and the credentials in it are encrypted', async (t) => {
  const own = await webWorld();
  const sealed = await kept(own, withContainer({ registryAuth: auth, image: 'registry/web:2' }));
  t.false(Buffer.from(sealed).includes('hunter2'));
  t.false(Buffer.from(sealed).includes('registry/web'));
  // Only the status has changed since, which does not affect the plan.
  await own.world.changeService(serviceNamed(own, 'web').id, (service) => ({ ...service }));
  const answer = await answered<ApplyPlanResponse>(own, own.control.applyPlan({ sealed }, aCall()));
  t.is(answer.answer?.kind, 'updateService');
  t.is(planned(answer.plan as ChangePlan).length, 3);
  const [container] = serviceNamed(own, 'web').spec?.task?.containers ?? [];
  t.deepEqual([container?.image, container?.registryAuth], ['registry/web:2', auth]);
});

test('the rejection of a saved plan names variables, but not their values or commands', async (t) => {
  const own = await webWorld();
  const withPassword = (word: string) =>
    withContainer({ env: ['A=1', `PASS=${word}`], args: [word] });
  const change = (word: string) =>
    own.world.changeService(serviceNamed(own, 'web').id, (service) => ({
      ...service,
      spec: withPassword(word)(service.spec ?? ServiceSpec.create()),
    }));
  await change('hunter1');
  const sealed = await kept(own, withPassword('hunter2'));
  await change('hunter3');
  const answer = refusal(own.control.applyPlan({ sealed }, aCall()));
  await own.world.clock.advance(5_000);
  t.regex(await answer, /env of service web has changed \(PASS\)/);
  t.notRegex(await answer, /hunter/);
});

test('a rollback whose goal has moved does not claim that its plan is already met', (t) => {
  const objects = [PlannedObject.create({ kind: UPDATED, type: 'service', name: 'db' })];
  t.deepEqual(planDifferences(ChangePlan.create({ objects }), ChangePlan.create(), true), [
    'the rollback would now make different changes',
  ]);
});

test('a saved plan is rejected with the reason if the result would differ', async (t) => {
  const own = await webWorld();
  const applied = async (sealed: Uint8Array): Promise<string> => {
    const answer = refusal(own.control.applyPlan({ sealed }, aCall()));
    await own.world.clock.advance(5_000);
    return answer;
  };
  const sealed = await kept(own);
  const { id } = serviceNamed(own, 'web');
  const drained = NodeSpec.create({ availability: Availability.DRAIN });
  await own.world.changeNode('n1', (node) => ({ ...node, spec: drained }));
  await own.world.clock.advance(30_000);
  t.regex(
    await applied(sealed),
    /^STALE_VERSION: nothing was changed.*: web\.[14] would run on n[23]/,
  );
  await own.world.changeService(id, (service) => ({
    ...service,
    spec: withContainer({ image: 'registry/web:3' })(service.spec ?? ServiceSpec.create()),
  }));
  await own.world.clock.advance(30_000);
  t.regex(await applied(sealed), /: image of service web is "registry\/web:3" now/);
  const before = runningTasks(own);
  t.is(before.size, 3);
  await own.world.write((tx) => {
    const service = tx.get('service', id);
    if (service !== undefined) tx.update('service', { ...service, isRemoving: true });
  });
  t.regex(await applied(sealed), /service web is being removed/);
  const damaged = Uint8Array.from(sealed, (byte, at) => (at === 40 ? byte ^ 1 : byte));
  for (const bytes of [damaged, new Uint8Array(3), new Uint8Array(0)])
    t.regex(await applied(bytes), /^INVALID_ARGUMENT: the plan is damaged, or/);
});
