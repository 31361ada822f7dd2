/** Full disks, and disks that become read-only after an error: behaviour of a Raft member and of the daemon. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import type { Entry } from 'raft-ts';
import { RaftNode } from 'raft-ts';
import { AesLogCipher, nodeDisk, systemClock, systemRandom } from 'raft-ts/node';
import { attempt } from '#test/_support/command';
import { tsctlPath } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import { SmallDisk } from '#test/_support/small-disk';
import { freePort } from '#test/_support/free-port';

const tesseradPath = join(import.meta.dirname, '../../bin/tesserad');
const cipher = new AesLogCipher(new Uint8Array(32).fill(9));

async function smallDisk(t: ExecutionContext): Promise<SmallDisk> {
  const disk = await SmallDisk.make(24);
  t.teardown(() => disk.remove());
  return disk;
}

interface Failure {
  readonly code: string;
  readonly error: unknown;
}

/** A Raft cluster with one member on this disk. */
async function openMember(t: ExecutionContext, disk: SmallDisk) {
  const values: string[] = [];
  const failures: Failure[] = [];
  const node = await RaftNode.open({
    id: 1,
    clock: systemClock(),
    random: systemRandom(),
    disk: nodeDisk(join(disk.directory, 'raft')),
    cipher,
    stateMachine: {
      apply: ({ data }: Entry) => void values.push(new TextDecoder().decode(data.subarray(0, 8))),
      // eslint-disable-next-line require-yield -- no snapshot is taken here
      async *snapshot() {
        throw new Error('unexpected snapshot');
      },
      restore: () => Promise.reject(new Error('there is no snapshot')),
    },
    transport: { send: () => undefined, sendSnapshot: () => Promise.reject(new Error('alone')) },
    observer: { failed: (event) => void failures.push(event) },
    bootstrap: { members: [{ id: 1, role: 'voter', context: '' }] },
  });
  // The disk cannot be unmounted while the log is open.
  t.teardown(() => node.stop());
  await poll('it is leader', () => node.status().role === 'leader');
  return { node, values, failures };
}

/** Writes 64 KiB at a time until a write fails, at most `countMax` times; returns the committed ones. */
async function writeUntilFailure(node: RaftNode, from: number, countMax: number) {
  const acknowledged: string[] = [];
  for (let i = 0; i < countMax; i++) {
    const name = String(from + i).padStart(8, '0');
    const data = new Uint8Array(64 << 10);
    data.set(new TextEncoder().encode(name));
    const outcome = await node.propose(data);
    if (outcome.kind !== 'committed') break;
    acknowledged.push(name);
  }
  return acknowledged;
}

test.serial(
  'a member with a full disk stops with an error that names the file, and loses no data',
  async (t) => {
    const disk = await smallDisk(t);
    const { node, failures } = await openMember(t, disk);
    const acknowledged = await writeUntilFailure(node, 0, 2000);
    t.true(acknowledged.length > 50 && acknowledged.length < 2000, `${acknowledged.length} writes`);
    await poll('the member has stopped', () => failures.length > 0);
    t.is(failures[0]?.code, 'DISK_FAILED');
    t.like(failures[0]?.error, { code: 'ENOSPC' });
    t.regex(String(failures[0]?.error), /ENOSPC: no space left on device, write '.*\.wal'/);
    await node.stop();
    // Starting with a full disk does not damage the log.
    await disk.fill();
    const full = await openMember(t, disk).catch((error: unknown) => error);
    if (full instanceof Error) t.like(full, { code: 'ENOSPC' });
    else await (full as { node: RaftNode }).node.stop();
    await disk.makeRoom();
    await disk.unmount();
    const larger = await SmallDisk.make(64);
    t.teardown(() => larger.remove());
    await disk.mount();
    await attempt(['cp', '-a', `${disk.directory}/raft`, larger.directory]);
    const again = await openMember(t, larger);
    await again.node.readIndex();
    t.deepEqual(again.values.slice(0, acknowledged.length), acknowledged);
    const more = await writeUntilFailure(again.node, acknowledged.length, 20);
    t.is(more.length, 20);
    await again.node.stop();
  },
);

test.serial('a member whose disk becomes read-only stops, and loses no data', async (t) => {
  const disk = await smallDisk(t);
  const { node, failures } = await openMember(t, disk);
  const acknowledged = await writeUntilFailure(node, 0, 20);
  await disk.abort();
  t.deepEqual(await writeUntilFailure(node, 20, 5), []);
  await poll('the member has stopped', () => failures.length > 0);
  t.is(failures[0]?.code, 'DISK_FAILED');
  t.regex(String(failures[0]?.error), /E(ROFS|IO): .* '.*\.wal'/);
  await node.stop();
  await t.throwsAsync(openMember(t, disk), { code: 'EROFS' });
  await disk.repair();
  const again = await openMember(t, disk);
  await again.node.readIndex();
  t.deepEqual(again.values.slice(0, acknowledged.length), acknowledged);
  t.is((await writeUntilFailure(again.node, 100, 5)).length, 5);
  await again.node.stop();
});

/** A separate daemon with its data on this disk. */
class OwnDaemon {
  readonly #disk: SmallDisk;
  readonly #address: string;
  readonly #runDirectory: string;
  #child: ReturnType<typeof spawn> | undefined;
  /** Output of the current process. */
  text = '';
  #ended: Promise<unknown[]> = Promise.resolve([]);

