/** Downloads charts from classic repositories, which are web servers with an `index.yaml`. */
import * as v from 'valibot';
import { ClusterError, UsageError, hasCode } from '#lib';
import { readTextFile } from '#lib/text-file-io';
import { digestOf } from '#archive/images-io';
import { readChartYaml } from '#spec/chart/chart';
import { findInIndex } from '#spec/chart/repository-index';
import { helmRepositoriesFile } from '../platform.ts';
import { chartBytesMax } from '#client/checkout/chart-folder-io';
import { pullChart } from './chart-registry-io.ts';
import type { PulledChart } from './chart-registry-io.ts';
import { RegistryConnection } from './registry-request-io.ts';
import type { Login, RegistryAccess } from './registry-request-io.ts';

const indexBytesMax = 256 << 20;

const text = v.nullish(v.string(), '');
const knownSchema = v.object({
  repositories: v.nullish(
    v.array(
      v.object({ name: v.string(), url: v.string(), username: text, password: text, caFile: text }),
    ),
    [],
  ),
});

type KnownRepository = v.InferOutput<typeof knownSchema>['repositories'][number];

/** Those that `helm repo add` has recorded. */
export async function knownRepositories(
  env: RegistryAccess['env'],
): Promise<readonly KnownRepository[]> {
  const path = helmRepositoriesFile(process.platform, env);
  try {
    return v.parse(knownSchema, readChartYaml(path, await readTextFile(path))).repositories;
  } catch (error) {
    if (hasCode(error, 'NOT_FOUND')) return [];
    // The parsers' messages may quote a password.
    throw new ClusterError('INVALID_ARGUMENT', `${path}: cannot read Helm's list of repositories`);
  }
}

function webAddress(address: string): URL {
  const url = URL.parse(address);
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new UsageError('the address of a chart repository must begin with https:// or http://');
  if (url.username !== '' || url.password !== '')
    throw new UsageError(
      `${url.host}: use --username and --password-stdin, not a login in the address`,
    );
  return url;
}

/** Without the query, which may hold a token. */
const shown = ({ origin, pathname }: URL): string => `${origin}${pathname}`.replace(/\/$/, '');

/** `home`: the only server that gets the login. */
async function download(
  home: URL,
  url: URL,
  bytesMax: number,
  access: RegistryAccess,
  login: Login | undefined,
): Promise<Uint8Array> {
  const isPlainHttp = home.protocol === 'http:';
  const server = new RegistryConnection({ host: home.host, path: '' }, { ...access, isPlainHttp });
  const { status, body } = await server.download(url, bytesMax, login);
  if (status === 200) return body;
  if (status === 404) throw new ClusterError('NOT_FOUND', `${shown(url)}: not found`);
  if (status !== 401 && status !== 403)
    throw new ClusterError(
      'REGISTRY_UNAVAILABLE',
      `${shown(url)}: the server responded with ${status}`,
    );
  const remedy = login === undefined ? 'use --username and --password-stdin' : 'check the login';
  throw new ClusterError('REGISTRY_UNAUTHORIZED', `${shown(url)}: access denied: ${remedy}`);
}

/** For the address of an archive. */
export async function downloadChart(
  address: string,
  access: RegistryAccess,
  login: Login | undefined,
): Promise<PulledChart> {
  const url = webAddress(address);
  const archive = await download(url, url, chartBytesMax, access, login);
  return { archive, name: shown(url), digest: digestOf(archive) };
}

export interface RepositoryChart {
  readonly repository: string;
  readonly name: string;
  /** A version such as 1.2.3 or ^1.2; empty = the newest. */
  readonly constraint: string;
  /** Default: the one that Helm has for this repository. */
  readonly login: Login | undefined;
}

export async function pullFromRepository(
  { repository, name, constraint, login: given }: RepositoryChart,
  flags: RegistryAccess,
  warn: (text: string) => void,
): Promise<PulledChart> {
  const home = webAddress(repository);
  const known = (await knownRepositories(flags.env)).find(
    ({ url }) => url.replace(/\/$/, '') === repository.replace(/\/$/, ''),
  );
  const login = given ?? (known?.username ? known : undefined);
  const access =
    known?.caFile && flags.ca === undefined
      ? { ...flags, ca: await readTextFile(known.caFile) }
      : flags;
  const at = (path: string): URL | null => {
    const url = URL.parse(path, `${shown(home)}/`);
    if (url?.origin === home.origin && url.search === '') url.search = home.search;
    return url;
  };
  const index = await download(home, at('index.yaml') ?? home, indexBytesMax, access, login);
  const { version, urls, digest } = findInIndex(
    shown(home),
    new TextDecoder().decode(index),
    name,
    constraint,
  );
  const title = `${shown(home)}/${name}:${version}`;
  const [address = ''] = urls;
  const url = at(address);
  if (url === null || !/^(?:https?|oci):$/.test(url.protocol))
    throw new ClusterError('IMAGE_INVALID', `${title} has no usable address in the index`);
  const archive =
    url.protocol === 'oci:'
      ? (await pullChart(address, version, access)).archive
      : await download(home, url, chartBytesMax, access, login);
  const found = digestOf(archive);
  if (digest === '') warn(`${title} has no digest in the index, so its archive is not verified`);
  else if (found !== `sha256:${digest.replace(/^sha256:/, '').toLowerCase()}`)
    // Helm does not compare them, so wrong digests stay published.
    throw new ClusterError(
      'IMAGE_INVALID',
      `${title} does not match its digest in the index: if you trust the archive, use ${
        url.protocol === 'oci:' ? address : shown(url)
      } as the chart, or for a dependency pull that into charts/`,
    );
  return { archive, name: title, digest: found };
}
