import test from 'ava';
import { HealthCheck } from '#proto';
import { healthLabels, healthPlan, healthPlanOf } from '#agent/health/health-plan';

const none = { intervalMs: 0, timeoutMs: 0, startPeriodMs: 0, startIntervalMs: 0, retries: 0 };
const image = {
  health: { ...none, test: ['CMD-SHELL', 'curl -f localhost'], intervalMs: 7_000, retries: 5 },
};
const testOf = (...args: Parameters<typeof healthPlan>) => healthPlan(...args)?.test;
const inShell = (line: string) => ({ kind: 'command', args: ['/bin/sh', '-c', line] }) as const;

test("each setting comes from the service, else the image, else Docker's default", (t) => {
  const spec = HealthCheck.create({ retries: 2, startPeriodMs: 9_000 });
  t.deepEqual(healthPlan(spec, image), {
    test: inShell('curl -f localhost'),
    intervalMs: 7_000,
    timeoutMs: 30_000,
    startPeriodMs: 9_000,
    startIntervalMs: 5_000,
    retries: 2,
  });
});

test("the service's test replaces the image's", (t) => {
  const command = { args: ['true'], isShell: true };
  const spec = HealthCheck.create({ test: { kind: 'command', command } });
  t.deepEqual(testOf(spec, image), inShell('true'));
  t.deepEqual(testOf(spec, { ...image, shell: ['/bin/bash', '-ec'] }), {
    kind: 'command',
    args: ['/bin/bash', '-ec', 'true'],
  });
  const headers = ['Host: a'];
  const request = { port: 80, path: '/', isHttps: true, headers, followsRedirects: false };
  const http = HealthCheck.create({ test: { kind: 'http', http: request } });
  t.deepEqual(testOf(http, image), { kind: 'http', ...request });
});

test('there is no check without a test, or when it is disabled', (t) => {
  const disabled = HealthCheck.create({ test: { kind: 'isDisabled', isDisabled: true } });
  t.is(healthPlan(disabled, image), undefined);
  t.is(healthPlan(HealthCheck.create({ retries: 1 }), {}), undefined);
  for (const words of [[], ['NONE'], ['CMD']])
    t.is(healthPlan(undefined, { health: { ...none, test: words } }), undefined);
  t.deepEqual(testOf(undefined, { health: { ...none, test: ['CMD', 'a', 'b c'] } }), {
    kind: 'command',
    args: ['a', 'b c'],
  });
});

test('a plan of any length fits into containerd labels', (t) => {
  const plan = healthPlan(undefined, {
    health: { ...none, test: ['CMD-SHELL', 'é"\n'.repeat(10_000)] },
  });
  const labels = healthLabels(plan);
  for (const [key, value] of Object.entries(labels)) t.true(key.length + value.length <= 4_096);
  t.deepEqual(healthPlanOf(labels), plan);
  t.deepEqual(healthLabels(undefined), {});
  t.is(healthPlanOf({ other: 'x' }), undefined);
});
