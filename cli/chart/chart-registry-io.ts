/** Pushes charts to OCI registries and pulls them, in Helm's format. */
import * as v from 'valibot';
import { ClusterError } from '#lib';
import { digestOf } from '#archive/images-io';
import { chartBytesMax } from '#client/checkout/chart-folder-io';
import type { ChartMetadata } from '#spec/chart/chart';
import { isExact, newestTag, parseReference, tagOf } from '#spec/chart/registry-reference';
import type { ChartReference } from '#spec/chart/registry-reference';
import { RegistryConnection } from './registry-request-io.ts';
import type { RegistryAccess, RegistryResponse } from './registry-request-io.ts';

const manifestType = 'application/vnd.oci.image.manifest.v1+json';
const configType = 'application/vnd.cncf.helm.config.v1+json';
const contentType = 'application/vnd.cncf.helm.chart.content.v1.tar+gzip';

const descriptorSchema = v.object({ mediaType: v.string(), digest: v.string(), size: v.number() });
const manifestSchema = v.object({ layers: v.array(descriptorSchema) });
const tagsSchema = v.object({ tags: v.nullable(v.array(v.string())) });

const nameOf = ({ host, path }: ChartReference): string => `${host}/${path}`;

function unexpected(at: ChartReference, { status, explanation }: RegistryResponse): ClusterError {
  if (status === 404)
    return new ClusterError('NOT_FOUND', `${nameOf(at)}: not found${explanation}`);
  if (status === 401 || status === 403)
    return new ClusterError(
      'REGISTRY_UNAUTHORIZED',
      `${nameOf(at)}: access denied: run 'docker login ${at.host}' first${explanation}`,
    );
  return new ClusterError(
    'REGISTRY_UNAVAILABLE',
    `${nameOf(at)}: the registry responded with ${status}${explanation}`,
  );
}

function parsed<T>(
  at: ChartReference,
  schema: v.GenericSchema<unknown, T>,
  { body }: RegistryResponse,
): T {
  try {
    return v.parse(schema, JSON.parse(Buffer.from(body).toString()));
  } catch (cause) {
    throw new ClusterError('IMAGE_INVALID', `${nameOf(at)} is not a chart`, { cause });
  }
}

export interface PulledChart {
  readonly archive: Uint8Array;
  /** Includes the resolved version. */
  readonly name: string;
  readonly digest: string;
}

/** `constraint`: a version such as 1.2.3 or ^1.2; empty = the newest. */
export async function pullChart(
  reference: string,
  constraint: string,
  access: RegistryAccess,
): Promise<PulledChart> {
  const at = parseReference(reference);
  const registry = new RegistryConnection(at, access);
  const wanted = constraint || at.version;
  const isByDigest = wanted === '' && at.digest !== '';
  const tag = isByDigest ? at.digest : await findTag(registry, at, wanted);
  const name = `${nameOf(at)}${isByDigest ? '@' : ':'}${tag}`;
  const accept = { accept: manifestType };
  const response = await registry.send(`manifests/${tag}`, { headers: accept });
  if (response.status === 404)
    throw new ClusterError(
      'NOT_FOUND',
      `${nameOf(at)} has no version ${wanted || tag}${response.explanation}`,
    );
  if (response.status !== 200) throw unexpected(at, response);
  const digest = digestOf(response.body);
  if (at.digest !== '' && digest !== at.digest)
    throw new ClusterError(
      'IMAGE_INVALID',
      `${name} has the digest ${digest}, not the one in the reference`,
    );
  const { layers } = parsed(at, manifestSchema, response);
  const layer = layers.find(({ mediaType }) => mediaType === contentType);
  if (layer === undefined) throw new ClusterError('IMAGE_INVALID', `${name} is not a chart`);
  const blob = await registry.send(`blobs/${layer.digest}`, { bytesMax: chartBytesMax });
  if (blob.status !== 200) throw unexpected(at, blob);
  if (digestOf(blob.body) !== layer.digest)
    throw new ClusterError('IMAGE_INVALID', `${name} does not match its digest`);
  return { archive: blob.body, name, digest };
}

