/**
 * What the rules for two copies expect of DRBD. The model of the simulator and the kernel (test/hosts) both pass it. The
 * cases run in order on one volume, each from the state that the last one left: programs are slow on emulated machines.
 */
import assert from 'node:assert/strict';
import type { Drbd, DrbdStatus } from '#agent/volumes/mirror/ports';
import { CopyLink, CopyState } from '#proto';

export const contractVolume = 'contract';

export interface DrbdHost {
  readonly nodeId: string;
  readonly drbd: Drbd;
  /** The file of the copy: 32 MiB of zeros. */
  createFile(): Promise<void>;
  /** Begins a synced write to the device. The result tells whether it has succeeded yet. */
  beginWrite(block: number, value: number): Promise<() => Promise<boolean>>;
  /** Through the device of a primary; 0 = never written. */
  read(block: number): Promise<number>;
}

export interface DrbdHarness {
  readonly a: DrbdHost;
  readonly b: DrbdHost;
  setCut(isCut: boolean): Promise<void>;
  /** Rejects if the condition does not come true. */
  until(what: string, condition: () => Promise<boolean>): Promise<void>;
}

export interface DrbdCase {
  readonly title: string;
  run(harness: DrbdHarness): Promise<void>;
}

const id = contractVolume;
const { STANDALONE, CONNECTED } = CopyLink;
const { UP_TO_DATE, CONSISTENT, INCONSISTENT } = CopyState;
const inSync = { link: CONNECTED, state: UP_TO_DATE, peerState: UP_TO_DATE, isFrozen: false };

async function statusOf(host: DrbdHost, like: Partial<DrbdStatus>): Promise<object> {
  const status = Object.entries((await host.drbd.status(id)) ?? {});
  return Object.fromEntries(status.filter(([key]) => key in like));
}

async function expect(host: DrbdHost, wanted: Partial<DrbdStatus>): Promise<void> {
  assert.deepEqual(await statusOf(host, wanted), wanted);
}

async function reach(on: DrbdHarness, host: DrbdHost, wanted: Partial<DrbdStatus>): Promise<void> {
  const isReached = (): Promise<boolean> => succeeds(expect(host, wanted));
  // The second look names the difference.
  await on.until('a state', isReached).catch(() => expect(host, wanted));
}

const succeeds = (promise: Promise<void>): Promise<boolean> =>
  promise.then(
    () => true,
    () => false,
  );

/** udev opens a device for a moment after it has been written. */
const demote = (on: DrbdHarness, host: DrbdHost): Promise<void> =>
  on.until('the demotion', () => succeeds(host.drbd.demote(id)));

async function connect({ a, b }: DrbdHarness, discarding?: DrbdHost): Promise<void> {
  await a.drbd.connect(id, b.nodeId, a === discarding);
  await b.drbd.connect(id, a.nodeId, b === discarding);
}

async function synchronize(on: DrbdHarness): Promise<void> {
  await reach(on, on.a, inSync);
  await reach(on, on.b, inSync);
}

/** The first side that refuses gives up. The other one may only see a broken link. */
async function expectRefusal(on: DrbdHarness): Promise<void> {
  const hasGivenUp = (host: DrbdHost): Promise<boolean> =>
    succeeds(expect(host, { link: STANDALONE }));
  await on.until('the refusal', async () => (await hasGivenUp(on.b)) || hasGivenUp(on.a));
  await on.a.drbd.disconnect(id);
  await on.b.drbd.disconnect(id);
}

