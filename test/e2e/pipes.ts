/** Not among the unit tests: when a worker thread ends, it closes again the descriptors that it has passed to sockets. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { Shell } from '#agent/host/shell-io';
import { Pipes } from '#agent/runtime/containerd/exec/pipes-io';
import { poll } from '../_support/poll.ts';
import { VirtualClock } from '../_support/virtual-clock.ts';

const shell = new Shell();
test.after.always(() => shell.close());

async function connected(t: ExecutionContext, clock: VirtualClock): Promise<Pipes> {
  const folder = await mkdtemp(join(tmpdir(), 'pipes-'));
  const options = { hasInput: true, isTerminal: false };
  const pipes = await Pipes.create(shell, join(folder, 'process'), options);
  t.teardown(() => pipes.close().then(() => rm(folder, { recursive: true })));
  pipes.connectInput(clock);
  return pipes;
}

test('input waits for a shim that opens its pipe after the start was confirmed', async (t) => {
  const clock = new VirtualClock();
  const pipes = await connected(t, clock);
  let isSent = false;
  const writes = ['one ', 'two'].map((text) => pipes.write(Buffer.from(text)));
  const sending = Promise.all([...writes, pipes.endInput()]).then(() => (isSent = true));
  await clock.advance(1_000);
  for (let turn = 0; turn < 10; turn++) await setImmediate();
  t.false(isSent);
  const received = readFile(pipes.paths.stdin, 'utf8');
  await poll('the input is sent', () => clock.advance(100).then(() => isSent));
  await sending;
  t.is(await received, 'one two');
});

test('input that waits for the shim is given up when the pipes are closed', async (t) => {
  const clock = new VirtualClock();
  const pipes = await connected(t, clock);
  const writing = pipes.write(Buffer.from('one'));
  await pipes.close();
  await clock.advance(100);
  await t.notThrowsAsync(writing);
});
