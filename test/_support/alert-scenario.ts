/**
 * A host is lost and comes back, a backup fails, and the leader is killed while it waits for the receiver's answer. For a
 * cluster of the managers host1 to host3 and the worker host4, with real hosts or daemons in the test process.
 */
import type { ExecutionContext } from 'ava';
import { documentedCheck } from './alert-receiver.ts';
import type { AlertReceiver } from './alert-receiver.ts';
import { poll } from './poll.ts';

export interface AlertCluster {
  tsctl(host: string, args: readonly string[]): Promise<string>;
  kill(host: string): Promise<unknown>;
  start(host: string): Promise<unknown>;
  /** Whether backups to `backupFolder` on this host fail. */
  breakBackups(host: string, isBroken: boolean): Promise<unknown>;
}

export const backupFolder = '/var/lib/tessera/test-backups';

interface SentAlert {
  readonly id: string;
  readonly state: string;
  readonly kind: string;
  readonly object: { readonly name: string };
  readonly cause: string;
}

const managers = ['host1', 'host2', 'host3'];
const idle = ['busybox', 'sh', '-c', 'trap "exit 0" TERM; while :; do sleep 1 & wait; done'];

export async function runAlertScenario(
  t: ExecutionContext,
  cluster: AlertCluster,
  receiver: AlertReceiver,
): Promise<void> {
  const nodes = await cluster.tsctl('host1', ['node', 'ls']);
  const leader = /host\d(?=.*Leader)/.exec(nodes)?.[0] ?? '';
  const safe = managers.find((host) => host !== leader) ?? '';
  const tsctl = (line: string, ...more: readonly string[]): Promise<string> =>
    cluster.tsctl(safe, [...line.split(' '), ...more]);
  const hooks = () => receiver.requests.filter(({ url }) => url === '/hook');
  const sent = (): readonly SentAlert[] =>
    hooks().flatMap(({ body }) => (JSON.parse(body) as { alerts: SentAlert[] }).alerts);
  const lineOf = ({ state, kind, object }: SentAlert): string => `${state} ${kind} ${object.name}`;
  const arrives = (line: string, count = 1): Promise<SentAlert> =>
    poll(`${line} arrives`, () => sent().filter((one) => lineOf(one) === line)[count - 1], {
      deadlineMs: 90_000,
      describe: () => sent().map(lineOf).join(', '),
    });

  const secret = (await tsctl(`alert channel create ops --webhook ${receiver.url}/hook`)).trim();
  await tsctl(`alert channel create watcher --heartbeat ${receiver.url}/beat --every 1s`);
  await tsctl('alert rule update node-down quorum-at-risk backup-failed --after 2s');
  await tsctl('cluster update --dispatcher-heartbeat 2s');
  await tsctl('volume create data');
  const place = (host: string): string => `--constraint node.hostname==${host}`;
  await tsctl(`service create --name db ${place(safe)} --mount source=data,target=/data`, ...idle);
  await tsctl(`service create --name web ${place('host4')}`, ...idle);

  await cluster.kill('host4');
  const down = await arrives('firing node-down host4');
  t.regex(down.cause, /those of web have not been replaced/);

  // The leader never learns that the next message has arrived.
  receiver.answer = (response, { body }) => void (body.includes('backup-failed') || response.end());
  await cluster.breakBackups(safe, true);
  await tsctl(`volume update --backup-every 1m --backup-to ${safe}:${backupFolder} data`);
  const failed = await arrives('firing backup-failed data');
  await cluster.kill(leader);
  const countAtKill = sent().filter(({ id }) => id === failed.id).length;
  receiver.answer = (response) => void response.end();
  t.deepEqual(await arrives('firing backup-failed data', countAtKill + 1), failed);
  const beats = (): number => receiver.requests.length - hooks().length;
  const beatsBefore = beats();
  await arrives(`firing node-down ${leader}`);
  await arrives('firing quorum-at-risk default');
  t.log(await tsctl('alert ls --verbose'));

  await Promise.all([
    cluster.start('host4'),
    cluster.start(leader),
    cluster.breakBackups(safe, false),
  ]);
  t.is((await arrives('resolved node-down host4')).id, down.id);
  t.is((await arrives('resolved backup-failed data')).id, failed.id);
  await arrives(`resolved node-down ${leader}`);
  await arrives('resolved quorum-at-risk default');
  t.true(beats() > beatsBefore, 'the new leader sends the heartbeat');

  const isAuthentic = await documentedCheck();
  const bodies = new Map<unknown, string>();
  for (const { headers, body } of hooks()) {
    t.true(isAuthentic(secret, headers, body));
    t.is(bodies.get(headers['webhook-id']) ?? body, body, 'a repetition is the same message');
    bodies.set(headers['webhook-id'], body);
  }
  t.true(bodies.size < hooks().length, 'a message was repeated');
  const firstTimes = [...bodies.values()].flatMap(
    (body) => (JSON.parse(body) as { alerts: SentAlert[] }).alerts,
  );
  for (const { kind, object } of [down, failed])
    t.deepEqual(
      firstTimes
        .filter((one) => one.kind === kind && one.object.name === object.name)
        .map(({ state }) => state),
      ['firing', 'resolved'],
    );
  t.log(
    hooks()
      .map(({ headers, body }) => {
        const { alerts } = JSON.parse(body) as { alerts: SentAlert[] };
        return `${String(headers['webhook-id'])}: ${alerts.map(lineOf).join(', ')}`;
      })
      .join('\n'),
  );
}