  private constructor(disk: SmallDisk, address: string, runDirectory: string) {
    this.#disk = disk;
    this.#address = address;
    this.#runDirectory = runDirectory;
  }

  static async on(t: ExecutionContext, disk: SmallDisk): Promise<OwnDaemon> {
    const own = new OwnDaemon(disk, `127.0.0.1:${await freePort()}`, `${disk.directory}-run`);
    t.teardown(() => own.kill());
    return own;
  }

  async start(): Promise<void> {
    this.text = '';
    const flags = [
      '--data-dir',
      join(this.#disk.directory, 'data'),
      '--run-dir',
      this.#runDirectory,
    ];
    const child = spawn(tesseradPath, [...flags, '--metrics', 'none', '--runtime', 'simulated']);
    child.stdout.on('data', (chunk) => void (this.text += String(chunk)));
    child.stderr.on('data', (chunk) => void (this.text += String(chunk)));
    this.#ended = once(child, 'exit');
    this.#child = child;
    await poll('the daemon responds', async () => (await this.tsctl('info')).code === 0);
  }

  /** Waits for the process to exit. */
  async exitCode(): Promise<number> {
    return Number((await this.#ended)[0]);
  }

  async kill(): Promise<void> {
    this.#child?.kill('SIGKILL');
    await this.#ended;
  }

  tsctl(...args: readonly string[]) {
    const host = `unix://${join(this.#runDirectory, 'tessera.sock')}`;
    return attempt([tsctlPath, '--host', host, ...args], { deadlineMs: 30_000 });
  }

  init() {
    return this.tsctl('init', '--advertise-addr', this.#address, '--listen-addr', this.#address);
  }

  create(name: string, more: readonly string[] = []) {
    const flags = ['-d', '--name', name, '--replicas', '0', ...more];
    return this.tsctl('service', 'create', ...flags, 'busybox');
  }

  /** Waits until the services can be listed; returns their names. */
  listed(): Promise<readonly string[]> {
    const describe = (): string => this.text.slice(-3000);
    return poll('the services are listed', () => this.services(), { describe });
  }

  async services(): Promise<readonly string[]> {
    const { stdout } = await this.tsctl('service', 'ls', '--format', 'json');
    const list = JSON.parse(stdout) as readonly { readonly spec?: { readonly name?: string } }[];
    return list.map(({ spec }) => spec?.name ?? '').sort();
  }
}

async function createUntilRefused(daemon: OwnDaemon, prefix: string): Promise<readonly string[]> {
  const acknowledged: string[] = [];
  // Long labels, because the log's last block still has some free space.
  const label = ['--label', `pad=${'x'.repeat(3000)}`];
  for (let i = 0; i < 40; i++) {
    const { code } = await daemon.create(`${prefix}${i}`, label);
    if (code !== 0) return acknowledged;
    acknowledged.push(`${prefix}${i}`);
  }
  return acknowledged;
}

test.serial(
  'tesserad reports a full disk with a remedy, and works again once there is space',
  async (t) => {
    const disk = await smallDisk(t);
    const daemon = await OwnDaemon.on(t, disk);
    await daemon.start();
    t.is((await daemon.init()).code, 0);
    t.is((await daemon.create('before')).code, 0);
    await disk.fill();
    const acknowledged = await createUntilRefused(daemon, 'full');
    t.true(acknowledged.length < 40);
    t.is(await daemon.exitCode(), 1);
    t.regex(
      daemon.text,
      /cannot write to the log of this manager: ENOSPC: no space left on device, \w+ '[^']+\/raft\/raft\/[^']+': free some space on that file system/,
    );
    // It now stays up without its manager, which starts when there is room.
    await daemon.start();
    await poll('the error is reported', async () =>
      /Error: +this manager does not run, because the disk .* is full/.test(
        (await daemon.tsctl('info')).stdout,
      ),
    );
    await disk.makeRoom();
    const services = await daemon.listed();
    for (const name of ['before', ...acknowledged]) t.true(services.includes(name), name);
    t.is((await daemon.create('after')).code, 0);
    await daemon.kill();
  },
);

test.serial(
  'tsctl info reports a read-only disk, and tesserad works again after the repair',
  async (t) => {
    const disk = await smallDisk(t);
    const daemon = await OwnDaemon.on(t, disk);
    await daemon.start();
    t.is((await daemon.init()).code, 0);
    t.is((await daemon.create('before')).code, 0);
    await disk.abort();
    t.not((await daemon.create('lost')).code, 0);
    t.is(await daemon.exitCode(), 1);
    t.regex(daemon.text, /cannot write to the log of this manager: E(ROFS|IO): [^:]+ '[^']+': /);
    await daemon.start();
    const info = await poll('the error is reported', async () => {
      const { stdout } = await daemon.tsctl('info');
      return /State: +Error/.test(stdout) && stdout;
    });
    t.log(info);
    t.regex(info, /Error: +.*EROFS/);
    t.regex(info, /remount that file system read-write/);
    await daemon.kill();
    await disk.repair();
    await daemon.start();
    t.true((await daemon.listed()).includes('before'));
    t.is((await daemon.create('after')).code, 0);
    await daemon.kill();
  },
);
