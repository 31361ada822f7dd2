/** `--dry-run`, `--plan-out` and `apply`, with the real control API and the leader's loops. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { ChangePlan, ControlService } from '#proto';
import type { Method } from '#proto';
import { fieldLines } from '#cli/plan/field-text';
import { planText } from '#cli/plan/plan-text';
import { aCall, aSpec } from '#test/_support/control';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import type { Outcome } from '#test/_support/fake-cli';
import { answered, makePlanWorld, serviceNamed } from '#test/_support/plan-world';
import type { PlanWorld } from '#test/_support/plan-world';

interface Client extends PlanWorld {
  /** A command line without quotes; `isTty`: on a terminal. */
  readonly run: (line: string, isTty?: boolean) => Promise<Outcome>;
}

/** A cluster of three nodes with a service `web` of three tasks. */
async function aClient(): Promise<Client> {
  const own = await makePlanWorld();
  await own.world.addNodes(3);
  const spec = aSpec();
  await answered(own, own.control.createService({ spec, isImageUnresolved: true }, aCall()));
  await own.world.clock.advance(30_000);
  const daemon = new FakeDaemon();
  const names = [
    'getService',
    'listTasks',
    'getStack',
    'deployStack',
    'planChanges',
    'applyPlan',
  ] as const;
  for (const name of names)
    daemon.on(ControlService[name] as Method<never, never>, (request) => {
      const handler = own.control[name] as (request: unknown, context: unknown) => unknown;
      return answered(own, handler(request, aCall())) as never;
    });
  return { ...own, run: (line, isTty = false) => tsctl(daemon, line.split(' '), { isTty }) };
}

function aFolder(t: ExecutionContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-plan-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  return folder;
}

test('on a terminal, service update --dry-run shows what would happen', async (t) => {
  const { run } = await aClient();
  const line =
    'service update --dry-run --no-resolve-image --image web:2 --env-add LEVEL=debug --replicas 4 web';
  const { out, err, code } = await run(line, true);
  t.is(err, '');
  t.is(
    out,
    `~ service web
    image     registry/web:1 -> web:2
    env       + LEVEL=debug
    replicas  3 -> 4

TASK    CHANGE        NODE
web.1   is replaced   n1
web.2   is replaced   n2
web.3   is replaced   n3
web.4   starts        n1

Plan: 1 to change, 4 tasks affected. Nothing has been changed.
`,
  );
  t.is(code, 2, 'there are changes');
  const same = await run('service update --dry-run --replicas 3 web', true);
  t.deepEqual(same, { out: 'Nothing would change.\n', err: '', code: 0 });
  t.is((await run('service update --dry-run --replicas 3 nope', true)).code, 1);
});

test('tasks that fit on no node are explained', async (t) => {
  const { run } = await aClient();
  const line = 'service update --dry-run --reserve-cpu 9 --format text web';
  const { out, code } = await run(line);
  t.is(code, 2);
  t.regex(out, /^ {4}resources\.reservations\.cpu +\(none\) -> 9$/m);
  t.regex(out, /^web\.1 +is replaced +n1 -> none$/m);
  t.regex(
    out,
    /^1 task of web finds no node:\n {2}0\/3 nodes are available: 3 Insufficient cpu\.$/m,
  );
  t.regex(out, /^Changes that would make it schedulable, smallest first:$/m);
  t.regex(
    out,
    /^Note: the update of web would be paused, because a task finds no node in time\.$/m,
  );
  t.regex(
    out,
    /^Plan: 1 to change, 1 task affected, 1 without a node\. Nothing has been changed\.$/m,
  );
});

test('plans are JSON with --format json', async (t) => {
  const { run } = await aClient();
  const { out, code } = await run('service update --dry-run --replicas 2 --format json web');
  t.is(code, 2);
  t.like(JSON.parse(out), {
    objects: [
      {
        kind: 'UPDATED',
        type: 'service',
        name: 'web',
        fields: [{ path: 'replicated.replicas', before: '3', after: '2' }],
      },
    ],
    tasks: [{ kind: 'STOPPED', name: 'web.3', fromHostname: 'n3' }],
    taskCount: 1,
  });
});

