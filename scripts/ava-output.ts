/**
 * Parses the default output of ava, whose last lines have the counts. Its TAP reporter aborts when a test times out,
 * without naming the test.
 */

export interface TestCounts {
  readonly passed: number;
  readonly failed: number;
}

/**
 * Only lines with this indentation are from ava itself; deeper ones are logged by tests. Passed tests are counted by line,
 * since the summary omits them if any test has failed.
 */
const passedLine = /^ {2}✔ /u;
const closing: readonly (readonly [RegExp, 'passed' | 'failed'])[] = [
  [/^ {2}(\d+) tests? passed$/, 'passed'],
  [/^ {2}(\d+) (?:tests?|hooks?) failed$/, 'failed'],
  [/^ {2}(\d+) unhandled rejections?$/, 'failed'],
  [/^ {2}(\d+) uncaught exceptions?$/, 'failed'],
  [/^ {2}(\d+) tests? remained pending after a timeout$/, 'failed'],
];

/** ava prints the details of failed tests between two of these lines, with the counts after the second. */
const ruler = /^ {2}─$/u;

/** Lines kept for each failed test, so that a long diff does not hide the next failure. */
const detailsMax = 20;

export class AvaOutput {
  readonly #counts = { passed: 0, failed: 0 };
  readonly #failures: string[] = [];
  readonly #details: string[] = [];
  #isComplete = false;
  #isAfterRuler = false;
  /** Lines kept for the current failed test. */
  #kept = 0;

  /** The titles of failed tests. */
  get failures(): readonly string[] {
    return this.#failures;
  }

  /** The first non-empty lines that ava prints about each failed test. */
  get details(): readonly string[] {
    return this.#details;
  }

  /** Whether to print the line: true for all except passed tests. */
  read(line: string): boolean {
    for (const [pattern, kind] of closing) {
      const count = pattern.exec(line)?.[1];
      if (count === undefined) continue;
      if (kind === 'failed') this.#counts.failed += Number(count);
      this.#isComplete = true;
      return false;
    }
    if (ruler.test(line)) this.#isAfterRuler = true;
    else if (this.#isAfterRuler && line.trim() !== '') this.#keep(line);
    if (passedLine.test(line)) this.#counts.passed++;
    const failure = /^ {2}✘ (.*)$/u.exec(line)?.[1];
    if (failure !== undefined) this.#failures.push(failure);
    return !/^\s*✔ /u.test(line) && !/^\s*─?\s*$/u.test(line);
  }

  #keep(line: string): void {
    // The section for each failed test starts with its title.
    const start = `[fail]: ${line.trim()} `;
    if (this.#failures.some((failure) => `${failure} `.startsWith(start))) this.#kept = 0;
    if (this.#kept++ < detailsMax) this.#details.push(line);
  }

  /** `code`: the exit code. A run that was aborted, or found no tests, counts as one failure. */
  end(code: number): TestCounts {
    const { passed, failed } = this.#counts;
    const isBroken = !this.#isComplete || (code !== 0 && failed === 0);
    return { passed, failed: failed + (isBroken ? 1 : 0) };
  }
}
