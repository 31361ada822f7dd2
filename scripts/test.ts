/**
 * `make test` and `make test-all`. Usage: test.ts [PART...]. The default is the gate: check, unit, sim and e2e. The part
 * `long` has all other tests. The last line is "N passed, N failed". Exit code 1 if something failed.
 */
import { randomInt } from 'node:crypto';
import { createWriteStream, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { AvaOutput } from './ava-output.ts';
import type { TestCounts } from './ava-output.ts';
import { runChecks } from './check.ts';
import { planE2e } from './e2e-plan.ts';
import { runAtLowPriority, waitAtNormalPriority } from './low-priority.ts';
import { releases } from './released-commit.ts';
import { node, project, requireNode, run, secondsSince, tool } from './steps.ts';

/** Repeated at the end, since the output of other parts follows a failure: the details, then the titles. */
const details: string[] = [];
const failures: string[] = [];

/** Tests whose title starts like this are not part of the gate. */
const longMark = 'long: ';
const withoutLong = ['--match', `!${longMark}*`];

/** Files outside test/e2e that are not part of the gate: chaos, builds of packages, and the slowest others. */
const longFiles = [
  'test/agent/ingress/haproxy-traffic.ts',
  'test/agent/network/nft-versions.ts',
  'test/agent/network/overlay/two-hosts.ts',
  'test/agent/runtime/containerd/dead-file-server.ts',
  'test/agent/volumes/random-changes.ts',
  'test/agent/volumes/rsync.ts',
  'test/cli/chart-alerts.ts',
  'test/cli/chart-registry.ts',
  'test/cli/image-build.ts',
  'test/cluster/alerts.ts',
  'test/cluster/autoscale.ts',
  'test/cluster/network-objects.ts',
  'test/cluster/placement.ts',
  'test/cluster/plans.ts',
  'test/cluster/rebalance.ts',
  'test/daemon/autolock.ts',
  'test/daemon/etcd-failover.ts',
  'test/daemon/etcd.ts',
  'test/daemon/force-new-cluster.ts',
  'test/daemon/host-events.ts',
  'test/daemon/manager-roles.ts',
  'test/daemon/managers.ts',
  'test/daemon/rejoin.ts',
  'test/daemon/restore.ts',
  'test/daemon/root-rotation.ts',
  'test/daemon/update-address.ts',
  'test/daemon/volumes.ts',
  'test/gateway/docker/habits.ts',
  'test/gateway/docker/lifecycle.ts',
  'test/gateway/docker/services.ts',
  'test/lib/debian-version.ts',
  'test/manager/leader/allocator/properties.ts',
  'test/manager/autoscaler/autoscaler.ts',
  'test/manager/monitoring/insight/plans.ts',
  'test/manager/leader/orchestrator/chaos.ts',
  'test/manager/leader/orchestrator/job-chaos.ts',
  'test/manager/replication/etcd/access.ts',
  'test/manager/replication/etcd/damage.ts',
  'test/manager/replication/etcd/failover.ts',
  'test/manager/replication/storm.ts',
  'test/manager/leader/scheduling/preemption-storm.ts',
  'test/proto/slow-connections.ts',
  'test/raft/big-snapshot.ts',
  'test/scripts/npm-packages.ts',
  'test/web/browser.ts',
  'test/web/tool-views.ts',
  'test/web/views.ts',
];
const unitFiles = ['test/**/*.ts', '!test/sim/**', ...longFiles.map((file) => `!${file}`)];

/** Each test file appends "SECONDS PATH": test/_support/each-file.ts. */
const timesFile = join(project, 'build/test-times.log');
const slowestCount = 15;

/**
 * Longer than any test is silent. ava's own timeout does not catch every file that hangs, because tests can extend it.
 */
const silence = { interruptAfterMs: 12 * 60_000, killAfterMs: 30_000 } as const;

/** One more file than there are CPUs, since some tests mostly wait. */
const concurrently = ['--concurrency', String(availableParallelism() + 1)];
const e2eConfig = ['--config', 'e2e.config.js'];

const sum = (all: readonly TestCounts[]): TestCounts => ({
  passed: all.reduce((total, { passed }) => total + passed, 0),
  failed: all.reduce((total, { failed }) => total + failed, 0),
});

/** Test files outside test/e2e whose source contains this text. */
const filesWith = (text: string): string[] =>
  globSync('test/**/*.ts', {
    cwd: project,
    exclude: ['test/{_support,bench,e2e,mutants}/**'],
  }).filter((file) => readFileSync(join(project, file), 'utf8').includes(text));

async function checks(): Promise<TestCounts> {
  const results = await runChecks([]);
  const failed = results.filter(({ isOk }) => !isOk);
  failures.push(...failed.map((check) => `check: ${check.name}`));
  return { passed: results.length - failed.length, failed: failed.length };
}

interface AvaOptions {
  readonly isLowPriority?: boolean;
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs ava; the full output is in build/NAME.log. */
async function ava(
  name: string,
  args: readonly string[],
  { isLowPriority = false, env = {} }: AvaOptions = {},
): Promise<TestCounts> {
  const file = createWriteStream(join(project, `build/${name}.log`));
  const reader = new AvaOutput();
  // Hundreds of test files load the same modules: cache the compiled code.
  const cache = { NODE_COMPILE_CACHE: join(project, 'build/compile-cache') };
  const { code } = await (isLowPriority ? runAtLowPriority : run)([node, tool('ava'), ...args], {
    env: { NO_COLOR: '1', TEST_TIMES: timesFile, ...cache, ...env },
    // At low priority, a process is silent for as long as others need the CPUs.
    ...(isLowPriority ? {} : { silence }),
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

/** Runs every world of the simulator; each counts as one test. */
async function worlds(first: number, count: number, flags: readonly string[]): Promise<TestCounts> {
  let passed = 0;
  const seeds = ['--seed', String(first), '--seeds', String(count), ...flags];
  const { code } = await runAtLowPriority([node, 'test/sim/run.ts', ...seeds], {
    onLine: (line) => {
      console.log(line);
      if (/ seeds passed/.test(line)) passed++;
    },
  });
  if (code === 0 && passed > 0) return { passed, failed: 0 };
  failures.push(`sim: seeds from ${first}`);
  return { passed, failed: 1 };
}

/** It has its own clock, so it can run alongside the other tests, which often wait. */
async function simulation(): Promise<TestCounts> {
  const args = ['--timeout', '30m', ...withoutLong, 'test/sim/*.ts'];
  const tests = ava('sim', args, { isLowPriority: true });
  // Seeds that the tests do not use. The worlds with managers of two versions run only here.
  return sum(await Promise.all([tests, worlds(201, 2, ['--once', '--jobs', '1'])]));
}

/** Runs `tests` after building what labs need. */
async function onRealHosts(
  tests: (plan: ReturnType<typeof planE2e>) => Promise<TestCounts>,
): Promise<TestCounts> {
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
  return await tests(planE2e(globSync('test/e2e/*.ts', { cwd: project })));
}

async function longTests(): Promise<TestCounts> {
  const seed = Number(process.env['SEED'] ?? randomInt(1_000, 1_000_000_000));
  console.log(`test: long: SEED=${seed}`);
  const env = { SEED: String(seed) };
  const files = new Set([...longFiles, ...filesWith(longMark), ...filesWith("from 'fast-check'")]);
  const background = worlds(seed, 10, []);
  const units = await ava('long', [...concurrently, ...files], { env });
  const proxy = await ava('long-haproxy', [...concurrently, 'test/agent/ingress/*.ts'], {
    env: { TEST_HAPROXY: 'newest' },
  });
  const hosts = await onRealHosts(async ({ parallel, alone, upgrade }) => {
    const counts = [await ava('long-e2e', [...e2eConfig, ...concurrently, ...parallel])];
    await waitAtNormalPriority(background);
    counts.push(await ava('long-e2e-alone', [...e2eConfig, ...alone], { env }));
    for (const release of releases.map((commit) => commit.slice(0, 7))) {
      const options = { env: { ...env, RELEASE: release } };
      counts.push(await ava(`upgrade-${release}`, [...e2eConfig, upgrade], options));
    }
    return sum(counts);
  });
  return sum([units, proxy, hosts, await background]);
}

const parts: Readonly<Record<string, () => Promise<TestCounts>>> = {
  check: checks,
  unit: () => ava('unit', [...concurrently, ...withoutLong, ...unitFiles]),
  sim: simulation,
  e2e: () => onRealHosts(({ gate }) => ava('e2e', [...e2eConfig, ...concurrently, ...gate])),
  long: longTests,
};

async function runPart(name: string): Promise<TestCounts> {
  const startedAt = performance.now();
  console.log(`test: ${name} ...`);
  const { passed, failed } = (await parts[name]?.()) ?? { passed: 0, failed: 1 };
  console.log(`test: ${name}: ${passed} passed, ${failed} failed (${secondsSince(startedAt)})`);
  return { passed, failed };
}

function printSlowestFiles(): void {
  const lines = readFileSync(timesFile, 'utf8').split('\n').filter(Boolean);
  const slowest = lines.toSorted((a, b) => Number.parseFloat(b) - Number.parseFloat(a));
  if (slowest.length > 0) console.log('test: slowest files, in seconds:');
  for (const line of slowest.slice(0, slowestCount)) console.log(`  ${line}`);
}

requireNode();
const given = process.argv.slice(2);
const unknown = given.find((name) => !Object.hasOwn(parts, name));
if (unknown !== undefined) {
  console.error(`unknown part '${unknown}': use ${Object.keys(parts).join(', ')}`);
  process.exit(2);
}
const names = given.length > 0 ? given : ['check', 'unit', 'sim', 'e2e'];
const startedAt = performance.now();
mkdirSync(join(project, 'build'), { recursive: true });
writeFileSync(timesFile, '');
const simulated = names.includes('sim') ? [runPart('sim')] : [];
const counts: TestCounts[] = [];
for (const name of names.filter((one) => one !== 'sim')) counts.push(await runPart(name));
const total = sum([...counts, ...(await waitAtNormalPriority(Promise.all(simulated)))]);
printSlowestFiles();
console.log(`test: finished in ${secondsSince(startedAt)}`);
for (const line of details) console.log(line);
for (const failure of failures) console.log(`test: failed: ${failure}`);
console.log(`${total.passed} passed, ${total.failed} failed`);
process.exitCode = total.failed === 0 && total.passed > 0 ? 0 : 1;