test('a plan is written to a file that only its owner can read, and applied later', async (t) => {
  const client = await aClient();
  const path = join(aFolder(t), 'web.plan');
  const made = await client.run(`service update --replicas 5 --plan-out ${path} web`);
  t.is(made.code, 2);
  t.regex(made.out, new RegExp(`^To apply these changes: tsctl apply ${path}$`, 'm'));
  t.is(statSync(path).mode & 0o777, 0o600);
  const text = readFileSync(path, 'utf8');
  t.like(JSON.parse(text), { format: 1, summary: 'Plan: 1 to change, 2 tasks affected.' });
  t.false(text.includes('registry'));
  const replicas = (): unknown => serviceNamed(client, 'web').spec?.mode;
  t.like(replicas(), { replicated: { replicas: 3 } }, 'not yet');
  const { code, err, out } = await client.run(`apply -d ${path}`);
  t.deepEqual([code, err, out], [0, '', `${serviceNamed(client, 'web').id}\n`]);
  t.like(replicas(), { replicated: { replicas: 5 } });
  const again = await client.run(`apply -d ${path}`);
  t.is(again.code, 1);
  t.regex(again.err, /nothing was changed, .*: service web already matches the plan/);
});

test('a chart is planned like its stack; a dry run with errors exits with 1', async (t) => {
  const client = await aClient();
  const chart = join(import.meta.dirname, '../../charts/web');
  const { out, code } = await client.run(`chart upgrade --install --dry-run site ${chart}`);
  t.is(code, 2);
  t.regex(out, /^\+ service site_\w+\n {4}image +nginx:/m);
  t.regex(out, /^site_\w+\.2 +starts +n\d$/m);
  t.is(
    client.world.store.view((tx) => tx.count('stack')),
    0,
    'nothing is installed',
  );
  for (const line of [
    'chart upgrade --install --dry-run site /nonexistent',
    'stack deploy --dry-run -c /nonexistent.yaml shop',
  ])
    t.is((await client.run(line)).code, 1, line);
});

test('a plan for a release that others have upgraded since is outdated', async (t) => {
  const { run } = await aClient();
  const path = join(aFolder(t), 'site.plan');
  const chart = join(import.meta.dirname, '../../charts/web');
  t.is((await run(`chart install -d site ${chart}`)).code, 0);
  t.is((await run(`chart upgrade --set replicas=3 --plan-out ${path} site ${chart}`)).code, 2);
  t.is((await run(`chart upgrade -d --set replicas=4 site ${chart}`)).code, 0);
  const { err, code } = await run(`apply -d ${path}`);
  t.is(code, 1);
  t.regex(err, /: stack site has changed since revision 1 \(now 2\): make a new plan$/m);
});

test('files that are not plans are rejected', async (t) => {
  const { run } = await aClient();
  const path = join(aFolder(t), 'web.plan');
  const refused = async (text: string): Promise<string> => {
    writeFileSync(path, text);
    const { code, err } = await run(`apply ${path}`);
    t.not(code, 0);
    return err;
  };
  t.regex(await refused('services:\n'), /web\.plan is not a plan: /);
  t.regex(await refused('{}'), /web\.plan is not a plan: create one with --plan-out/);
  t.regex(await refused('{"format": 2, "sealed": ""}'), /written by a newer version of Tessera/);
  t.regex(await refused('{"format": 1, "sealed": "AAAA"}'), /the plan is damaged/);
  t.regex((await run('apply /nonexistent/plan')).err, /nonexistent/);
});

test('control characters in user input do not reach the terminal', (t) => {
  const fields = [{ path: 'env', before: '', after: JSON.stringify(['A=\u001b[2Jx\ny']) }];
  const objects = [{ kind: 2, type: 'service', name: 'web\u001b[1m', fields }];
  const text = planText(ChangePlan.create({ objects, notes: ['\u0007'] } as never));
  t.notRegex(text, /[^\n\P{Cc}]/u);
});

test('a plan does not cut off mounts, or values that differ only at their end', (t) => {
  const long = 'x'.repeat(120);
  const lines = (path: string, before: unknown, after: unknown): readonly string[] =>
    fieldLines({ path, before: JSON.stringify(before), after: JSON.stringify(after) }).lines;
  t.deepEqual(lines('mounts', [], [{ source: long }]), [`+ source=${long}`]);
  t.deepEqual(lines('env', [`${long}a`], [`${long}b`]), [`- ${long}a`, `+ ${long}b`]);
  t.deepEqual(lines('image', `${long}a`, `${long}b`), [`${long}a -> ${long}b`]);
  t.regex(lines('env', [], [long]).join(), /^\+ x+…$/);
});
