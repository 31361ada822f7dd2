/** The objects of a Swarm, and the requests that read them. */
import { ClusterError } from '#lib';
import { Fields } from './fields.ts';

export interface Swarm {
  readonly services: readonly Fields[];
  readonly networks: readonly Fields[];
  readonly secrets: readonly Fields[];
  readonly configs: readonly Fields[];
  readonly nodes: readonly Fields[];
}

/** A GET request; resolves with the JSON, or with undefined for status 404. */
export type Get = (path: string) => Promise<unknown>;

/** Services from early versions of the API have their networks outside the task template. */
export function attachmentsOf(spec: Fields): readonly Fields[] {
  const own = spec.struct('TaskTemplate').list('Networks');
  if (own.length === 0) return spec.list('Networks');
  spec.skip(['Networks']);
  return own;
}

function objectsOf(path: string, answer: unknown): readonly Fields[] {
  if (Array.isArray(answer) && answer.every((one) => typeof one === 'object' && one !== null))
    return answer.map((one: Record<string, unknown>) => new Fields(one));
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `the answer to GET ${path} is not a list of objects: check that the host is a Docker daemon, 17.06 or later`,
  );
}

/** The paths have no version, so the daemon answers with all fields that it knows. */
export async function readSwarm(get: Get): Promise<Swarm> {
  const list = async (path: string): Promise<readonly Fields[]> => objectsOf(path, await get(path));
  // First, because what a service uses cannot be removed.
  const services = await list('/services');
  const networks = [...(await list('/networks'))];
  const targets = services
    .flatMap((service) => attachmentsOf(service.struct('Spec')))
    .map((attachment) => attachment.text('Target'));
  // Services refer to host and bridge by IDs that the list does not have.
  for (const id of new Set(targets)) {
    if (!/^\w+$/.test(id) || networks.some((network) => network.text('Id') === id)) continue;
    const found = await get(`/networks/${id}`);
    if (found !== undefined) networks.push(...objectsOf(`/networks/${id}`, [found]));
  }
  return {
    services,
    networks,
    secrets: await list('/secrets'),
    configs: await list('/configs'),
    nodes: await list('/nodes'),
  };
}
