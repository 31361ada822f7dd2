/** Secrets and configs: their content comes from files, variables or the Compose file itself. */
import { ConfigSpec, FileReference, SecretSpec, StackSecret } from '#proto';
import type { StackConfig } from '#proto';
import { UsageError } from '#lib';
import type { ComposeConfig, ComposeFileReference } from '../model.ts';
import { changeAll } from '../problem.ts';
import { configWith } from './config.ts';
import { refused, stackLabels } from './context.ts';
import type { Context, ServiceContext } from './context.ts';
import { attribute } from './extension.ts';

type Kind = 'secrets' | 'configs';

function contentOf(context: Context, at: string, given: ComposeConfig): Uint8Array {
  if (given.content !== undefined) return new TextEncoder().encode(given.content);
  if (given.environment !== undefined) {
    const value = context.env.get(given.environment);
    if (value !== undefined) return new TextEncoder().encode(value);
    throw new UsageError(`${at}.environment: variable ${given.environment} is not set`);
  }
  const path = given.file ?? '';
  const file = context.files.get(path);
  if (file?.kind === 'file') return file.data;
  const why =
    file?.kind === 'unusable'
      ? file.why
      : file?.kind === 'folder'
        ? 'is a directory'
        : 'no such file';
  throw new UsageError(`${at}.file: ${path}: ${why}`);
}

/** The template driver for the content; only golang is supported. */
function templateDriverOf(at: string, { template_driver: driver = '' }: ComposeConfig): string {
  if (driver === '' || driver === 'golang') return driver;
  throw new UsageError(`${at}.template_driver: '${driver}' is not supported: use golang`);
}

function objectsOf<T>(
  context: Context,
  kind: Kind,
  make: (spec: SecretSpec, data: Uint8Array) => T,
): readonly T[] {
  const given: Readonly<Record<string, ComposeConfig>> = context.project[kind] ?? {};
  const own = Object.entries(given).filter(([, one]) => one.external !== true);
  return changeAll(own, ([key, one]) => {
    const at = `${kind}.${key}`;
    const spec = SecretSpec.create({
      name: one.name,
      labels: stackLabels(context, one.labels),
      templateDriver: templateDriverOf(at, one),
    });
    return make(spec, contentOf(context, at, one));
  });
}

export const secretsOf = (context: Context): readonly StackSecret[] =>
  objectsOf(context, 'secrets', (spec, data) => StackSecret.create({ spec, data }));

export const configsOf = (context: Context): readonly StackConfig[] =>
  objectsOf(context, 'configs', (spec, data) => configWith(ConfigSpec.create(spec), data));

function idOf(context: ServiceContext, at: string, text = '0'): number {
  if (/^\d{1,9}$/.test(text)) return Number(text);
  throw refused(context, `${at}: '${text}': use a number`);
}

/** `x-tessera: {env: NAME}`; empty for a file. */
function variableOf(context: ServiceContext, at: string, given: ComposeFileReference): string {
  const { env, ...rest } = (given[attribute] ?? { env: '' }) as Readonly<Record<string, unknown>>;
  if (typeof env === 'string' && Object.keys(rest).length === 0) return env;
  throw refused(context, `${at}.${attribute}: use {env: NAME} with the name of a variable`);
}

function referenceOf(
  context: ServiceContext,
  kind: Kind,
  given: ComposeFileReference,
  index: number,
): FileReference {
  const { source, target, uid, gid, mode } = given;
  const object = context.project[kind]?.[source];
  const at = `${kind}[${index}]`;
  const env = variableOf(context, at, given);
  // Loading gives every secret a target.
  const hasTarget = target !== undefined && target !== `/run/secrets/${source}`;
  return FileReference.create({
    source: object?.name ?? source,
    env,
    // The object's name differs from the file name that the application expects.
    target: env === '' || hasTarget ? (target ?? source) : '',
    uid: idOf(context, `${at}.uid`, uid),
    gid: idOf(context, `${at}.gid`, gid),
    mode: mode === undefined ? undefined : Number.parseInt(mode, 8),
  });
}

export const referencesOf = (context: ServiceContext, kind: Kind): readonly FileReference[] =>
  (context.service[kind] ?? []).map((one, at) => referenceOf(context, kind, one, at));
