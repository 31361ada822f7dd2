/** Health check flags of `service create` and `update`, and the same settings in service files. */
import test from 'ava';
import { Command } from 'commander';
import type { HealthCheck, ServiceSpec } from '#proto';
import { Service } from '#proto';
import { UsageError } from '#lib';
import { prettyService } from '#cli/service/pretty-service';
import { addServiceFlags } from '#cli/service/service-flags';
import { specFromFlags, serviceFromFile, changedSpec } from '#cli/service/flag-spec';

type Flags = Record<string, unknown>;

/** The options as commander parses them. */
function parsed(...argv: readonly string[]): Flags {
  const command = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
  addServiceFlags(command, 'create');
  return command.parse(argv, { from: 'user' }).opts();
}
const create = (flags: Flags): ServiceSpec =>
  specFromFlags('web', [], flags, { env: {}, readFile: () => '' });
const healthOf = (spec: ServiceSpec): HealthCheck | undefined => spec.task?.containers[0]?.health;
const update = (spec: ServiceSpec, ...argv: readonly string[]): ServiceSpec =>
  changedSpec(spec, parsed(...argv), {});
const disabled = { test: { kind: 'isDisabled', isDisabled: true } };

const full = create(
  parsed(
    ...['--health-cmd', 'curl -f localhost || exit 1', '--health-interval', '10s'],
    ...['--health-timeout', '2s', '--health-start-period', '1m', '--health-start-interval', '1s'],
    ...['--health-retries', '5'],
  ),
);

test('every flag sets its field, and none is set without flags', (t) => {
  t.like(healthOf(full), {
    test: { kind: 'command', command: { args: ['curl -f localhost || exit 1'], isShell: true } },
    intervalMs: 10_000,
    timeoutMs: 2_000,
    startPeriodMs: 60_000,
    startIntervalMs: 1_000,
    retries: 5,
  });
  t.is(healthOf(create(parsed())), undefined);
  const httpTest = (value: string) => healthOf(create(parsed('--health-http', value)))?.test;
  t.deepEqual(httpTest('8080/ready?a=b'), {
    kind: 'http',
    http: { port: 8080, path: '/ready?a=b', isHttps: false, followsRedirects: false, headers: [] },
  });
  t.like(httpTest('/'), { kind: 'http', http: { port: 0, path: '/' } });
  t.deepEqual(healthOf(create(parsed('--health-tcp', '5432')))?.test, {
    kind: 'tcpPort',
    tcpPort: 5432,
  });
});

test('headers are replaced and removed by name, and outlast a change of the request', (t) => {
  const first = create(
    parsed('--health-header', 'Host: a', '--health-header', 'X-Key: b', '--health-https', '443/'),
  );
  t.like(healthOf(first)?.test, { http: { isHttps: true, headers: ['Host: a', 'X-Key: b'] } });
  const flags = { healthHttp: '80/up', healthHeaderAdd: ['host: c'], healthHeaderRm: ['x-KEY'] };
  t.deepEqual(healthOf(changedSpec(first, flags, {}))?.test, {
    kind: 'http',
    http: { port: 80, path: '/up', isHttps: false, followsRedirects: false, headers: ['host: c'] },
  });
  t.throws(() => create(parsed('--ready-header', 'Host: a')), {
    message: '--ready-header needs --ready-http or --ready-https',
  });
});

test('update replaces the test, keeps the other settings, and resets values with 0 and an empty command', (t) => {
  const tcp = update(full, '--health-tcp', '80', '--health-retries', '0');
  t.like(healthOf(tcp), { test: { kind: 'tcpPort', tcpPort: 80 }, intervalMs: 10_000 });
  t.is(healthOf(tcp)?.retries, undefined);
  const only = create(parsed('--health-cmd', 'true'));
  t.is(healthOf(update(only, '--health-cmd', '')), undefined);
});

