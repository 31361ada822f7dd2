/**
 * One pass of rsync between two folders, over any link that carries messages both ways. The sender's messages are:
 *
 *   ./PATH\0...   the files to compare by content (`survey.ts`), in any number of messages
 *   {...}         the `Summary`
 *   the rest      rsync's protocol, which the receiver answers, at last with an empty message
 *
 * The receiver gives the listed files a wrong time, so that rsync compares them in this pass or, if it fails, in a later
 * one. rsync then compares the whole tree with the receiver's. Each side chooses the options of its own rsync.
 */
import { stat, statfs, utimes } from 'node:fs/promises';
import { dirname } from 'node:path';
import { PassThrough } from 'node:stream';
import { ClusterError, Ending, compareDebianVersions, hasCode } from '#lib';
import type { Ms } from '#lib';
import { runCommand } from '../host/command-io.ts';
import { confinedScript, flushScript, listScript, unlinkScript } from './copy-scripts.ts';
import { requireSpace, writingTo } from './disk-space-io.ts';
import { feedTo, outputOf, runScript } from './pipe-io.ts';
import type { ScriptOptions } from './pipe-io.ts';
import { Survey, parseEntry } from './survey.ts';
import type { Baseline, Entry } from './survey.ts';

interface Summary {
  readonly diskBytes: number;
  readonly comparedBytes: number;
  readonly hasHoles: boolean;
  /**
   * rsync compares while it still lists, which shortens the last pass. But it then cannot delete first to make room, and
   * may send a file again whose other name it has yet to find.
   */
  readonly isIncremental: boolean;
}

/** A pass fails if nothing is sent for this long, plus the time to read the compared files from a slow disk. */
const stallMs: Ms = 600_000;
const slowDiskBytesPerMs = 20_000;
const timerMsMax: Ms = 2 ** 31 - 1;
/** tmpfs and ramfs never write pages back, so they do not notice most writes through memory maps. */
const memoryFileSystems: ReadonlySet<number> = new Set([0x01021994, 0x858458f6]);
const pathsPerMessage = 100;

/** The path has been removed, or leads through something that is no longer a folder. */
const gone = /': (?:No such file or directory|Not a directory|Too many levels of symbolic links)$/;
/** Only single entries: after other errors, find has left out a part of the tree. */
const whileListing: ScriptOptions = {
  tolerated: { codes: [1], isHarmless: (line) => line.startsWith("find: '") && gone.test(line) },
};
const whileMarking: ScriptOptions = {
  tolerated: { codes: [123], isHarmless: (line) => gone.test(line) },
};
/** Files in use cause all kinds of errors. Those of the disk would also fail the last pass: EIO, EROFS, ENOTSUP. */
const whileInUse = (...codes: readonly number[]): ScriptOptions => ({
  tolerated: { codes, isHarmless: (line) => !/ \((?:5|30|95)\)$/.test(line) },
});
/**
 * 23, 24: some files were not copied. 2: a protocol error, with which rsync ends its run if names of a file with hard
 * links have vanished; what it has left out is still missing or marked. 12: the sender's rsync has exited.
 */
const whileSending = whileInUse(2, 23, 24);
const whileReceiving = whileInUse(2, 12, 23, 24);
/** After rsync has replaced a folder with a hard link, it asks that for the folder's default ACL, only to report changes. */
const replacedFolder =
  /^rsync: \[generator\] get_acl: .*, ACL_TYPE_DEFAULT\): Permission denied \(13\)$|^rsync error: some files\/attrs /;
const whileFinishing: ScriptOptions = {
  tolerated: { codes: [23], isHarmless: (line) => replacedFolder.test(line) },
};

/** Undefined if rsync is not installed. */
export async function rsyncVersion(): Promise<string | undefined> {
  try {
    return /version v?(\d[\d.]*)/.exec((await runCommand(['rsync', '--version'])).stdout)?.[1];
  } catch (error) {
    if (hasCode(error, 'FAILED_PRECONDITION')) return undefined;
    throw error;
  }
}

/** Sends the passes of one folder to one receiver. */
export class RsyncSender {
  readonly #folder: string;
  readonly #settleMs: Ms;
  /** `aheadMs`: the file system's clock less the monotonic one. */
  #last: { readonly baseline: Baseline; readonly aheadMs: Ms } | undefined;

  /** `settleMs`: how long after a file's change time its data may still change, as during one large write. */
  constructor(folder: string, settleMs: Ms) {
    this.#folder = folder;
    this.#settleMs = settleMs;
  }

