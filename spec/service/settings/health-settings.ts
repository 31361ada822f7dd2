/** Settings for the tests of health, readiness and startup checks. */
import { HealthCheck, HttpHealthTest } from '#proto';
import type { ServiceSpec } from '#proto';
import { UsageError } from '#lib';
import { portMax } from '../../limits.ts';
import { parseInteger } from '../../scalars/integer.ts';
import { containerOf, editCheck, editContainer } from '../edit.ts';
import type { ListSetting } from './list-setting.ts';
import { merged } from './list-setting.ts';
import type { Setting, NameOf } from './setting.ts';

type Field = 'health' | 'readiness' | 'startup';

const withTest = (spec: ServiceSpec, field: Field, test: HealthCheck['test']): ServiceSpec =>
  editCheck(spec, field, (check) => ({ ...check, test }));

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

const parseCommand = (_: string, line: string): HealthCheck['test'] =>
  line === '' ? undefined : { kind: 'command', command: { args: [line], isShell: true } };

const parsers = {
  cmd: parseCommand,
  http: parseHttp(false),
  https: parseHttp(true),
  tcp: parseTcp,
  grpc: parseGrpc,
};

/** An empty command resets a health check to the image's. An empty test removes the other checks. */
const testsOf = (prefix: string, field: Field): readonly Setting[] =>
  Object.entries(parsers).map(([name, parse]) => ({
    name: `${prefix}-${name}`,
    set: (spec, text, flag) =>
      text === '' && field !== 'health'
        ? editCheck(spec, field, () => HealthCheck.create())
        : withTest(spec, field, parse(flag, text, httpOf(spec, field))),
  }));

export const testSettings: readonly Setting[] = [
  ...testsOf('health', 'health'),
  ...testsOf('ready', 'readiness'),
  ...testsOf('startup', 'startup'),
  {
    name: 'no-healthcheck',
    type: 'boolean',
    set: (spec, value) =>
      value === 'true'
        ? editContainer(spec, (container) => ({
            ...container,
            health: HealthCheck.create({ test: { kind: 'isDisabled', isDisabled: true } }),
          }))
        : editCheck(spec, 'health', (check) => check),
  },
];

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
    return withTest(spec, field, { kind: 'http', http: { ...http, headers } });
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