test('--no-healthcheck disables all checks, until another flag enables them again', (t) => {
  const off = update(full, '--no-healthcheck');
  t.like(healthOf(off), disabled);
  t.is(healthOf(off)?.intervalMs, undefined);
  t.like(healthOf(update(off, '--replicas', '3')), disabled);
  t.like(healthOf(update(off, '--health-interval', '5s')), { test: undefined, intervalMs: 5_000 });
});

test('flags that contradict each other, and invalid values, are rejected', (t) => {
  for (const [argv, message] of [
    [['--no-healthcheck', '--health-retries', '1'], /cannot be used with option/],
    [['--health-cmd', 'true', '--health-tcp', '1'], /cannot be used with option/],
  ] as const)
    t.throws(() => parsed(...argv), { message });
  for (const [flag, value, message] of [
    ['healthHttp', '8080', /^--health-http '8080': use \[PORT\]\/PATH, e\.g\. 8080\/healthz$/],
    ['healthHttp', '70000/', /use \[PORT\]\/PATH/],
    ['healthTcp', 'http', /^--health-tcp 'http': use an integer, 1 to 65535$/],
    ['healthInterval', '5', /^--health-interval '5': use a duration/],
  ] as const)
    t.throws(() => create({ [flag]: value }), { instanceOf: UsageError, message });
});

test('a readiness check has its own flags, and an empty test removes it', (t) => {
  const readinessOf = (spec: ServiceSpec) => spec.task?.containers[0]?.readiness;
  const spec = create(
    parsed('--ready-grpc', '50051/shop.Cart', '--ready-interval', '1s', '--ready-retries', '2'),
  );
  const grpc = { port: 50_051, service: 'shop.Cart' };
  t.like(readinessOf(spec), { test: { kind: 'grpc', grpc }, intervalMs: 1_000, retries: 2 });
  t.is(healthOf(spec), undefined);
  t.regex(
    prettyService(Service.create({ spec })),
    /Readiness check: +gRPC 50051\/shop\.Cart, interval 1s, retries 2/,
  );
  const http = update(spec, '--ready-http', '8080/ready');
  t.like(readinessOf(http), { test: { kind: 'http' }, intervalMs: 1_000 });
  t.is(readinessOf(update(http, '--ready-cmd', '')), undefined);
  t.deepEqual(healthOf(create(parsed('--health-grpc', '80')))?.test, {
    kind: 'grpc',
    grpc: { port: 80, service: '' },
  });
  t.throws(() => create({ readyGrpc: 'shop' }), {
    message: "--ready-grpc 'shop': use PORT[/SERVICE], e.g. 50051/shop.Cart",
  });
});

test('service files have the same settings', (t) => {
  const file =
    'image: web\nhealth-https: 80/ok\nhealth-header: ["Host: a"]\nhealth-interval: 3s\nhealth-retries: 2\n';
  const spec = create(serviceFromFile('web.yaml', file, {}).flags as Flags);
  t.like(healthOf(spec), {
    test: { http: { port: 80, path: '/ok', isHttps: true, headers: ['Host: a'] } },
    intervalMs: 3_000,
    retries: 2,
  });
  const off = serviceFromFile('web.yaml', 'image: web\nno-healthcheck: true\n', {});
  t.like(healthOf(create(off.flags as Flags)), disabled);
});

test('inspect --pretty shows the check in one line', (t) => {
  const line = (spec: ServiceSpec): string =>
    /Health check: +(.*)/.exec(prettyService(Service.create({ spec })))?.[1] ?? '';
  t.is(
    line(full),
    'curl -f localhost || exit 1, interval 10s, timeout 2s, start period 1m, start interval 1s, retries 5',
  );
  t.is(line(update(full, '--no-healthcheck')), 'disabled');
  t.is(line(create(parsed('--health-http', '/ok'))), 'HTTP /ok');
  t.is(line(create(parsed('--health-retries', '1'))), 'from the image, retries 1');
  t.is(line(create(parsed())), '');
});
