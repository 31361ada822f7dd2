/** Settings for health, readiness and startup checks. */
import { HealthCheck, HttpHealthTest } from '#proto';
import type { ContainerSpec, ServiceSpec } from '#proto';
import { UsageError } from '#lib';
import { portMax } from '../../limits.ts';
import { parseDuration } from '../../scalars/duration.ts';
import { parseInteger } from '../../scalars/integer.ts';
import { containerOf, editContainer } from '../edit.ts';
import type { ListSetting } from './list-setting.ts';
import { merged } from './list-setting.ts';
import { countMax } from './setting.ts';
import type { Setting, NameOf } from './setting.ts';

type Field = 'health' | 'readiness' | 'startup';

/** Removes the whole check if none of its fields is set. */
function editCheck(
  spec: ServiceSpec,
  field: Field,
  changes: Partial<HealthCheck> | undefined,
): ServiceSpec {
  return editContainer(spec, (container): ContainerSpec => {
    const { [field]: present = HealthCheck.create(), ...rest } = container;
    if (changes === undefined) return rest as ContainerSpec;
    // Any other setting re-enables the image's check.
    const test = present.test?.kind === 'isDisabled' ? undefined : present.test;
    const check: HealthCheck = { ...present, test, ...changes };
    const { usesTaskAddress: _, ...settings } = check;
    const isEmpty = Object.values(settings).every((value) => value === undefined);
    return { ...rest, ...(isEmpty ? {} : { [field]: check }) } as ContainerSpec;
  });
}

const editHealth = (spec: ServiceSpec, changes: Partial<HealthCheck>): ServiceSpec =>
  editCheck(spec, 'health', changes);

function httpOf(spec: ServiceSpec, field: Field): HttpHealthTest | undefined {
  const test = containerOf(spec)[field]?.test;
  return test?.kind === 'http' ? test.http : undefined;
}

/** "8080/ready", "/ready". The headers of the `present` test stay. */
const parseHttp =
  (isHttps: boolean) =>
  (flag: string, text: string, present?: HttpHealthTest): HealthCheck['test'] => {
    const [, port = '0', path] = /^:?(\d{1,5})?(\/[!-~]*)$/.exec(text) ?? [];
    if (path === undefined || Number(port) > portMax)
      throw new UsageError(`${flag} '${text}': use [PORT]/PATH, e.g. 8080/healthz`);
    const changes = { port: Number(port), path, isHttps };
    return { kind: 'http', http: HttpHealthTest.create({ ...present, ...changes }) };
  };

/** "50051", "50051/shop.Cart". */
function parseGrpc(flag: string, text: string): HealthCheck['test'] {
  const [, port = '0', service = ''] = /^(\d{1,5})(?:\/([!-~]+))?$/.exec(text) ?? [];
  if (Number(port) < 1 || Number(port) > portMax)
    throw new UsageError(`${flag} '${text}': use PORT[/SERVICE], e.g. 50051/shop.Cart`);
  return { kind: 'grpc', grpc: { port: Number(port), service } };
}

const parseTcp = (flag: string, text: string): HealthCheck['test'] => ({
  kind: 'tcpPort',
  tcpPort: parseInteger(flag, text, 1, portMax),
});

type TimeField =
  | 'intervalMs'
  | 'timeoutMs'
  | 'startPeriodMs'
  | 'startIntervalMs'
  | 'initialDelayMs';

const time = (name: string, field: TimeField): Setting => ({
  name: `health-${name}`,
  set: (spec, value, flag) =>
    editHealth(spec, { [field]: parseDuration(flag, value) || undefined }),
});

