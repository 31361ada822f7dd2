import test from 'ava';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { ClusterError, silentLogger } from '#lib';
import { systemClock } from '#lib/clock-io';
import { LogChunk, LogOptions, LogPositions, LogStream } from '#proto';
import { Mount, Process, ProcessStatus } from '#proto/containerd';
import { runCommand } from '#agent/host/command-io';
import { layersOf, readImageFile } from '#agent/runtime/containerd/image-files-io';
import {
  decodeMarks,
  encodeMarks,
  offsetSince,
  timeAt,
} from '#agent/runtime/containerd/logs/log-index';
import type { LogMark } from '#agent/runtime/containerd/logs/log-index';
import { ContainerLogs } from '#agent/runtime/containerd/logs/logs-io';
import { parseContainerId, shortReason, stateOf } from '#agent/runtime/containerd/states';
import type { LogRecord } from '#agent/runtime/port';
import { VirtualClock } from '#test/_support/virtual-clock';
import { poll } from '#test/_support/poll';

const container = { id: 'task1.main', labels: { a: 'b' } };
const noAbort = new AbortController().signal;

function folderOf(t: { teardown(fn: () => void): void }): string {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-unit-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

test('containerd’s states are mapped to created, running, exited and lost', (t) => {
  const seen = (status: number, init: Partial<Process> = {}) =>
    stateOf(container, Process.create({ status, pid: 7, ...init } as Partial<Process>), false);
  t.is(stateOf(container, undefined, false).phase, 'created');
  t.is(seen(ProcessStatus.CREATED).phase, 'created');
  t.is(seen(ProcessStatus.RUNNING).pid, 7);
  t.is(seen(ProcessStatus.PAUSED).phase, 'running');
  t.is(seen(ProcessStatus.UNKNOWN).phase, 'running');
  const exitedAt = { seconds: 2, nanos: 5_000_000 };
  const exited = seen(ProcessStatus.STOPPED, { exitStatus: 137, exitedAt });
  t.deepEqual(
    [exited.phase, exited.exitCode, exited.exitedAtMs, exited.pid, exited.taskId],
    ['exited', 137, 2_005, 0, 'task1'],
  );
  t.is(stateOf(container, undefined, true).phase, 'lost');
});

test('a container id consists of task id and name', (t) => {
  t.deepEqual(parseContainerId('abc.main-1'), { taskId: 'abc', containerName: 'main-1' });
  for (const id of ['', 'abc', '.main', 'abc.', 'a/b.c', `${'a'.repeat(80)}.b`, 'a.b c'])
    t.throws(() => parseContainerId(id), { instanceOf: ClusterError }, id);
});

test("runc's own message is extracted from a wrapped error", (t) => {
  t.is(
    shortReason(
      'failed to create shim task: OCI runtime create failed: runc create failed: unable to start ' +
        'container process: exec: "nope": executable file not found in $PATH: unknown',
    ),
    'exec: "nope": executable file not found in $PATH',
  );
});

const marks = fc
  .array(fc.tuple(fc.nat(1_000_000), fc.nat(100_000)), { minLength: 1, maxLength: 30 })
  .map((steps) => {
    let offset = 0;
    let atMs = 1_700_000_000_000;
    return steps.map(([bytes, ms]): LogMark => {
      offset += bytes;
      atMs += ms;
      return { offset, atMs };
    });
  });

test('the log index is decoded as encoded, and an incomplete end loses at most one mark', (t) => {
  fc.assert(
    fc.property(marks, fc.nat(3), (list, torn) => {
      const bytes = encodeMarks(list);
      t.deepEqual(decodeMarks(bytes), list);
      const short = decodeMarks(bytes.subarray(0, bytes.length - torn));
      t.deepEqual(short, list.slice(0, short.length));
      return short.length >= list.length - 3;
    }),
    { numRuns: 50 },
  );
});

test('each byte has the time of the first mark after it', (t) => {
  const list = [
    { offset: 0, atMs: 100 },
    { offset: 10, atMs: 200 },
    { offset: 20, atMs: 300 },
  ];
  t.deepEqual(
    [0, 9, 10, 19, 25].map((offset) => timeAt(list, offset)),
    [200, 200, 300, 300, 300],
  );
  t.is(offsetSince(list, 250), 10);
  t.is(offsetSince(list, 0), 0);
  t.is(offsetSince(list, 301), 20);
});

function logsIn(folder: string, fileBytesMax = 1 << 20): ContainerLogs {
  const logs = new ContainerLogs({ folder, fileBytesMax, clock: systemClock(), log: silentLogger });
  logs.start();
  return logs;
}

async function read(logs: ContainerLogs, id: string, init: Partial<LogOptions> = {}) {
  const found: string[] = [];
  for await (const { line, stream } of logs.read(id, LogOptions.create(init), noAbort))
    found.push(`${stream === LogStream.STDERR ? '!' : ''}${Buffer.from(line).toString()}`);
  return found;
}

test('lines are read by stream and with tail, including a last line without newline', async (t) => {
  const logs = logsIn(folderOf(t));
  t.teardown(() => logs.stop());
  const { stdout, stderr } = await logs.open('t.main', false);
  appendFileSync(stdout, 'one\r\ntwo\n\nfour');
  appendFileSync(stderr, 'bad\n');
  logs.setLive('t.main', false);
  const all = await read(logs, 't.main');
  t.deepEqual(
    all.filter((line) => !line.startsWith('!')),
    ['one', 'two', '', 'four'],
  );
  t.true(all.includes('!bad'));
  t.is((await read(logs, 't.main', { tail: 2 })).length, 2);
  t.deepEqual(await read(logs, 't.main', { tail: 0 }), []);
  t.is((await read(logs, 't.main', { tail: 100 })).length, 5);
});

test('a tail has the requested number of lines while the container writes', async (t) => {
  const logs = logsIn(folderOf(t));
  t.teardown(() => logs.stop());
  const { stdout } = await logs.open('t.main', false);
  appendFileSync(stdout, 'line\n'.repeat(10));
  let next: NodeJS.Immediate | undefined;
  const write = (): void => {
    appendFileSync(stdout, 'line\n');
    next = setImmediate(write);
  };
  write();
  try {
    for (let i = 0; i < 10; i++) t.is((await read(logs, 't.main', { tail: 3 })).length, 3);
  } finally {
    clearImmediate(next);
  }
});

test('a long line is split into records that belong together', async (t) => {
  const logs = logsIn(folderOf(t));
  t.teardown(() => logs.stop());
  const { stdout } = await logs.open('t.main', false);
  const long = 'x'.repeat(150_000);
  appendFileSync(stdout, `${long}\n${'y'.repeat(65_536)}\nend`);
  logs.setLive('t.main', false);
  const records = await Array.fromAsync(logs.read('t.main', LogOptions.create(), noAbort));
  t.true(records.every(({ line }) => line.length <= 65_536));
  t.deepEqual(
    records.map(({ isContinued, hasNoNewline }) => [isContinued, hasNoNewline]),
    [
      [true, false],
      [true, false],
      [false, false],
      [false, false],
      [false, true],
    ],
  );
  t.is(Buffer.concat(records.slice(0, 3).map(({ line }) => line)).toString(), long);
  const last = await Array.fromAsync(logs.read('t.main', LogOptions.create({ tail: 3 }), noAbort));
  t.is(last.length, 5, 'a tail counts lines, not records');
});

test('lines of a terminal keep their carriage return', async (t) => {
  const logs = logsIn(folderOf(t));
  t.teardown(() => logs.stop());
  const { stdout } = await logs.open('t.main', false);
  appendFileSync(stdout, 'one\r\ntwo\n');
  t.deepEqual(await read(logs, 't.main'), ['one', 'two']);
  t.deepEqual(await read(logs, 't.main', { isRaw: true }), ['one\r', 'two']);
});

test('a reader that reconnects continues at its position', async (t) => {
  const logs = logsIn(folderOf(t));
  t.teardown(() => logs.stop());
  const { stdout, stderr } = await logs.open('t.main', false);
  appendFileSync(stdout, `one\ntwo\n${'x'.repeat(70_000)}\nfour\n`);
  appendFileSync(stderr, 'bad\n');
  const all = await Array.fromAsync(logs.read('t.main', LogOptions.create(), noAbort));
  const chunkOf = (record: LogRecord) =>
    LogChunk.create({ taskId: 't', containerName: 'main', ...record });
  for (let cut = 0; cut <= all.length; cut++) {
    const positions = new LogPositions(LogOptions.create(), 0);
    const got: LogRecord[] = [];
    const readUpTo = async (options: LogOptions, count: number): Promise<void> => {
      if (count === 0) return;
      for await (const record of logs.read('t.main', options, noAbort)) {
        if (positions.accept(chunkOf(record))) got.push(record);
        if (got.length === count) return;
      }
    };
    await readUpTo(LogOptions.create(), cut);
    await readUpTo(positions.resume(), Infinity);
    t.deepEqual(got, all, `cut off after ${cut} records`);
  }
});

test('followed logs arrive as they are written and end with the container', async (t) => {
  const logs = logsIn(folderOf(t));
  t.teardown(() => logs.stop());
  const { stdout } = await logs.open('t.main', false);
  appendFileSync(stdout, 'before\n');
  const found: string[] = [];
  const following = (async () => {
    for await (const { line } of logs.read('t.main', LogOptions.create({ follow: true }), noAbort))
      found.push(Buffer.from(line).toString());
  })();
  await poll('the first line', () => found.length === 1);
  appendFileSync(stdout, 'half ');
  appendFileSync(stdout, 'line\nrest');
  await poll('the second line', () => found.length === 2);
  logs.setLive('t.main', false);
  await following;
  t.deepEqual(found, ['before', 'half line', 'rest']);
});

test('lines written before the agent started have the time of the last write', async (t) => {
  const folder = folderOf(t);
  const first = logsIn(folder);
  const { stdout } = await first.open('t.main', false);
  appendFileSync(stdout, 'early\n');
  t.deepEqual(await read(first, 't.main'), ['early']);
  await first.stop();
  appendFileSync(stdout, 'late\n');
  const second = logsIn(folder);
  t.teardown(() => void second.stop());
  t.deepEqual(await read(second, 't.main'), ['early', 'late']);
  t.deepEqual(await read(second, 't.main', { sinceMs: Date.now() + 60_000 }), []);
});

test('a log above its size limit keeps its newest two thirds and starts with a complete line', async (t) => {
  const bound = 300_000;
  const logs = logsIn(folderOf(t), bound);
  t.teardown(() => logs.stop());
  const { stdout } = await logs.open('t.main', false);
  let number = 0;
  for (let part = 0; part < 20; part++) {
    const lines = Array.from({ length: 500 }, () => `line ${number++} ${'.'.repeat(80)}`);
    appendFileSync(stdout, `${lines.join('\n')}\n`);
    await read(logs, 't.main', { tail: 1 });
  }
  const kept = await poll('a shorter log', async () => {
    const lines = await read(logs, 't.main');
    return lines.join('\n').length <= bound && lines;
  });
  t.is(kept.at(-1)?.split(' ')[1], String(number - 1));
  const numbers = kept.map((line) => Number(/^line (\d+) \.{80}$/.exec(line)?.[1]));
  t.true(numbers.every((one, i) => i === 0 || one === (numbers[i - 1] ?? 0) + 1));
});

test('an index whose last mark is incomplete is repaired, as after a full disk', async (t) => {
  const folder = folderOf(t);
  const first = logsIn(folder);
  const { stdout } = await first.open('t.main', false);
  appendFileSync(stdout, `${'early '.repeat(100)}\n`);
  await read(first, 't.main');
  await first.stop();
  const index = join(folder, 'marks/t.main.out');
  truncateSync(index, statSync(index).size - 1);
  const second = logsIn(folder);
  t.teardown(() => void second.stop());
  for (const line of ['a', 'b', 'c']) {
    appendFileSync(stdout, `${line}\n`);
    t.is((await read(second, 't.main')).at(-1), line);
  }
  const since = { sinceMs: Date.now() - 60_000 };
  t.is((await read(second, 't.main', since)).length, 4);
  t.deepEqual(await read(second, 't.main', { sinceMs: Date.now() + 60_000 }), []);
});

test('after the host clock was set back, lines have the right time', async (t) => {
  let aheadMs = 7_200_000;
  const clock = { ...systemClock(), now: () => Date.now() + aheadMs };
  const logs = new ContainerLogs({ folder: folderOf(t), clock, log: silentLogger });
  logs.start();
  t.teardown(() => logs.stop());
  const { stdout } = await logs.open('t.main', false);
  appendFileSync(stdout, 'before\n');
  t.deepEqual(await read(logs, 't.main'), ['before']);
  aheadMs = 0;
  appendFileSync(stdout, 'after\n');
  t.deepEqual(await read(logs, 't.main'), ['before', 'after']);
  t.deepEqual(await read(logs, 't.main', { sinceMs: Date.now() + 60_000 }), []);
});

test('the index of a log stays small, however often a container writes', async (t) => {
  const folder = folderOf(t);
  const count = 300_000;
  const beganMs = Date.now() - count * 50;
  const list = Array.from({ length: count }, (_, at) => ({
    offset: at * 2,
    atMs: beganMs + at * 50,
  }));
  mkdirSync(join(folder, 'marks'));
  const index = join(folder, 'marks/t.main.out');
  writeFileSync(index, encodeMarks(list));
  writeFileSync(join(folder, 't.main.out'), 'x\n'.repeat(count));
  const logs = logsIn(folder);
  // The index is written in the background.
  await logs.stop();
  const kept = decodeMarks(readFileSync(index));
  t.true(kept.length < 20_000, String(kept.length));
  t.deepEqual(kept[0], list[0]);
  const recent = { sinceMs: beganMs + (count - 100) * 50 };
  t.is((await read(logs, 't.main', recent)).length, 101, 'the latest lines keep their times');
  t.is((await read(logs, 't.main')).length, count);
});

test('logs of exited containers are not scanned, and are read completely', async (t) => {
  const folder = folderOf(t);
  const files = { 'old.main.out': 'a\n', 'marks/x': '' };
  mkdirSync(join(folder, 'marks'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const clock = new VirtualClock();
  const logs = new ContainerLogs({ folder, clock, log: silentLogger });
  logs.start();
  t.teardown(() => logs.stop());
  const { stdout } = await logs.open('live.main', false);
  const isIndexed = (name: string): boolean => {
    const index = join(folder, 'marks', name);
    const { size } = statSync(join(folder, name));
    return existsSync(index) && decodeMarks(readFileSync(index)).at(-1)?.offset === size;
  };
  /** With continuous output, so that the folder is scanned. */
  const write = async (seconds: number): Promise<void> => {
    for (let at = 0; at < 10 * seconds; at++) {
      appendFileSync(stdout, 'x\n');
      await clock.advance(100);
    }
  };
  await write(5);
  appendFileSync(join(folder, 'old.main.out'), 'b\n');
  await write(1);
  await poll('both are indexed', () => isIndexed('live.main.out') && isIndexed('old.main.out'));
  await write(10);
  appendFileSync(join(folder, 'old.main.out'), 'c\n');
  await write(1);
  await poll('the live log is indexed', () => isIndexed('live.main.out'));
  t.false(isIndexed('old.main.out'));
  t.deepEqual(await read(logs, 'old.main'), ['a', 'b', 'c']);
});

/** Open files of this process in the folder. */
function openFilesIn(folder: string): string[] {
  const links = readdirSync('/proc/self/fd').map((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`);
    } catch {
      // The descriptor of this very listing.
      return '';
    }
  });
  return links.filter((path) => path.startsWith(folder));
}

test('a reader that stops early closes its files', async (t) => {
  const folder = folderOf(t);
  const logs = logsIn(folder);
  t.teardown(() => logs.stop());
  const { stdout, stderr } = await logs.open('t.main', false);
  appendFileSync(stdout, 'one\ntwo\n');
  appendFileSync(stderr, 'bad\nworse\n');
  for (const options of [{}, { follow: true }, { tail: 2 }]) {
    for await (const _line of logs.read('t.main', LogOptions.create(options), noAbort)) break;
    t.deepEqual(openFilesIn(folder), [], JSON.stringify(options));
  }
});

test('a log that was removed is NOT_FOUND', async (t) => {
  const logs = logsIn(folderOf(t));
  t.teardown(() => logs.stop());
  await logs.open('t.main', false);
  await logs.remove('t.main');
  const error = await t.throwsAsync(read(logs, 't.main'), { instanceOf: ClusterError });
  t.is(error?.code, 'NOT_FOUND');
});

test('files of an image are read through its layers, never outside of them', async (t) => {
  const folder = folderOf(t);
  const [upper, lower] = ['upper', 'lower'].map((name) => join(folder, name));
  for (const layer of [upper, lower]) mkdirSync(join(layer ?? '', 'etc'), { recursive: true });
  const layers = layersOf([
    Mount.create({ type: 'overlay', options: [`lowerdir=${lower}`, `upperdir=${upper}`, 'x'] }),
  ]);
  t.deepEqual(layers, [upper, lower]);
  writeFileSync(join(lower ?? '', 'etc/passwd'), 'lower');
  t.is(await readImageFile(layers, '/etc/passwd'), 'lower');
  writeFileSync(join(upper ?? '', 'etc/passwd'), 'upper');
  t.is(await readImageFile(layers, '/etc/passwd'), 'upper');
  // Absolute links start at the image's root, `..` stays inside, and loops end.
  writeFileSync(join(folder, 'secret'), 'of the host');
  symlinkSync(join(folder, 'secret'), join(upper ?? '', 'etc/absolute'));
  symlinkSync('../../../../secret', join(upper ?? '', 'etc/climbing'));
  symlinkSync('/etc/loop', join(upper ?? '', 'etc/loop'));
  symlinkSync('../etc/./passwd', join(upper ?? '', 'etc/fine'));
  for (const name of ['absolute', 'climbing', 'loop', 'nothing', '..'])
    t.is(await readImageFile(layers, `/etc/${name}`), undefined, name);
  t.is(await readImageFile(layers, '/etc/fine'), 'upper');
});

test('commands that wait for a server do not delay others', async (t) => {
  const over = new AbortController();
  const options = { signal: over.signal, isWaiting: true };
  const waiting = Array.from({ length: 20 }, () => runCommand(['sleep', '60'], options));
  const ended = Promise.allSettled(waiting);
  t.is((await runCommand(['true'])).exitCode, 0);
  over.abort(new Error('enough'));
  for (const { status } of await ended) t.is(status, 'rejected');
});

test('killing a command also kills its helpers', async (t) => {
  const file = join(folderOf(t), 'pid');
  const abort = new AbortController();
  const script = `sleep 99 & echo $! >${file}.new; mv ${file}.new ${file}; wait`;
  const run = runCommand(['sh', '-c', script], { signal: abort.signal });
  await poll('the helper', () => existsSync(file));
  abort.abort(new Error('enough'));
  await t.throwsAsync(run, { message: 'enough' });
  const status = `/proc/${readFileSync(file, 'utf8').trim()}/status`;
  // A zombie until its new parent reaps it.
  const isOver = (): boolean =>
    !existsSync(status) || /^State:\tZ/m.test(readFileSync(status, 'utf8'));
  t.true(await poll('its end', isOver));
});

test('a command has a deadline and reports its exit code', async (t) => {
  t.is((await runCommand(['cat'], { stdin: 'in' })).stdout, 'in');
  t.is((await runCommand(['sh', '-c', 'echo no >&2; exit 3'])).exitCode, 3);
  const late = await t.throwsAsync(runCommand(['sleep', '100'], { deadlineMs: 50 }));
  t.is((late as ClusterError).code, 'DEADLINE_EXCEEDED');
  const missing = await t.throwsAsync(runCommand(['no-such-tool']));
  t.regex(missing?.message ?? '', /is not installed on this host/);
});
