/** Starts fleet.ts, and follows its reports. */
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { FleetCommand, FleetReport } from './fleet.ts';

export const phaseDeadlineMs = 300_000;
/** Interval of progress lines. */
const progressPeriodMs = 10_000;

export class Fleet {
  readonly child: ChildProcess;
  report: FleetReport | undefined;
  #exit: string | undefined;

  constructor() {
    const execArgv = ['--max-semi-space-size=64'];
    this.child = fork(join(import.meta.dirname, 'fleet.ts'), [], { execArgv });
    this.child.on('message', (report: FleetReport) => {
      this.report = report;
    });
    this.child.on('exit', (code) => {
      this.#exit = `the fleet exited with ${code}`;
    });
  }

  send(command: FleetCommand): void {
    this.child.send(command);
  }

  /** Milliseconds until `isDone` is true; fails with the fleet or at the deadline. */
  async until(what: string, isDone: (report: FleetReport) => boolean): Promise<number> {
    const startedAt = performance.now();
    let nextProgressAt = startedAt + progressPeriodMs;
    for (;;) {
      const { report } = this;
      if (performance.now() > nextProgressAt) {
        nextProgressAt += progressPeriodMs;
        console.log(`    until ${what}: ${JSON.stringify(report)}`);
      }
      if (report !== undefined && isDone(report)) return performance.now() - startedAt;
      if (this.#exit !== undefined) throw new Error(`${what}: ${this.#exit}`);
      if (performance.now() - startedAt > phaseDeadlineMs)
        throw new Error(`${what}: not within ${phaseDeadlineMs} ms: ${JSON.stringify(report)}`);
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  async close(): Promise<void> {
    if (this.#exit !== undefined) return;
    const gone = once(this.child, 'exit');
    this.child.kill('SIGKILL');
    await gone;
  }
}
