/** A long-lived `nft -i`, in a separate network namespace. */
import test from 'ava';
import { readdirSync, readFileSync } from 'node:fs';
import { asLine, formatErrors, NftSession } from '#agent/network/load-balancer/nft-session-io';
import { run } from '#test/_support/command';
import { runsInOwnNamespaces } from '#test/_support/own-namespaces';

const deadlineMs = 20_000;
const nft = (...args: string[]) => run(['/usr/sbin/nft', ...args]);
const elements = async (): Promise<readonly string[]> =>
  [...(await nft('list', 'set', 'inet', 'session_test', 's')).matchAll(/10\.\d+\.\d+\.\d+/g)].map(
    ([address]) => address,
  );

/** Process ids of this process's nft children. */
const nftProcesses = (): readonly number[] =>
  readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
    .filter((pid) => {
      try {
        const [, name, , parent] =
          /^\d+ \((.*)\) (\S) (\d+)/.exec(readFileSync(`/proc/${pid}/stat`, 'utf8')) ?? [];
        return name === 'nft' && Number(parent) === process.pid;
      } catch {
        return false;
      }
    });

test('a transaction is joined into one line', (t) => {
  const text = `table inet x {
  chain c {
    type filter hook input priority 0; policy accept;
    ip saddr 10.0.0.1 drop
  }
}
add element inet x s { 10.0.0.1, 10.0.0.2 }
`;
  t.is(
    asLine(text).replaceAll(/;+/g, ';'),
    'table inet x { chain c { type filter hook input priority 0; policy accept; ip saddr 10.0.0.1 drop; }; }; add element inet x s { 10.0.0.1, 10.0.0.2 }; ',
  );
});

test('only errors in the output of nft mean that the transaction failed', (t) => {
  const warning = 'Warning: chain c is old\nadd rule x c drop\n           ^\n';
  const error =
    'Error: Could not process rule: Device busy\ndelete chain x c; \n               ^\n';
  t.is(formatErrors(warning), '');
  t.is(formatErrors(error), 'Error: Could not process rule: Device busy: c');
  t.is(formatErrors(warning + error), formatErrors(error));
  const cache = 'netlink: Error: cache initialization failed: Protocol error\n';
  t.is(formatErrors(cache), cache.trim());
});

if (runsInOwnNamespaces(test, import.meta.url, { config: 'ava.config.js' })) {
  const session = new NftSession();
  const apply = (text: string) => session.run(asLine(text), deadlineMs);

  test.serial('a transaction is applied completely or not at all, with an error', async (t) => {
    const table = 'table inet session_test {\n  set s {\n    type ipv4_addr\n  }\n}\n';
    t.is(await apply(`${table}add element inet session_test s { 10.0.0.1 }\n`), '');
    t.deepEqual(await elements(), ['10.0.0.1']);
    const output = await apply(
      'add element inet session_test s { 10.0.0.2 }\ndelete element inet session_test s { 10.0.0.9 }\n',
    );
    t.is(output, 'Error: Could not process rule: No such file or directory: 10.0.0.9');
    t.regex((await apply('nonsense\n')) ?? '', /syntax error/);
    t.deepEqual(await elements(), ['10.0.0.1']);
    t.is(await apply('add element inet session_test s { 10.0.0.3 }\n'), '');
    t.deepEqual(await elements(), ['10.0.0.1', '10.0.0.3']);
    t.is(nftProcesses().length, 1);
  });

  test.serial('changes by other programs are visible to the next transaction', async (t) => {
    await nft('delete', 'element', 'inet', 'session_test', 's', '{', '10.0.0.3', '}');
    t.is(await apply('add element inet session_test s { 10.0.0.4 }\n'), '');
    await nft('flush', 'ruleset');
    t.regex((await apply('add element inet session_test s { 10.0.0.5 }\n')) ?? '', /No such file/);
    t.is(await apply('table inet session_test {\n  set s {\n    type ipv4_addr\n  }\n}\n'), '');
    t.is(await apply('add element inet session_test s { 10.0.0.5 }\n'), '');
    t.deepEqual(await elements(), ['10.0.0.5']);
  });

  test.serial('a killed nft is replaced', async (t) => {
    const [first] = nftProcesses();
    t.truthy(first);
    process.kill(first ?? 0, 'SIGSTOP');
    const slow = session.run('add element inet session_test s { 10.0.0.6 }', 300);
    const next = session.run('add element inet session_test s { 10.0.0.7 }', deadlineMs);
    await t.throwsAsync(slow, { code: 'DEADLINE_EXCEEDED' });
    t.is(await next, '');
    const [second] = nftProcesses().filter((pid) => pid !== first);
    process.kill(second ?? 0, 'SIGKILL');
    const outcomes = await Promise.allSettled([
      session.run('add element inet session_test s { 10.0.0.8 }', deadlineMs),
      session.run('add element inet session_test s { 10.0.0.9 }', deadlineMs),
    ]);
    // The first may have been written to the process that was just killed.
    t.is(outcomes[1].status === 'fulfilled' ? outcomes[1].value : outcomes[1].status, '');
    t.true((await elements()).includes('10.0.0.9'));
  });

  test.serial('nft is replaced after a number of lines', async (t) => {
    const before = nftProcesses();
    for (let i = 0; i < 1_100; i++)
      t.is(
        await session.run(`add element inet session_test s { 10.1.${i % 9}.${i % 200} }`, 20_000),
        '',
      );
    t.not(nftProcesses().at(-1), before.at(-1));
  });

  test.serial('an nft that is slow to start is retried later', async (t) => {
    const reasons: string[] = [];
    const isFirst = '[ -e /run/begun ] || { touch /run/begun; exec sleep 60; }; exec "$@"';
    const onUnusable = (reason: string) => reasons.push(reason);
    const slow = new NftSession(['sh', '-c', isFirst, 'sh'], onUnusable, 0);
    t.is(await slow.run('add table inet later', 3_000), undefined);
    t.is(await slow.run('add table inet later', deadlineMs), '');
    t.regex(await nft('list', 'tables'), /later/);
    t.deepEqual(reasons, []);
  });

  test.serial(
    'without an interactive nft the result is undefined, and the reason is reported once',
    async (t) => {
      for (const enter of [['env', 'PATH=/nowhere'], ['/bin/true'], ['/no/such/program']]) {
        const reasons: string[] = [];
        const mute = new NftSession(enter, (reason) => reasons.push(reason));
        t.is(await mute.run('add table inet never', deadlineMs), undefined);
        t.is(await mute.run('add table inet never', deadlineMs), undefined);
        t.is(reasons.length, 1);
        t.regex(reasons[0] ?? '', /^nft -i (?:ended|cannot be run)/);
      }
      t.notRegex(await nft('list', 'tables'), /never/);
    },
  );
}
