/** `docker node`. */
import * as v from 'valibot';
import { listNodes } from '#client/lists';
import { Availability, AvailabilityNames, ControlService, NodeRole, NodeRoleNames } from '#proto';
import { NodeSpec, NodeStateNames, ReachabilityNames } from '#proto';
import type { Node } from '#proto';
import { badRequest, notFound, replacing, unlessRefused } from '../http/errors.ts';
import { empty, json } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { stringMap, struct } from '../http/schema.ts';
import { metaJson } from '../http/times.ts';
import { tlsInfoJson } from './tls-info.ts';

const word = (names: Readonly<Record<number, string>>, value = 0): string =>
  (names[value] ?? '').toLowerCase();

/** One of `choices`, in any case. */
function choice<Value>(field: string, text: string, choices: Record<string, Value>): Value {
  const key = text.toLowerCase();
  if (Object.hasOwn(choices, key)) return choices[key] as Value;
  throw badRequest(`invalid ${field}: "${text}": use ${Object.keys(choices).join(', ')}`);
}

export const availabilityOf = (text: string): Availability =>
  choice('Availability', text, {
    active: Availability.ACTIVE,
    pause: Availability.PAUSE,
    drain: Availability.DRAIN,
  });

const roles = { worker: NodeRole.WORKER, manager: NodeRole.MANAGER };

/** Docker names the architecture of a node as `uname -m` does. */
const machines: Readonly<Record<string, string>> = { amd64: 'x86_64', arm64: 'aarch64' };

interface Root {
  readonly digest: string | undefined;
  readonly tlsInfo: object;
}

/** `docker swarm ca --rotate` waits until every node has the `TLSInfo` of the cluster. */
function nodeJson(node: Node, root: Root | undefined) {
  const { spec, description, status, managerStatus } = node;
  const { architecture = '', os = '' } = description?.platform ?? {};
  const { cpuNano = 0, memoryBytes = 0, generic = {} } = description?.resources ?? {};
  const resources = Object.entries(generic).map(([Kind, Value]) => ({
    DiscreteResourceSpec: { Kind, Value },
  }));
  const hasRoot = root !== undefined && description?.certificateRoot === root.digest;
  return {
    ID: node.id,
    ...metaJson(node.meta),
    Spec: {
      Labels: spec?.labels ?? {},
      Role: word(NodeRoleNames, spec?.role),
      Availability: word(AvailabilityNames, spec?.availability),
    },
    Description: {
      Hostname: description?.hostname ?? '',
      Platform: { Architecture: machines[architecture] ?? architecture, OS: os },
      Resources: {
        NanoCPUs: cpuNano,
        MemoryBytes: memoryBytes,
        GenericResources: resources.length > 0 ? resources : undefined,
      },
      Engine: {
        EngineVersion: description?.tesseraVersion ?? '',
        Labels: description?.engineLabels ?? {},
        Plugins: [],
      },
      TLSInfo: hasRoot ? root.tlsInfo : {},
    },
    Status: {
      State: word(NodeStateNames, status?.state),
      Message: status?.message || undefined,
      Addr: status?.address ?? '',
    },
    ManagerStatus: managerStatus && {
      Leader: managerStatus.isLeader || undefined,
      Reachability: word(ReachabilityNames, managerStatus.reachability),
      Addr: managerStatus.address,
    },
  };
}

async function rootOf({ connection }: DockerRequest): Promise<Root | undefined> {
  const cluster = (await unlessRefused(connection.call(ControlService.getCluster)))?.cluster;
  return cluster && { digest: cluster.rootCa?.digest, tlsInfo: tlsInfoJson(cluster) };
}

async function nodeOf({ connection, ref }: DockerRequest): Promise<Node> {
  const missing = (): Error => notFound(`node ${ref} not found`);
  const found = connection.call(ControlService.getNode, { ref });
  const { node } = await replacing(found, 'NOT_FOUND', missing);
  if (node === undefined) throw missing();
  return node;
}

const specSchema = struct({ Labels: stringMap, Role: v.string(), Availability: v.string() });

export const nodeRoutes: Routes = {
  async 'GET /nodes'(request) {
    const filters = request.query.filters([
      'id',
      'label',
      'membership',
      'name',
      'node.label',
      'role',
    ]);
    const wanted = filters.values('role').map((text) => choice('role filter', text, roles));
    // A node is accepted when it joins.
    const memberships = filters
      .values('membership')
      .map((text) => choice('membership filter', text, { accepted: true, pending: false }));
    const [nodes, root] = await Promise.all([listNodes(request.connection), rootOf(request)]);
    const matching = nodes.filter(
      ({ id, role, spec, description }) =>
        filters.prefix('id', id) &&
        filters.prefix('name', description?.hostname ?? '') &&
        filters.labels('label', description?.engineLabels ?? {}) &&
        filters.labels('node.label', spec?.labels ?? {}) &&
        (wanted.length === 0 || wanted.includes(role)) &&
        (memberships.length === 0 || memberships.includes(true)),
    );
    return json(matching.map((node) => nodeJson(node, root)));
  },

  'GET /nodes/{ref}': async (request) =>
    json(nodeJson(...(await Promise.all([nodeOf(request), rootOf(request)])))),

  async 'POST /nodes/{ref}/update'(request) {
    const given = await request.json(specSchema);
    const version = request.query.objectVersion('node');
    const node = await nodeOf(request);
    const spec = NodeSpec.create({
      ...node.spec,
      labels: given.Labels ?? {},
      role: choice('Role', given.Role ?? '', roles),
      availability: availabilityOf(given.Availability ?? ''),
    });
    await request.connection.call(ControlService.updateNode, { ref: node.id, version, spec });
    return empty();
  },

  async 'DELETE /nodes/{ref}'(request) {
    const { id: ref } = await nodeOf(request);
    const force = request.query.flag('force');
    const { warnings } = await request.connection.call(ControlService.removeNode, { ref, force });
    // Docker's answer has no place for them.
    for (const warning of warnings) request.log.warn('node removed', { nodeId: ref, warning });
    return empty();
  },
};
