/** The node of a new container. For Docker's clients there is one host: the one that they are connected to. */
import { listNetworks, listNodes, listServices } from '#client/lists';
import { Availability, ControlService, LocalService, MountKind } from '#proto';
import { NetworkDriver, NodeState } from '#proto';
import type { Node, ServiceSpec } from '#proto';
import { isNodeNetwork } from '#spec/validation';
import { conflict, unlessRefused, unsupported } from '../http/errors.ts';
import type { DockerRequest } from '../http/route.ts';
import { isRunJob } from './container.ts';
import { ifFound } from './find.ts';

const projectLabel = 'com.docker.compose.project';
const onNode = 'node.id==';

function needsThisNode({ task, endpoint }: ServiceSpec): boolean {
  const { containers: [main] = [], networks = [] } = task ?? {};
  const { mounts = [], devices = [] } = main ?? {};
  return (
    (endpoint?.ports.length ?? 0) > 0 ||
    devices.length > 0 ||
    networks.some(({ network }) => network === 'host') ||
    mounts.some(({ kind }) => kind === MountKind.BIND)
  );
}

async function localVolumesOf({ connection }: DockerRequest, { task }: ServiceSpec) {
  const names: string[] = [];
  for (const { kind, source: ref } of task?.containers[0]?.mounts ?? []) {
    if (kind !== MountKind.VOLUME || ref === '') continue;
    const found = await ifFound(connection.call(ControlService.getVolume, { ref }));
    if (found?.volume?.spec?.name !== ref) names.push(ref);
  }
  return names;
}

const hostOf = ({ description, id }: Node): string => description?.hostname || id;

const takesTasks = ({ spec, status }: Node): boolean =>
  (spec?.availability ?? Availability.ACTIVE) === Availability.ACTIVE &&
  status?.state !== NodeState.DOWN;

/** `docker volume ls` lists the volumes of all nodes, so a name must not lead to a new, empty one on this node. */
function nodeWith(
  volumes: readonly string[],
  nodes: readonly Node[],
  wantedId: string,
  /** Why it cannot run on another node; empty if it can. */
  bond: string,
): string {
  const has = (node: Node, name: string): boolean =>
    node.description?.volumes.includes(name) === true;
  const existing = volumes.filter((name) => nodes.some((node) => has(node, name)));
  const fitting = nodes.filter((node) => existing.every((name) => has(node, name)));
  if (existing.length === 0 || fitting.some(({ id }) => id === wantedId)) return wantedId;
  const [only, other] = fitting;
  if (only !== undefined && other === undefined && bond === '') return only.id;
  const places = existing.map(
    (name) =>
      `volume ${name} is on ${nodes
        .filter((node) => has(node, name))
        .slice(0, 5)
        .map(hostOf)
        .join(', ')}`,
  );
  throw conflict(
    `${places.join('; ')}, and ${bond || 'no single node follows from that'}: use 'tsctl run --constraint node.hostname==NODE', or 'tsctl volume convert'`,
  );
}

interface Bridge {
  readonly name: string;
  /** Of the containers that it has already; undefined if it has none. */
  readonly nodeId: string | undefined;
}

/** The container's networks of the driver `bridge`, on which only the containers of one node reach each other. */
async function bridgesOf({ connection }: DockerRequest, spec: ServiceSpec): Promise<Bridge[]> {
  const refs = (spec.task?.networks ?? []).map(({ network }) => network);
  if (refs.every(isNodeNetwork)) return [];
  const bridges = (await listNetworks(connection)).filter(
    ({ id, spec: own }) =>
      own?.driver === NetworkDriver.BRIDGE &&
      refs.some((ref) => ref === own.name || (ref.length >= 12 && id.startsWith(ref))),
  );
  if (bridges.length === 0) return [];
  const { services } = await listServices(connection);
  const jobs = services.filter((one) => isRunJob(one) && !one.isRemoving);
  return bridges.map(({ id, spec: own }) => ({
    name: own?.name ?? id,
    nodeId: jobs
      .filter((job) => job.spec?.task?.networks.some(({ network }) => network === id))
      .flatMap((job) => job.spec?.task?.placement?.constraints ?? [])
      .find((constraint) => constraint.startsWith(onNode))
      ?.slice(onNode.length),
  }));
}

/** The containers of a Compose project share volumes, also anonymous ones with those that replace them. */
function hasCompanions({ task }: ServiceSpec): boolean {
  const { labels = {}, mounts = [] } = task?.containers[0] ?? {};
  const isAnonymous = mounts.some(({ kind, source }) => kind === MountKind.VOLUME && source === '');
  return projectLabel in labels || isAnonymous;
}

/** None if any node will do. */
export async function constraintsFor(
  request: DockerRequest,
  spec: ServiceSpec,
): Promise<readonly string[]> {
  const { connection } = request;
  const [isBound, volumes] = [needsThisNode(spec), await localVolumesOf(request, spec)];
  const bridges = await bridgesOf(request, spec);
  if (!isBound && volumes.length + bridges.length === 0 && !hasCompanions(spec)) return [];
  const { nodeId: ownId } = (await unlessRefused(connection.call(LocalService.info))) ?? {};
  if (ownId === undefined && isBound)
    throw unsupported(
      "a host's ports and bind mounts through this socket",
      "use 'docker service create'",
    );
  const nodes = (await unlessRefused(listNodes(connection))) ?? [];
  const nodeOf = (id: string | undefined) => nodes.find((node) => node.id === id);
  // The containers of a node that was removed are gone.
  const used = bridges.filter(({ nodeId }) => nodes.length === 0 || nodeOf(nodeId) !== undefined);
  // Containers that are created at the same time must come to the same result.
  const open = nodes.filter(takesTasks).map(({ id }) => id);
  const usual = open.length === 0 || open.includes(ownId ?? '') ? ownId : open.toSorted()[0];
  const wantedId = isBound ? ownId : (used[0]?.nodeId ?? usual);
  if (wantedId === undefined) {
    if (volumes.length + bridges.length === 0) return [];
    throw unsupported(
      'local volumes and bridge networks through this socket',
      "use 'docker volume create', and a network with '--driver overlay'",
    );
  }
  const apart = used.find(({ nodeId = wantedId }) => nodeId !== wantedId);
  if (apart !== undefined)
    throw conflict(
      `the containers of bridge network ${apart.name} are on node ${nodeOf(apart.nodeId)?.description?.hostname ?? apart.nodeId}, but this one needs the ports, mounts or networks of another node: connect to that node, or use a network with '--driver overlay'`,
    );
  const bond = isBound
    ? "the container's ports, bind mounts or devices are on this node"
    : used.map(({ name }) => `the containers of network ${name} are on another node`).join(', ');
  const nodeId = nodeWith(volumes, nodes, wantedId, bond);
  const node = nodeOf(nodeId);
  if (node?.spec !== undefined && node.spec.availability !== Availability.ACTIVE)
    throw conflict(
      `the container needs the ports, mounts, devices or networks of node ${hostOf(node)}, which takes no tasks: run 'docker node update --availability active ${hostOf(node)}' first`,
    );
  return [onNode + nodeId];
}
