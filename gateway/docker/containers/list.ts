/** `docker ps`, `inspect` and `port`. */
import { badRequest, notFound, unlessRefused, unsupported } from '../http/errors.ts';
import { json } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { networksById } from '../objects/network-json.ts';
import type { NetworksById } from '../objects/network-json.ts';
import { familiarImage } from '../specs/names.ts';
import { labelsOf } from './config-json.ts';
import { endpointsOf, healthOf, imageIdOf, inspectJson } from './container-json.ts';
import { listedPorts, summaryJson } from './container-json.ts';
import { exitCodeOf, mountsOf, stateOf } from './container.ts';
import type { Container } from './container.ts';
import { findContainer, listContainers } from './find.ts';
import { settingsOnNode } from './image-settings.ts';
import { writtenOf } from './written.ts';
import type { Written } from './written.ts';

const filterNames = [
  ...(['ancestor', 'before', 'since', 'exited', 'expose', 'publish', 'health'] as const),
  ...(['id', 'is-task', 'label', 'name', 'network', 'status', 'volume'] as const),
];
const allowedValues = [
  ['status', /^(?:created|running|paused|restarting|removing|exited|dead)$/],
  ['health', /^(?:starting|healthy|unhealthy|none)$/],
  ['exited', /^-?\d+$/],
  ['expose', /^\d+(?:-\d+)?(?:\/\w+)?$/],
  ['publish', /^\d+(?:-\d+)?(?:\/\w+)?$/],
] as const;

function hasPort(container: Container, field: 'PrivatePort' | 'PublicPort', text: string) {
  const [range = '', protocol = 'tcp'] = text.split('/');
  const [first = 0, last = first] = range.split('-').map(Number);
  return listedPorts(container).some(
    ({ Type, [field]: port = -1 }) => Type === protocol && port >= first && port <= last,
  );
}

function selected(
  { query }: DockerRequest,
  all: readonly Container[],
  networks: NetworksById,
): readonly Container[] {
  const filters = query.filters(filterNames);
  for (const [name, pattern] of allowedValues)
    for (const value of filters.values(name))
      if (!pattern.test(value)) throw badRequest(`invalid filter '${name}=${value}'`);
  const placesOf = (name: 'before' | 'since'): readonly number[] =>
    [...filters.values(name), ...query.list(name).filter(Boolean)].map((ref) => {
      const at = all.findIndex((one) => one.name === ref || one.id.startsWith(ref));
      if (at < 0) throw notFound(`No such container: ${ref}`);
      return at;
    });
  const [before, since] = [placesOf('before'), placesOf('since')];
  const limit = Math.max(0, query.integer('limit') ?? 0);
  const isAll = query.flag('all') || limit > 0 || filters.has('status');
  const isTask = filters.flag('is-task');
  const matches = (one: Container, at: number): boolean =>
    (isAll || stateOf(one) === 'running' || stateOf(one) === 'restarting') &&
    before.every((place) => at > place) &&
    since.every((place) => at < place) &&
    isTask !== (one.job !== undefined) &&
    filters.prefix('id', one.id) &&
    filters.pattern('name', one.name, `/${one.name}`) &&
    (!filters.has('label') || filters.labels('label', labelsOf(one))) &&
    filters.equals('status', stateOf(one)) &&
    filters.equals('health', healthOf(one)) &&
    filters.any(
      'exited',
      (code) => stateOf(one) === 'exited' && Number(code) === exitCodeOf(one),
    ) &&
    filters.any('expose', (text) => hasPort(one, 'PrivatePort', text)) &&
    filters.any('publish', (text) => hasPort(one, 'PublicPort', text)) &&
    filters.equals('volume', ...mountsOf(one).flatMap(({ source, target }) => [source, target])) &&
    filters.any('network', (ref) =>
      Object.entries(endpointsOf(one, networks)).some(
        ([name, { NetworkID }]) => name === ref || NetworkID.startsWith(ref),
      ),
    ) &&
    filters.any(
      'ancestor',
      (image) =>
        [one.main.image, one.main.image.replace(/@.*/, '')].some(
          (own) => familiarImage(own) === familiarImage(image),
        ) || imageIdOf(one).startsWith(`sha256:${image.replace('sha256:', '')}`),
    );
  return all.filter(matches).slice(0, limit || undefined);
}

function refuseSize({ query }: DockerRequest): void {
  if (query.flag('size')) throw unsupported('the sizes of containers', 'leave out --size');
}

const networksOf = async ({ connection }: DockerRequest): Promise<NetworksById> =>
  (await unlessRefused(networksById(connection))) ?? new Map();

/** The settings of the image are in the notes, unless it is a task of a service or no node had the image at first. */
async function withImage(request: DockerRequest, container: Container): Promise<Written> {
  const written = writtenOf(container);
  const [digest, nodeId = ''] = [imageIdOf(container), container.task?.nodeId];
  if (written.image.Id === digest || digest === '' || nodeId === '') return written;
  return { ...written, image: await settingsOnNode(request, digest, nodeId) };
}

export const listRoutes: Routes = {
  async 'GET /containers/json'(request) {
    refuseSize(request);
    const [all, networks] = await Promise.all([listContainers(request), networksOf(request)]);
    const nowMs = request.clock.now();
    return json(selected(request, all, networks).map((one) => summaryJson(one, networks, nowMs)));
  },

  async 'GET /containers/{ref}/json'(request) {
    refuseSize(request);
    const container = await findContainer(request);
    const hasNetworks = container.spec.networks.length + (container.task?.networks.length ?? 0) > 0;
    const networks = hasNetworks ? await networksOf(request) : new Map();
    return json(inspectJson(container, networks, await withImage(request, container)));
  },
};
