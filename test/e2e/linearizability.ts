/**
 * Three real managers with default settings: concurrent users create, update, read and remove the same
 * services, each through one manager, while daemons are killed and paused, hosts lose power and networks
 * are partitioned, also in one direction only. Responses must be linearizable, and watches ordered and
 * complete. SEED=n selects the faults, CHAOS_SECONDS=n their total duration.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import { seededRandom } from '#lib';
import type { Random } from '#lib';
import { ControlService, GetServiceRequest, ListServicesRequest } from '#proto';
import type { Service } from '#proto';
import { registerLabCleanup, Lab } from '#test/_support/lab';
import { LabNemesis } from '#test/_support/lab-nemesis';
import { checkHistory } from '#test/_support/linearizability/checker';
import { ControlClient } from '#test/_support/linearizability/control-client';
import type { RegisterHistory } from '#test/_support/linearizability/control-client';
import { History } from '#test/_support/linearizability/history';
import { selfReapingModel } from '#test/_support/linearizability/register';
import { ManagerApi } from '#test/_support/manager-api';
import { poll } from '#test/_support/poll';
import { WatchFollower } from '#test/_support/watch-follower';

const seed = Number(process.env['SEED'] ?? Math.floor(Math.random() * 1_000_000));
const chaosMs = 1_000 * Number(process.env['CHAOS_SECONDS'] ?? 45);
/** Users of each manager. */
const usersPerManager = 2;
/** Users switch to new services after this time, which keeps the history per service short enough to check. */
const epochMs = 6_000;
const callDeadlineMs = 2_500;
/**
 * Readers have a short timeout and retry, so that one of them always sends a request shortly before a paused
 * leader resumes, when another one was elected long ago.
 */
const readersPerManager = 2;
const readDeadlineMs = 100;
const project = join(import.meta.dirname, '../..');

let lab: Lab;

test.before('a lab of three managers', async () => {
  lab = await Lab.up('linear', 3, 3);
});

registerLabCleanup(test, () => lab);

interface Users {
  readonly history: RegisterHistory;
  readonly names: Set<string>;
  readonly counts: { ok: number; failed: number; unknown: number };
  readonly wrong: unknown[];
  count: number;
}

/** One user with one call at a time, until `isOver`. */
async function use(
  manager: ManagerApi,
  kind: 'user' | 'reader',
  random: Random,
  users: Users,
  isOver: () => boolean,
): Promise<void> {
  const id = `${kind}${users.count++}`;
  const startedAt = performance.now();
  let epoch = -1;
  let client: ControlClient | undefined;
  while (!isOver()) {
    const now = Math.floor((performance.now() - startedAt) / epochMs);
    if (now !== epoch) {
      epoch = now;
      const names = ['a', 'b'].map((one) => `svc-${one}${epoch}`);
      for (const name of names) users.names.add(name);
      client = clientOf(manager, `${id}.${epoch}`, random, users.history, names);
    }
    await delay(1 + random.below(60));
    try {
      const name = `svc-${random.below(2) === 0 ? 'a' : 'b'}${epoch}`;
      await (kind === 'reader' ? client?.read(name) : client?.act());
    } catch (error) {
      users.wrong.push(error);
    }
    for (const end of ['ok', 'failed', 'unknown'] as const)
      users.counts[end] += client?.counts[end] ?? 0;
    if (client !== undefined) Object.assign(client.counts, { ok: 0, failed: 0, unknown: 0 });
  }
}

function clientOf(
  manager: ManagerApi,
  id: string,
  random: Random,
  history: RegisterHistory,
  names: readonly string[],
): ControlClient {
  const context = { caller: { kind: 'local' as const }, address: '', signal: neverAborted };
  return new ControlClient({
    id,
    random,
    history,
    names,
    send: (call) => call({ control: manager.services }, context),
  });
}

const neverAborted = new AbortController().signal;

/** The host of the manager that believes it is the leader. */
async function leaderOf(managers: readonly ManagerApi[]): Promise<string | undefined> {
  const infos = await Promise.allSettled(managers.map((manager) => manager.info()));
  const at = infos.findIndex((one) => one.status === 'fulfilled' && one.value.isLeader);
  return managers[at]?.host;
}

