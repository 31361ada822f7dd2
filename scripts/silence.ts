/** Terminates a program that has stopped printing, so that hanging tests are found within minutes. */
import type { ChildProcess } from 'node:child_process';

export interface SilenceLimits {
  /** Send SIGINT after this time without output. */
  readonly interruptAfterMs: number;
  /** Send SIGKILL after this time, which the program can use to print what it was doing. */
  readonly killAfterMs: number;
}

export class SilenceWatch {
  readonly #child: ChildProcess;
  readonly #limits: SilenceLimits;
  #isInterrupted = false;
  #timer: NodeJS.Timeout;

  constructor(child: ChildProcess, limits: SilenceLimits) {
    this.#child = child;
    this.#limits = limits;
    this.#timer = this.#wait();
    child.once('exit', () => clearTimeout(this.#timer));
  }

  /** Call this whenever the program prints something. */
  onOutput(): void {
    if (this.#isInterrupted || this.#child.exitCode !== null) return;
    this.#timer.refresh();
  }

  #wait(): NodeJS.Timeout {
    return setTimeout(() => {
      this.#isInterrupted = true;
      this.#child.kill('SIGINT');
      this.#timer = setTimeout(() => this.#kill(), this.#limits.killAfterMs);
    }, this.#limits.interruptAfterMs);
  }

  #kill(): void {
    this.#child.kill('SIGKILL');
    // A child process may keep the output open, which would delay the 'close' event.
    for (const stream of [this.#child.stdout, this.#child.stderr]) stream?.destroy();
  }
}
