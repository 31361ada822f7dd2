/** The objects of a Swarm, and the requests that read them. */
import * as v from 'valibot';
import { ClusterError } from '#lib';
import { portSchema, serviceSpecSchema, struct, textMap } from '#gateway/docker/specs/index';
import type { DockerSpec } from '#gateway/docker/specs/index';
import { leftOut, parseKnown } from './lenient.ts';

const [text, flag, any] = [v.string(), v.boolean(), v.unknown()];

const service = struct({
  Spec: serviceSpecSchema,
  Endpoint: struct({ Ports: v.array(portSchema) }),
  UpdateStatus: struct({ State: text }),
});
const pool = struct({ Subnet: text, Gateway: text, IPRange: text });
const network = struct({
  ...{ Id: text, Name: text, Scope: text, Driver: text, Options: textMap, Labels: textMap },
  ...{ Internal: flag, Attachable: flag, EnableIPv6: flag, Ingress: flag },
  IPAM: struct({ Driver: v.picklist(['', 'default']), Config: v.array(pool) }),
  // These mean nothing in another cluster.
  ...{ Created: any, Containers: any, Peers: any, Services: any, Status: any, EnableIPv4: any },
});
const file = struct({
  Spec: struct({ Name: text, Labels: textMap, Data: text, Templating: struct({ Name: text }) }),
});
const node = struct({ Spec: struct({ Labels: textMap }), Description: struct({ Hostname: text }) });

/** `unknown`: the paths of its settings that were not read. */
type Read<T> = T & { readonly unknown: readonly string[] };
export type SwarmService = Read<v.InferOutput<typeof service>>;
export type SwarmNetwork = Read<v.InferOutput<typeof network>>;
export type SwarmFile = Read<v.InferOutput<typeof file>>;
export type Swarm = Awaited<ReturnType<typeof readSwarm>>;

/** A GET request; resolves with the JSON, or with undefined for status 404. */
export type Get = (path: string) => Promise<unknown>;

/** Services from early versions of the API have their networks outside the task template. */
export const attachmentsOf = ({ TaskTemplate: task, Networks = [] }: DockerSpec = {}) =>
  task?.Networks?.length ? task.Networks : Networks;

type Schema<T> = Parameters<typeof parseKnown<T>>[0];

function objectsOf<T>(schema: Schema<T>, path: string, answer: unknown): readonly Read<T>[] {
  if (!Array.isArray(answer) || !answer.every((one) => typeof one === 'object' && one !== null))
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `the answer to GET ${path} is not a list of objects: check that the host is a Docker daemon, 17.06 or later`,
    );
  return answer.map((json: object) => {
    const known = parseKnown(schema, json);
    return { ...known, unknown: leftOut('Spec' in json ? { Spec: json.Spec } : json, known) };
  });
}

/** The paths have no version, so the daemon answers with all fields that it knows. */
export async function readSwarm(get: Get) {
  const list = async <T>(schema: Schema<T>, path: string): Promise<readonly Read<T>[]> =>
    objectsOf(schema, path, await get(path));
  // First, because what a service uses cannot be removed.
  const services = await list(service, '/services');
  const networks = [...(await list(network, '/networks'))];
  const targets = services.flatMap(({ Spec }) => attachmentsOf(Spec)).map(({ Target }) => Target);
  // Services refer to host and bridge by IDs that the list does not have.
  for (const id of new Set(targets)) {
    if (!/^\w+$/.test(id ?? '') || networks.some(({ Id }) => Id === id)) continue;
    const found = await get(`/networks/${id}`);
    if (found !== undefined) networks.push(...objectsOf(network, `/networks/${id}`, [found]));
  }
  return {
    services,
    networks,
    secrets: await list(file, '/secrets'),
    configs: await list(file, '/configs'),
    nodes: await list(node, '/nodes'),
  };
}