export const drbdContract: readonly DrbdCase[] = [
  {
    title: 'a copy comes up as a fencing secondary, which cannot be promoted alone',
    async run({ a, b }) {
      assert.equal(await a.drbd.status(id), undefined);
      for (const host of [a, b]) {
        await host.createFile();
        await host.drbd.createMetadata(id, 7);
        await host.drbd.up(id);
      }
      const fresh = { isPrimary: false, link: STANDALONE, isFencing: true, attachment: '' };
      await expect(a, { ...fresh, state: CONSISTENT });
      await assert.rejects(a.drbd.promote(id));
    },
  },
  {
    title: 'without fencing a primary writes alone, and its peer loses its attachment to catch up',
    async run(on) {
      const { a, b } = on;
      await a.drbd.setFencing(id, false);
      await a.drbd.promote(id);
      await on.until('the write', await a.beginWrite(0, 1));
      await b.drbd.setAttachment(id, 'early');
      await connect(on);
      await reach(on, a, inSync);
      await reach(on, b, { ...inSync, attachment: '', peerId: a.nodeId });
    },
  },
  {
    title:
      'a fencing primary freezes during a cut, and goes on after it without a resynchronization',
    async run(on) {
      const { a, b } = on;
      await a.drbd.setFencing(id, true);
      await b.drbd.setAttachment(id, 'kept');
      await on.setCut(true);
      const isDone = await a.beginWrite(1, 2);
      await reach(on, a, { isFrozen: true, state: UP_TO_DATE });
      assert.equal(await isDone(), false);
      await on.setCut(false);
      await on.until('the write', isDone);
      await reach(on, b, { ...inSync, attachment: 'kept' });
    },
  },
  {
    title: 'a peer that was taken down is only consistent, and its return ends the freeze',
    async run(on) {
      const { a, b } = on;
      await b.drbd.down(id);
      await reach(on, a, { isFrozen: true });
      const isDone = await a.beginWrite(2, 3);
      await b.drbd.up(id);
      await expect(b, { state: CONSISTENT, attachment: '' });
      assert.equal(await isDone(), false);
      await b.drbd.connect(id, a.nodeId, false);
      await on.until('the write', isDone);
      await synchronize(on);
    },
  },
  {
    title: 'connected copies change roles while fencing, and the new primary has every write',
    async run(on) {
      const { a, b } = on;
      await assert.rejects(b.drbd.promote(id));
      await demote(on, a);
      await on.until('the promotion', () => succeeds(b.drbd.promote(id)));
      assert.deepEqual([await b.read(0), await b.read(1), await b.read(2)], [1, 2, 3]);
    },
  },
  {
    title: 'a secondary that disconnects stays up to date, and goes on alone once fencing is off',
    async run(on) {
      const { a, b } = on;
      await a.drbd.disconnect(id);
      await reach(on, b, { isFrozen: true });
      await expect(a, { state: UP_TO_DATE, link: STANDALONE });
      await assert.rejects(a.drbd.promote(id));
      await a.drbd.setFencing(id, false);
      await a.drbd.promote(id);
      await on.until('the write', await a.beginWrite(0, 4));
    },
  },
  {
    title: 'a primary is not overwritten by a newer copy, and stays frozen',
    async run(on) {
      const { a, b } = on;
      await demote(on, a);
      await a.drbd.connect(id, b.nodeId, false);
      await reach(on, b, { link: STANDALONE, isFrozen: true, state: UP_TO_DATE });
      await a.drbd.disconnect(id);
      await a.drbd.promote(id);
    },
  },
  {
    title: 'turning fencing off does not end a freeze, but resuming does, and the writes succeed',
    async run(on) {
      const { b } = on;
      await b.drbd.setAttachment(id, 'frozen');
      const isDone = await b.beginWrite(1, 5);
      await b.drbd.setFencing(id, false);
      await expect(b, { isFrozen: true, isFencing: false });
      assert.equal(await isDone(), false);
      await b.drbd.resume(id);
      await on.until('the write', isDone);
      await expect(b, { isFrozen: false, attachment: '' });
      await demote(on, b);
    },
  },
  {
    title: 'copies with writes of their own connect only if one discards them',
    async run(on) {
      const { a, b } = on;
      await connect(on);
      await expectRefusal(on);
      await connect(on, b);
      await synchronize(on);
      await demote(on, a);
      await on.until('the promotion', () => succeeds(b.drbd.promote(id)));
      assert.deepEqual([await b.read(0), await b.read(1)], [4, 2]);
    },
  },
  {
    title: 'an empty copy cannot be promoted, and gets all blocks',
    async run(on) {
      const { a, b } = on;
      await a.drbd.down(id);
      await on.until('the write', await b.beginWrite(3, 6));
      await a.drbd.createMetadata(id, 'empty');
      await a.drbd.up(id);
      await a.drbd.setFencing(id, false);
      await expect(a, { state: INCONSISTENT });
      await assert.rejects(a.drbd.promote(id));
      await a.drbd.connect(id, b.nodeId, true);
      await synchronize(on);
      await b.drbd.compare(id);
      await reach(on, b, { ...inSync, isComparing: false, differentBytes: 0 });
    },
  },
];
