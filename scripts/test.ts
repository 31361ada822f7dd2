/**
 * `make test`: runs the checks, unit tests, simulation and end-to-end tests. Usage: test.ts [PART...], where PART is check,
 * unit, sim or e2e (default: all). The last line is "N passed, N failed". Exit code 1 if something failed.
 */
import { createWriteStream, mkdirSync, readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { AvaOutput } from './ava-output.ts';
import type { TestCounts } from './ava-output.ts';
import { runChecks } from './check.ts';
import { planE2e } from './e2e-plan.ts';
import { whyNoReleasedCommit } from './released-commit.ts';
import { node, project, requireNode, run, secondsSince, tool } from './steps.ts';

/** Repeated at the end, since the output of other parts follows a failure: the details, then the titles. */
const details: string[] = [];
const failures: string[] = [];

/** Seeds per simulation, different from those in its tests; `make sim` runs more. */
const simSeeds = ['--seed', '201', '--seeds', '10'];

/**
 * The simulation has its own clock, so it can run alongside the end-to-end tests, which mostly wait. It runs in its own
 * session, because the kernel divides CPU time among sessions first, and exits with this process.
 */
const lowPriority = [
  ...['setpriv', '--pdeathsig', 'TERM', 'setsid', 'sh', '-c'],
  '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 19 "$@"',
  'sh',
];

async function checks(): Promise<TestCounts> {
  const results = await runChecks([]);
  const failed = results.filter(({ isOk }) => !isOk);
  failures.push(...failed.map((check) => `check: ${check.name}`));
  return { passed: results.length - failed.length, failed: failed.length };
}

/**
 * Longer than any test is silent. ava's own timeout does not catch every file that hangs, because tests can extend it.
 */
const silence = { interruptAfterMs: 12 * 60_000, killAfterMs: 30_000 } as const;

const unitFiles = String(availableParallelism() + 1);

/** Runs ava; the full output is in build/NAME.log. */
async function ava(
  name: string,
  args: readonly string[],
  priority: readonly string[] = [],
): Promise<TestCounts> {
  mkdirSync(join(project, 'build'), { recursive: true });
  const file = createWriteStream(join(project, `build/${name}.log`));
  const reader = new AvaOutput();
  const { code } = await run([...priority, node, tool('ava'), ...args], {
    // Hundreds of test files load the same modules: cache the compiled code.
    env: { NO_COLOR: '1', NODE_COMPILE_CACHE: join(project, 'build/compile-cache') },
    silence,
    onLine: (line) => {
      file.write(`${line}\n`);
      if (reader.read(line)) console.log(line);
    },
  });
  file.end();
  details.push(...reader.details);
  failures.push(...reader.failures.map((failure) => `${name}: ${failure}`));
  return reader.end(code);
}

async function simulation(): Promise<TestCounts> {
  let passed = 0;
  const seeds = run([...lowPriority, node, 'test/sim/run.ts', ...simSeeds], {
    onLine: (line) => {
      console.log(line);
      if (/ seeds passed/.test(line)) passed++;
    },
  });
  // Each seed needs one CPU. Run them alongside the tests, so that no CPU is idle at the end.
  const [tests, { code, output }] = await Promise.all([
    ava('sim', ['test/sim/*.ts'], lowPriority),
    seeds,
  ]);
  const isOk = code === 0 && output !== '' && passed > 0;
  return { passed: tests.passed + passed, failed: tests.failed + (isOk ? 0 : 1) };
}

/** `background`: work that runs concurrently; timing-sensitive tests wait for it to finish. */
async function realHosts(background: Promise<void>): Promise<TestCounts> {
  if (process.getuid?.() !== 0) {
    console.log("e2e: requires root: run 'make test' as root");
    return { passed: 0, failed: 1 };
  }
  // Bundles start in half the time, which matters for the daemons and commands of three hosts.
  for (const script of ['scripts/build.ts', 'scripts/make-image.ts']) {
    const made = await run([node, script]);
    if (made.code === 0) continue;
    console.log(made.output);
    return { passed: 0, failed: 1 };
  }
  const folder = 'test/e2e';
  const files = readdirSync(join(project, folder)).filter((name) => name.endsWith('.ts'));
  const { parallel, alone } = planE2e(files.map((name) => `${folder}/${name}`));
  const config = ['--config', 'e2e.config.js'];
  const together = await ava('e2e', [...config, '--concurrency', '3', ...parallel]);
  await background;
  const missing = await whyNoReleasedCommit();
  if (missing !== undefined) console.log(`e2e: upgrade.ts: left out: ${missing}`);
  const possible = alone.filter((file) => missing === undefined || !file.endsWith('/upgrade.ts'));
  const apart = await ava('e2e-alone', [...config, ...possible]);
  return { passed: together.passed + apart.passed, failed: together.failed + apart.failed };
}

const parts: Readonly<Record<string, (background: Promise<void>) => Promise<TestCounts>>> = {
  check: checks,
  // One more file than there are CPUs, since some tests mostly wait.
  unit: () => ava('unit', ['--concurrency', unitFiles, 'test/**/*.ts', '!test/sim/**']),
  sim: simulation,
  e2e: realHosts,
};

const total = { passed: 0, failed: 0 };

async function runPart(name: string, background: Promise<void> = Promise.resolve()): Promise<void> {
  const startedAt = performance.now();
  console.log(`test: ${name} ...`);
  const { passed, failed } = (await parts[name]?.(background)) ?? { passed: 0, failed: 1 };
  total.passed += passed;
  total.failed += failed;
  console.log(`test: ${name}: ${passed} passed, ${failed} failed (${secondsSince(startedAt)})`);
}

requireNode();
const given = process.argv.slice(2);
const unknown = given.find((name) => !Object.hasOwn(parts, name));
if (unknown !== undefined) {
  console.error(`unknown part '${unknown}': use ${Object.keys(parts).join(', ')}`);
  process.exit(2);
}
const names = given.length > 0 ? given : Object.keys(parts);
const isParallel = names.includes('sim') && names.includes('e2e');
const startedAt = performance.now();
for (const name of names) {
  if (name === 'e2e' && isParallel) {
    const simulations = runPart('sim');
    await runPart(name, simulations);
    await simulations;
  } else if (name !== 'sim' || !isParallel) await runPart(name);
}
console.log(`test: finished in ${secondsSince(startedAt)}`);
for (const line of details) console.log(line);
for (const failure of failures) console.log(`test: failed: ${failure}`);
console.log(`${total.passed} passed, ${total.failed} failed`);
process.exitCode = total.failed === 0 && total.passed > 0 ? 0 : 1;
