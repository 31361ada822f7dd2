/** Determines from the output of a test whether it detected a mutant, and how. */
import type { RunResult } from './steps.ts';
import type { Suite } from '../test/mutants/mutant.ts';

export type Verdict =
  | { readonly kind: 'green' }
  /** An assertion failed. `by`: the test or invariant; `seeds`: the number of seeds needed, in a simulation. */
  | { readonly kind: 'red'; readonly by: string; readonly seeds?: number }
  /** The test aborted, so it neither passed nor detected the mutant. */
  | { readonly kind: 'broken'; readonly why: string };

/** Errors that no assertion throws. */
const crash = /(?:^|\s)(TypeError|ReferenceError|SyntaxError)\b[^\n]*/;
const lengthMax = 150;

const short = (text: string): string => text.trim().replaceAll(/\s+/g, ' ').slice(0, lengthMax);

export function verdictOf(suite: Suite, result: RunResult): Verdict {
  return suite.kind === 'sim' ? ofSimulation(result) : ofTests(result);
}

/** The output of `test/sim/run.ts`, which exits with 127, 128 or 129 when a seed fails. */
function ofSimulation({ code, output }: RunResult): Verdict {
  if (code === 0) return / seeds passed,/.test(output) ? { kind: 'green' } : broken(output);
  const failed = /^\S+: seed (\d+) failed \((\w+)\): (.*)$/m.exec(output);
  const [, seed = '', kind = '', message = ''] = failed ?? [];
  if (failed === null || crash.test(output)) return broken(output);
  // For "member 3 stopped: BROKEN", the cause has the actual error.
  const cause = / stopped: /.test(message)
    ? (/^\w*(?:Error|Failure): (.*)$/m.exec(output)?.[1] ?? '')
    : '';
  return { kind: 'red', by: short(`${kind}: ${message} ${cause}`), seeds: Number(seed) };
}

/** ava's TAP output: a block for each failed test, after the lines that the test has logged. */
function ofTests({ code, output }: RunResult): Verdict {
  const passed = Number(/^# pass (\d+)$/m.exec(output)?.[1] ?? 0);
  if (code === 0) return passed > 0 ? { kind: 'green' } : broken(output);
  // If one test crashed, the other failures may have the same cause: property tests hide their errors.
  if (crash.test(output)) return broken(output);
  const blocks = output.matchAll(/^not ok \d+ - (.*)\n(?:#.*\n|\n)* {2}---$/gm);
  for (const [, title = ''] of blocks) {
    if (!title.startsWith('file:')) return { kind: 'red', by: short(title) };
  }
  return broken(output);
}

function broken(output: string): Verdict {
  const line = crash.exec(output)?.[0] ?? output.trim().split('\n').at(-1) ?? '';
  return { kind: 'broken', why: short(line === '' ? 'no output' : line) };
}
