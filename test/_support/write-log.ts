/** Writes sent to managers, and their reported outcomes. */
import { hasCode } from '#lib';
import { CreateServiceRequest } from '#proto';
import { specOf } from './linearizability/control-client.ts';
import type { ManagerApi } from './manager-api.ts';

/** `refused`: certainly not written. `unknown`: written now, later or never. */
export type WriteOutcome = 'acknowledged' | 'refused' | 'unknown';

/** Error codes that guarantee that nothing was written. */
const refusals = ['NOT_LEADER', 'NO_LEADER', 'UNAVAILABLE', 'LIMIT_EXCEEDED'] as const;
const open = ['OUTCOME_UNKNOWN', 'DEADLINE_EXCEEDED', 'CANCELLED'] as const;

export class WriteLog {
  readonly outcomes = new Map<string, WriteOutcome>();
  /** Invalid responses. */
  readonly wrong: unknown[] = [];
  #made = 0;

  /** Creates one service with a unique name. */
  async write(manager: ManagerApi, prefix: string): Promise<WriteOutcome> {
    const name = `${prefix}-${this.#made++}`;
    this.outcomes.set(name, 'unknown');
    const request = CreateServiceRequest.create({ spec: specOf(name, name) });
    const outcome = await manager.services.createService(request, noContext).then(
      () => 'acknowledged' as const,
      (error: unknown) => this.#outcomeOf(error),
    );
    this.outcomes.set(name, outcome);
    return outcome;
  }

  /** Writes sequentially until `isOver` returns true. */
  async offer(manager: ManagerApi, prefix: string, isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      await this.write(manager, prefix);
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  count(outcome: WriteOutcome): number {
    return [...this.outcomes.values()].filter((one) => one === outcome).length;
  }

  /** Compares the outcomes with the service names listed by a manager; returns the errors. */
  faultsOf(present: ReadonlySet<string>): readonly string[] {
    return [...this.outcomes].flatMap(([name, outcome]) => {
      if (outcome === 'acknowledged' && !present.has(name)) return [`${name} is lost`];
      if (outcome === 'refused' && present.has(name)) return [`${name} was refused but exists`];
      return [];
    });
  }

  #outcomeOf(error: unknown): WriteOutcome {
    if (refusals.some((code) => hasCode(error, code))) return 'refused';
    if (!open.some((code) => hasCode(error, code))) this.wrong.push(error);
    return 'unknown';
  }
}

const noContext = {
  caller: { kind: 'local' as const },
  address: '',
  signal: new AbortController().signal,
};
