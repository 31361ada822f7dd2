/** Reports changes of nftables chains, through an `nft monitor` that is idle while nothing changes. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { toolEnvironment } from '../../host/command-io.ts';
import { ChainEvents } from './chain-events.ts';

/** `nft monitor` keeps every element it has seen; beyond this size it is replaced. Pages of 4 KiB. */
const pagesMax = (64 << 20) / 4_096;

/** A process that exits sooner than this is restarted by the next check instead of immediately. */
const uptimeMinMs = 1_000;

export class ChainWatch {
  #child: ChildProcess | undefined;

  /**
   * Starts the watch, or replaces it when the process has exited or grown too large. True for a new watch, which misses
   * changes until `nft` is running.
   */
  keep(onChange: () => void): boolean {
    if (this.#child !== undefined && isHealthy(this.#child)) return false;
    this.close();
    const startedAtMs = performance.now();
    const events = new ChainEvents();
    const child = spawn('nft', ['monitor', 'chains'], {
      env: toolEnvironment,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    child.on('error', () => undefined);
    child.on('exit', () => {
      if (this.#child === child && performance.now() - startedAtMs > uptimeMinMs) onChange();
    });
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      if (events.read(text)) onChange();
    });
    // Does not keep the daemon alive.
    child.unref();
    (child.stdout as Socket).unref();
    this.#child = child;
    return true;
  }

  close(): void {
    this.#child?.kill();
    this.#child = undefined;
  }
}

function isHealthy({ pid, exitCode, signalCode }: ChildProcess): boolean {
  if (exitCode !== null || signalCode !== null) return false;
  try {
    const pages = Number(readFileSync(`/proc/${pid}/statm`, 'utf8').split(' ')[1]);
    return pages < pagesMax;
  } catch {
    return false;
  }
}
