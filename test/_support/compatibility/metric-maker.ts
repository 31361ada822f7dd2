/**
 * Prints all metrics of the sources: name, type, labels, and the help after a tab. All exports of modules with metrics are constructed and called
 * with `anything` as options, so this must run in a read-only process: see metric-promises.ts.
 */
import 'reflect-metadata';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { X509CertificateGenerator } from '@peculiar/x509';
import prometheus from 'prom-client';
import type { Metrics } from '#lib';
import { prometheusMetrics } from '#lib/metrics-io';

const project = join(import.meta.dirname, '../../..');
const found = new Map<string, string>();

function note(name: string, type: string, labels: readonly string[], help: unknown): void {
  found.set(`${name} ${type}${labels.length === 0 ? '' : ` {${labels.join(', ')}}`}`, String(help));
}

interface OwnMetric {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  readonly labelNames: readonly string[];
}

/** A method of `Metrics`, and the index of its labels argument. */
const recorder =
  (type: string, labelsAt: number) =>
  (...given: readonly unknown[]): unknown => {
    const labels = given[labelsAt];
    if (typeof given[0] === 'string')
      note(given[0], type, Array.isArray(labels) ? labels : [], given[1]);
    return anything;
  };

const recorders: Readonly<Record<keyof Metrics, unknown>> = {
  counter: recorder('counter', 2),
  gauge: recorder('gauge', 2),
  observedGauge: recorder('gauge', Infinity),
  observedGauges: recorder('gauge', 2),
  observedCounters: recorder('counter', 2),
  histogram: recorder('histogram', 3),
};

async function pemFiles(): Promise<Readonly<Record<string, Uint8Array>>> {
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const name = 'CN=x, OU=tessera-manager, O=x';
  const keys = await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const certificate = await X509CertificateGenerator.createSelfSigned({ keys, name });
  const key = Buffer.from(await crypto.subtle.exportKey('pkcs8', keys.privateKey));
  const certificatePem = Buffer.from(certificate.toString('pem'));
  const keyPem = Buffer.from(
    `-----BEGIN PRIVATE KEY-----\n${key.toString('base64')}\n-----END PRIVATE KEY-----\n`,
  );
  return { keyPem, certificatePem, rootPem: certificatePem };
}

/** Values for options where `anything` does not work. */
const members: Readonly<Record<PropertyKey, unknown>> = {
  ...recorders,
  ...(await pemFiles()),
  [Symbol.toPrimitive]: () => 1,
  [Symbol.iterator]: () => [].values(),
};

/** Properties that are copied by `{ ...options }`. */
const copied = ['clock', 'log', 'material', 'metrics', 'options', 'random', 'runtime', 'store'];

/** A value with every property that can be called and constructed, is iterable (empty) and not a promise. */
const anything: unknown = new Proxy(function () {}, {
  get: (_, key) => {
    if (key === 'then') return undefined;
    return Object.hasOwn(members, key) ? members[key] : anything;
  },
  ownKeys: (target) => [...Reflect.ownKeys(target), ...copied],
  getOwnPropertyDescriptor: (target, key) =>
    Reflect.getOwnPropertyDescriptor(target, key) ?? {
      ...{ value: anything, enumerable: true, configurable: true },
    },
  set: () => true,
  apply: () => anything,
  construct: () => anything as object,
});

/** Errors after the creation of metrics are ignored; the test reports metrics that were not created. */
function tryOut(value: unknown): void {
  if (typeof value !== 'function') return;
  const given = Array.from({ length: 8 }, () => anything);
  try {
    if (/^class\b/.test(Function.prototype.toString.call(value))) Reflect.construct(value, given);
    else Reflect.apply(value, undefined, given);
  } catch (error) {
    if (process.argv[2] === '--verbose') console.error(error);
  }
}

/** Also removes the daemon's own handlers, which would exit. */
function ignoreErrors(): void {
  for (const event of ['uncaughtException', 'unhandledRejection'])
    process.removeAllListeners(event).on(event, () => undefined);
}

ignoreErrors();

const sources = globSync('{lib,proto,scheduler,manager,gateway,agent,daemon}/**/*.ts', {
  cwd: project,
});
for (const source of sources) {
  const path = join(project, source);
  if (source.endsWith('/main.ts') || !readFileSync(path, 'utf8').includes('tessera_')) continue;
  const module = (await import(path)) as Readonly<Record<string, unknown>>;
  Object.values(module).forEach(tryOut);
  ignoreErrors();
}

/** Process metrics, created by a library. */
prometheus.Registry.prototype.metrics = function (this: prometheus.Registry) {
  // The library's type lacks some properties.
  const own = this.getMetricsAsArray() as unknown as readonly OwnMetric[];
  for (const { name, type, labelNames, help } of own) note(name, type, labelNames, help);
  return Promise.resolve('');
};
await prometheusMetrics().render();

process.stdout.write([...found].map(([line, help]) => `${line}\t${help}\n`).join(''), () =>
  process.exit(0),
);