  /** `isFinal`: nothing uses the files, and every error counts. */
  async *pass(
    isFinal: boolean,
    replies: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const what = 'reading the volume';
    const last = this.#last;
    // If this pass fails, nobody knows what it has written.
    if (!isFinal) this.#last = undefined;
    const askedAtMs = performance.now();
    const nowMs = await this.#now();
    const aheadMs = nowMs - performance.now();
    // After the clock was set back, new changes look old.
    const isValid = last !== undefined && nowMs - askedAtMs > last.aheadMs - this.#settleMs / 2;
    const survey = new Survey(isValid ? last.baseline : undefined);
    // Only the first write to a clean page of a memory map sets the change time.
    if (!isFinal) await runScript(what, flushScript, [this.#folder], signal);
    let paths: string[] = [];
    const message = (): Uint8Array => Buffer.from(`${paths.join('\0')}\0`, 'latin1');
    for await (const entries of this.#list([], isFinal, signal))
      for (const path of entries.flatMap((entry) => survey.add(entry))) {
        if (paths.push(path) < pathsPerMessage) continue;
        yield message();
        paths = [];
      }
    if (paths.length > 0) yield message();
    const { diskBytes, comparedBytes, hasHoles } = survey;
    const isIncremental = isFinal && !survey.hasLinks;
    const summary: Summary = { diskBytes, comparedBytes, hasHoles, isIncremental };
    yield Buffer.from(JSON.stringify(summary));
    const args = [this.#folder, ...senderCommand(summary)];
    const options = { ...(isFinal ? {} : whileSending), input: replies };
    yield* outputOf(what, confinedScript('ro'), args, signal, options);
    if (isFinal || memoryFileSystems.has((await statfs(this.#folder)).type)) return;
    const folders = await Array.fromAsync(this.#list(['-type', 'd'], false, signal));
    this.#last = { baseline: survey.baseline(folders.flat(), nowMs - this.#settleMs), aheadMs };
  }

  /** The time of the file system, which on a server is not that of this host. */
  async #now(): Promise<Ms> {
    const parent = dirname(this.#folder);
    // A disk that has become read-only can still be copied; its files no longer change.
    await utimes(parent, new Date(), new Date()).catch(() => undefined);
    return (await stat(parent)).ctimeMs;
  }

  async *#list(
    tests: readonly string[],
    isFinal: boolean,
    signal: AbortSignal,
  ): AsyncGenerator<readonly Entry[]> {
    const args = [this.#folder, ...tests];
    const output = outputOf(
      'listing the volume',
      listScript,
      args,
      signal,
      isFinal ? {} : whileListing,
    );
    for await (const records of split(output, '\0')) yield records.map(parseEntry);
  }
}

/**
 * What the receiver's rsync would ask for over ssh; the letters after `e.` are features that every rsync since 3.2 has.
 * rsync sends holes as zeros, so they are compressed.
 */
const senderCommand = ({ hasHoles, isIncremental }: Summary): readonly string[] => [
  ...[
    'rsync',
    '--server',
    '--sender',
    `-lHogDtpAXXr${hasHoles ? 'z' : ''}e.${isIncremental ? 'i' : ''}LsfxCIvu`,
  ],
  ...['--numeric-ids', '--inplace', '.', '/data/'],
];

async function receiverCommand({ hasHoles, isIncremental }: Summary): Promise<readonly string[]> {
  // With both --sparse and --inplace, rsync before 3.3 leaves old data where a file now ends in zeros, and succeeds.
  const isInPlace = !hasHoles || compareDebianVersions((await rsyncVersion()) ?? '0', '3.3') >= 0;
  return [
    ...['rsync', '-aHAXX', '--numeric-ids', '--modify-window=-1'],
    isIncremental ? '--delete-during' : '--delete-before',
    ...(hasHoles ? ['--sparse', '--compress'] : []),
    ...(isInPlace ? ['--inplace'] : []),
    // In place of ssh: connects rsync to the script's input and output.
    ...['--blocking-io', '--rsh', 'bash --norc -c "cat <&0 >&4 & exec cat <&3"'],
    ...['sender:/data/', '/data/'],
  ];
}

/** rsync's own messages must not get into the stream. */
const toErrorOutput = ['sh', '-c', 'exec "$@" >&2 </dev/null', 'sh'];
const markCommand = ['sh', '-c', 'cd /data && xargs -0 -r touch -c -h -m -d @1.000000007 --'];

export interface RsyncLink {
  readonly messages: AsyncIterator<Uint8Array>;
  readonly reply: (message: Uint8Array) => Promise<void>;
}

/** Makes `folder` equal to the sender's, not yet durably. DISK_FULL if the data does not fit. */
export async function receivePass(
  folder: string,
  isFinal: boolean,
  { messages, reply }: RsyncLink,
  outer: AbortSignal,
): Promise<void> {
  const what = 'writing the volume';
  const over = new AbortController();
  const signal = AbortSignal.any([outer, over.signal]);
  const ending = new Ending();
  signal.addEventListener('abort', () => ending.end(signal.reason), { once: true });
  const stalled = (): void =>
    over.abort(new ClusterError('DEADLINE_EXCEEDED', `${what} failed: the copy makes no progress`));
  let timer = setTimeout(stalled, stallMs);
  const next = async (): Promise<Uint8Array | undefined> => {
    const { done, value } = await ending.orEnd(messages.next());
    timer.refresh();
    return done === true ? undefined : value;
  };
  let message: Uint8Array | undefined;
  async function* paths(): AsyncGenerator<Uint8Array> {
    while ((message = await next()) !== undefined && message[0] === '.'.charCodeAt(0))
      yield message;
  }
  const ended = Promise.withResolvers<void>();
  async function* input(): AsyncGenerator<Uint8Array> {
    try {
      while ((message = await next()) !== undefined) yield message;
    } catch (error) {
      over.abort(error);
    }
    ended.resolve();
  }
  let presentBytes = Promise.resolve(0);
  try {
    // At the same time as the sender lists its files.
    presentBytes = separateLinks(folder, signal);
    presentBytes.catch(() => undefined);
    await feedTo(
      what,
      confinedScript('rw'),
      [folder, ...markCommand],
      paths(),
      signal,
      whileMarking,
    );
    if (message === undefined)
      throw new ClusterError('UNAVAILABLE', `${what} failed: the copy is incomplete`);
    const summary = JSON.parse(Buffer.from(message).toString()) as Summary;
    await requireSpace(folder, summary.diskBytes, await presentBytes);
    clearTimeout(timer);
    const readMs = summary.comparedBytes / slowDiskBytesPerMs;
    timer = setTimeout(stalled, Math.min(stallMs + readMs, timerMsMax));
    const args = [folder, ...toErrorOutput, ...(await receiverCommand(summary))];
    const options = { ...(isFinal ? whileFinishing : whileReceiving), input: input() };
    const copy = async (): Promise<void> => {
      for await (const bytes of outputOf(what, confinedScript('rw'), args, signal, options)) {
        // If the link has failed, the sender's messages tell why.
        await ending.orEnd(reply(bytes)).catch(() => undefined);
        timer.refresh();
      }
    };
    await writingTo(folder, copy, summary.diskBytes);
    await ending.orEnd(reply(new Uint8Array(0))).catch(() => undefined);
    // The sender ends the stream only if it has succeeded too.
    await ending.orEnd(ended.promise);
    signal.throwIfAborted();
  } finally {
    clearTimeout(timer);
    over.abort(new ClusterError('CANCELLED', 'the pass is over'));
    await presentBytes.catch(() => undefined);
  }
}

/** Returns the space that the folder takes. */
async function separateLinks(folder: string, signal: AbortSignal): Promise<number> {
  let bytes = 0;
  const output = outputOf('writing the volume', unlinkScript, [folder], signal);
  for await (const lines of split(output, '\n'))
    for (const line of lines) bytes += Number(line) * 512;
  return bytes;
}

/** The records in each chunk. Latin-1 keeps the bytes of any file name. */
async function* split(chunks: AsyncIterable<Uint8Array>, end: string): AsyncGenerator<string[]> {
  let rest = '';
  for await (const chunk of chunks) {
    const records = `${rest}${Buffer.from(chunk).toString('latin1')}`.split(end);
    rest = records.pop() ?? '';
    yield records;
  }
}

/** One pass to a folder of this host. */
export async function copyLocally(
  sender: RsyncSender,
  folder: string,
  isFinal: boolean,
  signal: AbortSignal,
): Promise<void> {
  const over = new AbortController();
  const replies = new PassThrough({ objectMode: true });
  const messages = sender.pass(isFinal, replies, AbortSignal.any([signal, over.signal]));
  const reply = (message: Uint8Array): Promise<void> =>
    new Promise((resolve) => replies.write(message, () => resolve()));
  try {
    await receivePass(folder, isFinal, { messages, reply }, signal);
  } finally {
    over.abort();
    replies.end();
    await messages.return(undefined);
  }
}
