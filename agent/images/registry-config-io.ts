/**
 * Per-registry configuration: address, trust, mirrors. Read on every pull, so that changes
 * need no restart. In `<folder>/HOST[:PORT]/` of each certificate folder:
 *
 * - `*.crt`, `*.pem`: CAs trusted for this registry, in addition to the host's;
 * - `registry.yaml`: `insecure: true` (certificate not verified, or plain HTTP), `mirrors: [HOST, ...]`.
 */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, messageOf } from '#lib';
import { readTextFile } from '#lib/text-file-io';
import * as v from 'valibot';
import { parse } from 'yaml';
import { isRegistryHost } from '#archive/images-io';
import type { RegistryEndpoint } from '#archive/registry-io';
import { certificatesOf } from '#lib/trust-io';
import type { TrustStore } from '#lib/trust-io';

export interface RegistryConfig {
  /** Searched in this order; their contents are combined. */
  readonly folders: readonly string[];
  readonly trust: TrustStore;
}

interface Settings {
  /** PEM. */
  readonly authorities: readonly string[];
  /** A CA file exists, even an empty one: certificates are verified. */
  readonly hasAuthorities: boolean;
  readonly insecure: boolean;
  readonly mirrors: readonly string[];
}

const mirrorsMax = 16;
const fileSchema = v.nullable(
  v.strictObject({
    insecure: v.optional(v.boolean(), false),
    mirrors: v.optional(
      v.pipe(
        v.array(v.pipe(v.string(), v.check(isRegistryHost, 'is not HOST or HOST:PORT'))),
        v.maxLength(mirrorsMax),
      ),
      [],
    ),
  }),
);

async function readSettingsFile(path: string): Promise<v.InferOutput<typeof fileSchema>> {
  let text: string;
  try {
    text = await readTextFile(path);
  } catch (error) {
    if (error instanceof ClusterError && error.code === 'NOT_FOUND') return null;
    throw error;
  }
  let value: unknown;
  try {
    value = parse(text);
  } catch (cause) {
    const [line = ''] = messageOf(cause).split('\n');
    const why = line.replace(/:$/, '');
    throw new ClusterError('INVALID_ARGUMENT', `${path} is not YAML: ${why}`, { cause });
  }
  const result = v.safeParse(fileSchema, value);
  if (result.success) return result.output;
  const [issue] = result.issues;
  const where = v.getDotPath(issue) ?? 'the top level';
  throw new ClusterError('INVALID_ARGUMENT', `${path} is malformed at ${where}: ${issue.message}`);
}

async function readAuthorities(path: string): Promise<readonly string[]> {
  let bytes: Uint8Array;
  try {
    bytes = await readFile(path);
  } catch (cause) {
    throw new ClusterError('INVALID_ARGUMENT', `${path} cannot be read: ${messageOf(cause)}`, {
      cause,
    });
  }
  return certificatesOf(path, bytes);
}

async function settingsOf(config: RegistryConfig, host: string): Promise<Settings> {
  const authorities: string[] = [];
  const mirrors: string[] = [];
  let insecure = false;
  let hasAuthorities = false;
  for (const folder of config.folders) {
    const own = join(folder, host);
    const names = await readdir(own).catch(() => []);
    for (const name of names.filter((one) => /\.(?:crt|pem)$/.test(one))) {
      authorities.push(...(await readAuthorities(join(own, name))));
      hasAuthorities = true;
    }
    const settings = await readSettingsFile(join(own, 'registry.yaml'));
    insecure ||= settings?.insecure ?? false;
    mirrors.push(...(settings?.mirrors ?? []));
  }
  return { authorities, hasAuthorities, insecure, mirrors };
}

function isLoopback(host: string): boolean {
  return /^(?:localhost|127\.\d+\.\d+\.\d+|\[::1\])(?::\d+)?$/.test(host);
}

async function endpointsOf(
  { trust }: RegistryConfig,
  host: string,
  { authorities, hasAuthorities, insecure }: Settings,
): Promise<readonly RegistryEndpoint[]> {
  const address = host === 'docker.io' ? 'registry-1.docker.io' : host;
  const isVerified = !insecure && (hasAuthorities || !isLoopback(host));
  const url = new URL(`https://${address}/`);
  if (isVerified) return [{ host, url, trust: await trust.context(authorities), isVerified }];
  const plain = new URL(`http://${address}/`);
  return [url, plain].map((one) => ({ host, url: one, trust: undefined, isVerified }));
}

/** Mirrors first, then the registry itself. INVALID_ARGUMENT for a malformed file. */
export async function registryEndpoints(
  config: RegistryConfig,
  host: string,
): Promise<readonly RegistryEndpoint[]> {
  const own = await settingsOf(config, host);
  const mirrors = await Promise.all(
    own.mirrors.map(async (mirror) =>
      endpointsOf(config, mirror, await settingsOf(config, mirror)),
    ),
  );
  return [...mirrors.flat(), ...(await endpointsOf(config, host, own))];
}
