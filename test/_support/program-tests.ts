/** Tests of processes and copies that are connected to a client, with a real containerd. */
import { createHash, randomBytes } from 'node:crypto';
import type { TestFn } from 'ava';
import type { RunningProgram } from '#agent/runtime/program-port';
import type { RunningRuntime } from '#agent/runtime/containerd/index';
import { ExecProcess, ReadFiles, TerminalSize, WriteFiles, terminalLabel } from '#proto';
import { noAbort, shellPlan, stateOf } from '#test/_support/own-runtime';
import { poll } from '#test/_support/poll';

const collect = async (source: AsyncIterable<Uint8Array>): Promise<string> => {
  const parts: Uint8Array[] = [];
  for await (const part of source) parts.push(part);
  return Buffer.concat(parts).toString();
};

async function ended(program: RunningProgram) {
  const [output, errors] = await Promise.all([collect(program.output), collect(program.errors)]);
  const exitCode = await program.exitCode;
  await program.close();
  return { output, errors, exitCode };
}

export function programTests(test: TestFn, agentOpened: Promise<RunningRuntime>): void {
  const started = async (script: string, init = {}) => {
    const { runtime } = await agentOpened;
    const plan = shellPlan(script, init);
    await runtime.create(plan, noAbort);
    await runtime.start(plan.id, noAbort);
    const run = (text: string, more: Partial<ExecProcess> = {}) => {
      const process = ExecProcess.create({ args: ['sh', '-c', text], ...more });
      return runtime.programs.run(plan.id, process, noAbort);
    };
    return { runtime, id: plan.id, run };
  };
  const forever = 'while :; do sleep 1; done';

  test('a client process has the requested user, working directory and environment', async (t) => {
    const { runtime, id, run } = await started(forever, { env: ['PATH=/bin', 'A=1', 'B=2'] });
    const more = { user: 'app', workingDirectory: '/tmp', env: ['B=3'] };
    const script = 'id -u; pwd; echo $A $B; grep CapEff /proc/self/status; echo bad >&2; exit 7';
    const result = await ended(await run(script, more));
    const output = '1000\n/tmp\n1 3\nCapEff:\t0000000000000000\n';
    t.deepEqual(result, { output, errors: 'bad\n', exitCode: 7 });
    await t.throwsAsync(run('true', { user: 'nobody-here' }), { message: /unable to find user/ });
    await t.throwsAsync(run('', { args: ['/no/such'] }), { code: 'RUNTIME_ERROR' });
    await runtime.remove(id, noAbort);
    await t.throwsAsync(run('true'), { code: 'NOT_FOUND' });
  });

  test('input passes through a process unchanged, until EOF', async (t) => {
    const { runtime, id, run } = await started(forever);
    const program = await run('sha256sum; echo end', { hasInput: true });
    const hash = createHash('sha256');
    const writing = (async () => {
      for (let at = 0; at < 200; at++) {
        const piece = randomBytes(((at * 7919) % 100_000) + 1);
        hash.update(piece);
        await program.write(piece);
      }
      await program.endInput();
    })();
    const { output } = await ended(program);
    await writing;
    t.is(output, `${hash.digest('hex')}  -\nend\n`);
    await runtime.remove(id, noAbort);
  });

  test('a terminal has the size of the client, and signals reach the process', async (t) => {
    const { runtime, id, run } = await started(forever);
    const terminal = TerminalSize.create({ columns: 100, rows: 30 });
    // crun 1.8 ignores the size in the spec, so an `exec` process may briefly see no size.
    const first = 'until stty size 2>/dev/null | grep .; do sleep 0.05; done';
    const script = `trap "stty size; exit 5" INT; ${first}; while :; do sleep 0.1; done`;
    const program = await run(script, { terminal, hasInput: true });
    const output = program.output[Symbol.asyncIterator]();
    t.is(String((await output.next()).value), '30 100\r\n');
    await program.resize(TerminalSize.create({ columns: 90, rows: 20 }));
    // Ctrl-C
    await program.write(Buffer.from([3]));
    let text = '';
    for (let next = await output.next(); next.done !== true; next = await output.next())
      text += String(next.value);
    t.regex(text, /20 90/);
    t.is(await program.exitCode, 5);
    await program.close();
    await runtime.remove(id, noAbort);
  });

  test('a process is terminated when its client disconnects, even while it is printing', async (t) => {
    const { runtime, id, run } = await started(forever);
    const program = await run('exec yes', { hasInput: true });
    await program.output[Symbol.asyncIterator]().next();
    await program.close();
    t.is(await program.exitCode, 129);
    const left = await ended(await run('ps | grep -c "[y]es"'));
    t.is(left.output, '0\n');
    await runtime.remove(id, noAbort);
  });

  test('files are copied into a container and out of it', async (t) => {
    const { runtime, id, run } = await started(`mkdir /from; echo hi > /from/a; ${forever}`);
    await poll('the file', async () => (await ended(await run('cat /from/a'))).exitCode === 0);
    const read = ReadFiles.create({ path: '/from' });
    const source = await runtime.programs.readFiles(id, read, noAbort);
    const write = WriteFiles.create({ path: '/tmp' });
    const target = await runtime.programs.writeFiles(id, write, noAbort);
    for await (const bytes of source.output) await target.write(bytes);
    await target.endInput();
    t.is(await target.exitCode, 0);
    await Promise.all([source.close(), target.close()]);
    t.is((await ended(await run('cat /tmp/from/a'))).output, 'hi\n');
    const missing = ReadFiles.create({ path: '/missing' });
    await t.throwsAsync(runtime.programs.readFiles(id, missing, noAbort), { code: 'NOT_FOUND' });
    await runtime.remove(id, noAbort);
  });

  test('an attached client gets all output of a container, even after it exits', async (t) => {
    const { runtime, id } = await started('read line; echo "got $line"; exit 3', {
      isAttached: true,
    });
    const program = await runtime.programs.attach(id, noAbort);
    await program.write(Buffer.from('text\n'));
    t.deepEqual(await ended(program), { output: 'got text\n', errors: '', exitCode: 3 });
    await runtime.remove(id, noAbort);
    const quick = await started('echo quick', { isAttached: true });
    await poll('its end', async () => {
      const state = await stateOf({ runtime } as RunningRuntime, quick.id);
      return state?.phase === 'exited';
    });
    await runtime.remove(quick.id, noAbort);
    const late = await runtime.programs.attach(quick.id, noAbort);
    t.is((await ended(late)).output, 'quick\n');
  });

  test('a detached process keeps running without a client', async (t) => {
    const { runtime, id, run } = await started(forever);
    const script = 'sleep 1; echo lost; cat; echo done > /tmp/mark';
    const program = await run(script, { isDetached: true });
    t.deepEqual(await ended(program), { output: '', errors: '', exitCode: 0 });
    await poll('its mark', async () => {
      const { output } = await ended(await run('cat /tmp/mark 2>/dev/null; true'));
      return output === 'done\n';
    });
    await t.throwsAsync(run('', { args: ['/no/such'], isDetached: true }), {
      code: 'RUNTIME_ERROR',
    });
    await runtime.remove(id, noAbort);
  });

  test("a container has the size of the client's terminal from the start", async (t) => {
    const labels = { [terminalLabel]: '101x31' };
    const { runtime, id } = await started('stty size', { isAttached: true, tty: true, labels });
    const program = await runtime.programs.attach(id, noAbort);
    t.is((await ended(program)).output, '31 101\r\n');
    await runtime.remove(id, noAbort);
  });
}