/** An empty command, 0 and 0s reset a value to the image's. */
export const healthSettings: readonly Setting[] = [
  {
    name: 'health-cmd',
    set: (spec, line) =>
      editHealth(spec, {
        test:
          line === '' ? undefined : { kind: 'command', command: { args: [line], isShell: true } },
      }),
  },
  ...['http', 'https'].map(
    (scheme): Setting => ({
      name: `health-${scheme}`,
      set: (spec, value, flag) =>
        editHealth(spec, {
          test: parseHttp(scheme === 'https')(flag, value, httpOf(spec, 'health')),
        }),
    }),
  ),
  {
    name: 'health-tcp',
    set: (spec, value, flag) => editHealth(spec, { test: parseTcp(flag, value) }),
  },
  {
    name: 'health-grpc',
    set: (spec, value, flag) => editHealth(spec, { test: parseGrpc(flag, value) }),
  },
  time('interval', 'intervalMs'),
  time('timeout', 'timeoutMs'),
  time('initial-delay', 'initialDelayMs'),
  time('start-period', 'startPeriodMs'),
  time('start-interval', 'startIntervalMs'),
  {
    name: 'health-retries',
    type: 'number',
    set: (spec, value, flag) =>
      editHealth(spec, { retries: parseInteger(flag, value, 0, countMax) || undefined }),
  },
  {
    name: 'no-healthcheck',
    type: 'boolean',
    set: (spec, value) =>
      value === 'true'
        ? editContainer(spec, (container) => ({
            ...container,
            health: HealthCheck.create({ test: { kind: 'isDisabled', isDisabled: true } }),
          }))
        : editHealth(spec, {}),
  },
];

/** An empty test removes the check, and 0 resets a value to its default. */
function checkSettings(
  prefix: string,
  field: Field,
  counts: readonly ('retries' | 'successes')[],
): readonly Setting[] {
  const test = (
    name: string,
    parse: (flag: string, text: string, present?: HttpHealthTest) => HealthCheck['test'],
  ): Setting => ({
    name: `${prefix}-${name}`,
    set: (spec, text, flag) =>
      editCheck(
        spec,
        field,
        text === '' ? undefined : { test: parse(flag, text, httpOf(spec, field)) },
      ),
  });
  const duration = (name: string, key: TimeField): Setting => ({
    name: `${prefix}-${name}`,
    set: (spec, value, flag) =>
      editCheck(spec, field, { [key]: parseDuration(flag, value) || undefined }),
  });
  const count = (key: string): Setting => ({
    name: `${prefix}-${key}`,
    type: 'number',
    set: (spec, value, flag) =>
      editCheck(spec, field, { [key]: parseInteger(flag, value, 0, countMax) || undefined }),
  });
  return [
    test('cmd', (_flag, line) => ({ kind: 'command', command: { args: [line], isShell: true } })),
    test('http', parseHttp(false)),
    test('https', parseHttp(true)),
    test('tcp', parseTcp),
    test('grpc', parseGrpc),
    duration('interval', 'intervalMs'),
    duration('timeout', 'timeoutMs'),
    duration('initial-delay', 'initialDelayMs'),
    ...counts.map(count),
  ];
}

export const readinessSettings = checkSettings('ready', 'readiness', ['retries', 'successes']);
export const startupSettings = checkSettings('startup', 'startup', ['retries']);

const headerName = (line: string): string => line.replace(/:.*/s, '').toLowerCase();

function headerList(prefix: string, field: Field): ListSetting {
  const read = (spec: ServiceSpec): readonly string[] => httpOf(spec, field)?.headers ?? [];
  const write = (
    spec: ServiceSpec,
    headers: readonly string[],
    flag: string,
    nameOf: NameOf,
  ): ServiceSpec => {
    const http = httpOf(spec, field);
    if (http === undefined)
      throw new UsageError(
        `${flag} needs ${nameOf(`${prefix}-http`)} or ${nameOf(`${prefix}-https`)}`,
      );
    return editCheck(spec, field, { test: { kind: 'http', http: { ...http, headers } } });
  };
  return {
    name: `${prefix}-header`,
    add: (spec, texts, flag, _env, nameOf) =>
      write(spec, merged(read(spec), texts, headerName), flag, nameOf),
    keys: (spec) => read(spec).map(headerName),
    remove: (spec, texts, flag, nameOf) => {
      const kept = read(spec).filter((line) => !texts.map(headerName).includes(headerName(line)));
      return write(spec, kept, flag, nameOf);
    },
  };
}

export const headerLists: readonly ListSetting[] = [
  headerList('health', 'health'),
  headerList('ready', 'readiness'),
  headerList('startup', 'startup'),
];
