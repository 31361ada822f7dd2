/** Mutants of the dispatcher: how many agents it serves in one turn of the event loop. */
import { ava } from './mutant.ts';
import type { Mutant } from './mutant.ts';

const turns = ava('test/manager/leader/dispatcher/turns.ts');

export const dispatcherMutants: readonly Mutant[] = [
  {
    name: 'all-assignments-sent-in-one-turn',
    breaks: 'assignments are sent to a limited number of agents per turn of the event loop',
    edits: [
      {
        file: 'manager/leader/dispatcher/dispatcher.ts',
        find: 'new KeyedWorkQueue(options.clock, notifiedPerTurn, (session)',
        replace: 'new KeyedWorkQueue(options.clock, notifiedPerTurn * 100, (session)',
      },
    ],
    suite: turns,
  },
  {
    name: 'all-reports-acknowledged-in-one-turn',
    breaks: 'reports of a limited number of agents are acknowledged per turn',
    edits: [
      {
        file: 'manager/leader/dispatcher/status-collector.ts',
        find: 'new KeyedWorkQueue(clock, notifiedPerTurn, (source, sequence)',
        replace: 'new KeyedWorkQueue(clock, notifiedPerTurn * 100, (source, sequence)',
      },
    ],
    suite: turns,
  },
  {
    name: 'remaining-agents-not-notified',
    breaks: 'agents left for a later turn are notified in that turn',
    edits: [
      {
        file: 'lib/keyed-work-queue.ts',
        find: 'this.#doneThisTurn = 0;\n    this.#run();',
        replace: 'this.#doneThisTurn = 0;',
      },
    ],
    suite: turns,
  },
  {
    name: 'time-limit-of-a-turn-ignored',
    breaks: 'slow work is continued in later turns',
    edits: [{ file: 'lib/keyed-work-queue.ts', find: ' || now >= this.#turnEndsAt', replace: '' }],
    suite: ava('test/lib/keyed-work-queue.ts'),
  },
  {
    name: 'all-slices-in-one-turn',
    breaks: 'pending slices are distributed over several turns of the event loop',
    edits: [
      {
        file: 'lib/immediate-queue-io.ts',
        find: 'now - this.#startedAt >= turnMs',
        replace: 'now - this.#startedAt >= turnMs * 100',
      },
    ],
    suite: ava('test/lib/immediate-queue.ts'),
  },
  {
    name: 'unlimited-reads-from-an-agent',
    breaks: 'reading from an agent pauses while its messages are pending',
    edits: [
      {
        file: 'manager/leader/dispatcher/session-link-io.ts',
        find: 'if (reader.bytes < unreadBytesMax) return;',
        replace: 'if (reader.bytes < 1000 * unreadBytesMax) return;',
      },
    ],
    suite: ava('test/manager/leader/dispatcher/session-link.ts'),
  },
];
