import { backoffMs, Wakeup, messageOf, sleep } from '#lib';
import type { Clock, Logger, Random } from '#lib';
import type { Cluster } from '#proto';
import type { Store } from '../../store/types.ts';

const retry = { baseMs: 200, maxMs: 10_000, jitter: 0.3 } as const;

/** The keys of this node; implemented by `Keyring`. */
export interface NodeKeys {
  readonly lockVersion: number;
  readonly isRotating: boolean;
  relock(unlockKey: Uint8Array | undefined, version: number): Promise<void>;
  dropOld(): Promise<void>;
}

export interface KeySyncOptions {
  readonly clusterId: string;
  readonly store: Store;
  readonly keys: NodeKeys;
  /** Re-encrypts the node's private key with the current data key. */
  readonly resealFiles: () => Promise<void>;
  /** Re-encrypts the log with the current data key; waits for uncommitted entries. */
  readonly rekeyLog: () => Promise<void>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/**
 * Runs on every manager: applies the cluster's lock to its keys, and completes data key rotations,
 * even after a restart. Level-triggered: a manager that was offline when the lock changed catches up.
 * Runs until the signal aborts; never rejects.
 */
export async function syncKeys(options: KeySyncOptions, signal: AbortSignal): Promise<void> {
  const { store, clock, random, log } = options;
  const wakeup = new Wakeup();
  wakeup.trigger();
  const watch = store.watch(
    ({ events }) => {
      if (events.some(({ table }) => table === 'cluster')) wakeup.trigger();
    },
    { name: 'keys', only: { kind: 'table', table: 'cluster' } },
  );
  try {
    for (let failures = 0; !signal.aborted; ) {
      await wakeup.wait(signal);
      try {
        await follow(options);
        failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        log.warn('changing keys failed, retrying', { reason: messageOf(error) });
        await sleep(clock, backoffMs(retry, failures++, random), signal);
        wakeup.trigger();
      }
    }
  } catch {
    // Aborted while waiting.
  } finally {
    watch.cancel();
  }
}

async function follow(options: KeySyncOptions): Promise<void> {
  const { store, clusterId, keys, log } = options;
  const cluster: Cluster | undefined = store.view((tx) => tx.get('cluster', clusterId));
  const { unlockKey = new Uint8Array(0), version = 0 } = cluster?.lock ?? {};
  // A store that is still catching up may contain an older lock than the current one.
  if (version > keys.lockVersion) {
    const isLocked = unlockKey.length > 0;
    await keys.relock(isLocked ? unlockKey : undefined, version);
    log.info('manager lock changed', { isLocked, version });
  }
  if (!keys.isRotating) return;
  await options.resealFiles();
  await options.rekeyLog();
  await keys.dropOld();
  log.info('manager data key rotated');
}
