/** Docker's health check rules, and the extra checks at startup. */
import test from 'ava';
import { HealthFailure, HealthState, HealthStateNames } from '#proto';
import type { HealthStatus } from '#proto';
import type { HealthTimes } from '#agent/health/health-plan';
import { afterCheck, pauseMs, startingHealth } from '#agent/health/health-state';

const docker: HealthTimes = {
  intervalMs: 30_000,
  timeoutMs: 30_000,
  startPeriodMs: 0,
  startIntervalMs: 5_000,
  retries: 3,
};
const slow = { ...docker, startPeriodMs: 60_000 };

/** Checks that take no time: when each began, in seconds, and the state after it. */
function run(times: HealthTimes, results: string, from: HealthStatus = startingHealth(1)) {
  let status = from;
  let ageMs = 0;
  const log: string[] = [];
  for (const result of results) {
    ageMs += pauseMs(times, status, ageMs);
    const failure = result === '+' ? undefined : HealthFailure.create({ output: `at ${ageMs}` });
    status = afterCheck(times, status, ageMs, failure);
    const state = HealthStateNames[status.state]?.toLowerCase() ?? '';
    log.push(
      `${ageMs / 1000} ${state}${status.failingStreak > 0 ? ` ${status.failingStreak}` : ''}`,
    );
  }
  return { log, status };
}

test('a container that passes its first check is healthy immediately, then checked periodically', (t) => {
  t.deepEqual(run(docker, '+++').log, ['0.5 healthy', '30.5 healthy', '60.5 healthy']);
});

test('without a start period, failures count from the end of the first interval', (t) => {
  const { log, status } = run(docker, '-'.repeat(14));
  t.deepEqual(log.slice(0, 6), [
    ...['0.5 starting', '1 starting', '1.5 starting', '2.25 starting', '3.375 starting'],
    '5.063 starting',
  ]);
  t.deepEqual(log.slice(10, 13), ['30 starting 1', '60 starting 2', '90 unhealthy 3']);
  t.deepEqual(
    status.failures.map(({ output }) => output),
    ['at 60000', 'at 90000', 'at 120000'],
  );
});

test('failures in the start period do not count', (t) => {
  const { log } = run(slow, '-'.repeat(20));
  t.deepEqual(log.slice(8, 11), ['16.393 starting', '21.393 starting', '26.393 starting']);
  t.deepEqual(log.slice(-4), [
    '56.393 starting',
    '60 starting 1',
    '90 starting 2',
    '120 unhealthy 3',
  ]);
});

test('after a success, failures count in the start period too', (t) => {
  t.deepEqual(run(slow, '-+---').log, [
    ...['0.5 starting', '1 healthy', '31 healthy 1', '61 healthy 2', '91 unhealthy 3'],
  ]);
});

test('a success resets the number of failures and their output', (t) => {
  const { log, status } = run(docker, '+--+--');
  t.deepEqual(
    log.map((line) => line.split(' ').slice(1).join(' ')),
    ['healthy', 'healthy 1', 'healthy 2', 'healthy', 'healthy 1', 'healthy 2'],
  );
  t.is(status.failures.length, 2);
  t.is(status.state, HealthState.HEALTHY);
});

test('with one retry the first failure that counts makes it unhealthy', (t) => {
  t.deepEqual(run({ ...docker, retries: 1 }, '+-').log, ['0.5 healthy', '30.5 unhealthy 1']);
});

test('a short interval is never exceeded, and is at least 100 ms', (t) => {
  t.deepEqual(run({ ...docker, intervalMs: 200 }, '---').log, [
    ...['0.2 starting 1', '0.4 starting 2', '0.6 unhealthy 3'],
  ]);
  t.is(pauseMs({ ...docker, intervalMs: 1 }, startingHealth(1), 5_000), 100);
});