/** Amazon ECR refuses larger pages. Others, such as Quay, send smaller ones whatever is asked. */
const tagsPerPage = 1_000;
const tagsMax = 100_000;
const pagesMax = 1_000;

/** The address of the next page, from the header Link (RFC 8288). */
function nextPageOf({ headers, url }: RegistryResponse): URL | null {
  const links = [...String(headers['link'] ?? '').matchAll(/<([^<>]*)>([^<]*)/g)];
  const next = links.find(([, , parameters = '']) => /;\s*rel="?next\b/i.test(parameters));
  return next === undefined ? null : URL.parse(next[1] ?? '', url.href);
}

/** All of them or an error, since the newest version of a part would be an old one. */
async function listTags(
  registry: RegistryConnection,
  at: ChartReference,
): Promise<readonly string[]> {
  let tags: readonly string[] = [];
  let response = await registry.send(`tags/list?n=${tagsPerPage}`);
  for (let page = 1; page <= pagesMax && tags.length < tagsMax; page++) {
    if (response.status !== 200) throw unexpected(at, response);
    tags = tags.concat(parsed(at, tagsSchema, response).tags ?? []);
    const next = nextPageOf(response);
    if (next === null) return tags;
    response = await registry.send(next);
  }
  throw new ClusterError(
    'LIMIT_EXCEEDED',
    `${nameOf(at)} has too many tags to search: give an exact version with --version`,
  );
}

async function findTag(
  registry: RegistryConnection,
  at: ChartReference,
  constraint: string,
): Promise<string> {
  if (isExact(constraint)) return tagOf(constraint);
  const tags = await listTags(registry, at);
  const found = newestTag(tags, constraint);
  if (found !== undefined) return found;
  const known = tags.slice(-10).join(', ') || 'none';
  throw new ClusterError(
    'NOT_FOUND',
    `${nameOf(at)} has no version${constraint === '' ? '' : ` ${constraint}`}; available versions: ${known}`,
  );
}

/** `reference` omits the chart name, as in Helm. */
export async function pushChart(
  archive: Uint8Array,
  metadata: ChartMetadata,
  reference: string,
  access: RegistryAccess,
): Promise<Omit<PulledChart, 'archive'>> {
  const at = parseReference(`${reference.replace(/\/$/, '')}/${metadata.name}`);
  const registry = new RegistryConnection(at, access);
  const config = Buffer.from(JSON.stringify(metadata));
  for (const blob of [archive, config]) await pushBlob(registry, at, blob);
  const described = (mediaType: string, bytes: Uint8Array) => ({
    mediaType,
    digest: digestOf(bytes),
    size: bytes.length,
  });
  const manifest = Buffer.from(
    JSON.stringify({
      schemaVersion: 2,
      mediaType: manifestType,
      config: described(configType, config),
      layers: [described(contentType, archive)],
      annotations: {
        'org.opencontainers.image.title': metadata.name,
        'org.opencontainers.image.version': metadata.version,
        'org.opencontainers.image.description': metadata.description,
      },
    }),
  );
  const tag = tagOf(metadata.version);
  const done = await registry.send(`manifests/${tag}`, {
    method: 'PUT',
    headers: { 'content-type': manifestType },
    body: manifest,
  });
  if (done.status !== 201) throw unexpected(at, done);
  return { name: `${nameOf(at)}:${tag}`, digest: digestOf(manifest) };
}

async function pushBlob(
  registry: RegistryConnection,
  at: ChartReference,
  body: Uint8Array,
): Promise<void> {
  const digest = digestOf(body);
  const known = await registry.send(`blobs/${digest}`, { method: 'HEAD' });
  if (known.status === 200) return;
  const begun = await registry.send('blobs/uploads/', { method: 'POST' });
  const { location } = begun.headers;
  if (begun.status !== 202 || typeof location !== 'string') throw unexpected(at, begun);
  const upload = new URL(location, begun.url);
  upload.searchParams.set('digest', digest);
  const headers = { 'content-type': 'application/octet-stream' };
  const done = await registry.send(upload, { method: 'PUT', headers, body });
  if (done.status !== 201) throw unexpected(at, done);
}