/** Reads every service once through every manager. */
async function readAll(
  managers: readonly ManagerApi[],
  random: Random,
  users: Users,
): Promise<void> {
  for (const manager of managers) {
    const client = clientOf(manager, `last.${manager.host}`, random, users.history, [
      ...users.names,
    ]);
    for (const name of users.names) {
      const before = client.counts.ok;
      await poll(`${manager.host} returns ${name}`, async () => {
        await client.read(name);
        return client.counts.ok > before;
      });
    }
  }
}

/** All services. */
async function all(manager: ManagerApi): Promise<readonly Service[]> {
  const list = await manager.call(ControlService.listServices, ListServicesRequest.create());
  const whole = list.services.map(({ id: ref }) =>
    manager.call(ControlService.getService, GetServiceRequest.create({ ref })),
  );
  return (await Promise.all(whole)).flatMap(({ service }) => service ?? []);
}

function saveHistory(history: RegisterHistory): string {
  const file = join(project, `build/linearizability-${seed}.jsonl`);
  mkdirSync(join(project, 'build'), { recursive: true });
  writeFileSync(file, history.operations.map((one) => `${JSON.stringify(one)}\n`).join(''));
  return `node test/_support/linearizability/judge.ts ${file}`;
}

test.serial('responses are linearizable and watches complete under faults', async (t) => {
  t.log(`SEED=${seed} node_modules/.bin/ava --config e2e.config.js test/e2e/linearizability.ts`);
  const random = seededRandom(seed);
  const connect = (host: string, ms: number): ManagerApi =>
    new ManagerApi(host, lab.socketOf(host), ms);
  const users: Users = {
    history: new History(() => Math.round(performance.now())),
    names: new Set(),
    counts: { ok: 0, failed: 0, unknown: 0 },
    wrong: [],
    count: 0,
  };
  const probes = lab.hosts.map((host) => connect(host, 300));
  const nemesis = new LabNemesis({
    lab,
    random: random.fork('nemesis'),
    leader: () => leaderOf(probes),
    say: (what) => t.log(what),
  });
  let isOver = false;
  const each = (count: number, deadlineMs: number): readonly ManagerApi[] =>
    lab.hosts.flatMap((host) => Array.from({ length: count }, () => connect(host, deadlineMs)));
  const managers = each(usersPerManager, callDeadlineMs);
  const readerManagers = each(readersPerManager, readDeadlineMs);
  const using = [...managers, ...readerManagers].map((one, i) => {
    const kind = i < managers.length ? 'user' : 'reader';
    return use(one, kind, random.fork(`user/${i}`), users, () => isOver);
  });
  const watchers = new WatchFollower(
    lab.hosts.map((host) => connect(host, callDeadlineMs)),
    random,
  );
  await nemesis.run(chaosMs).finally(() => {
    isOver = true;
  });
  await Promise.all(using);
  await Promise.all(lab.hosts.map((host) => lab.fault('heal', host)));
  const calm = lab.hosts.map((host) => connect(host, 20_000));
  const [first] = calm as [ManagerApi];
  await readAll(calm, random.fork('last'), users);
  await poll('all watchers have the final state', async () => watchers.haveAll(await all(first)), {
    describe: () => watchers.describe(),
  });
  await watchers.stop();
  for (const one of [...probes, ...managers, ...readerManagers, ...calm]) one.close();

  const { operations } = users.history;
  const { ok, failed, unknown } = users.counts;
  t.log(`faults: ${nemesis.summary}`);
  t.log(`${operations.length} calls: ${ok} answered, ${failed} failed, ${unknown} unknown`);
  t.log(`watches: ${watchers.summary}`);
  const again = saveHistory(users.history);
  t.deepEqual(users.wrong, [], again);
  t.deepEqual(watchers.wrong, []);
  const verdict = checkHistory(selfReapingModel, operations);
  const why = verdict.kind === 'violation' ? `${verdict.object}: ${verdict.explanation}` : '';
  t.is(verdict.kind, 'linearizable', `${why}\nagain: ${again}`);
  t.true(ok > 500, 'enough calls succeeded');
  t.true(watchers.commitCount > 100, 'the watchers received commits');
});
