/** The routes of networks. */
import * as v from 'valibot';
import { listNetworks, listServices } from '#client/lists';
import { hasCode } from '#lib';
import { ControlService, NetworkDriver, NetworkSpec, SubnetConfig } from '#proto';
import type { GetNetworkResponse, Network, Service } from '#proto';
import { HttpError } from '../../errors.ts';
import { endpointsOf } from '../containers/container-json.ts';
import { isRunning, listContainers } from '../containers/find.ts';
import { badRequest, conflict, notFound, replacing, unlessRefused } from '../http/errors.ts';
import { empty, json } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { struct } from '../http/schema.ts';
import { refuse, unsupportedField } from '../specs/refuse.ts';
import { networkOfId } from '../specs/names.ts';
import { textMap } from '../specs/schema.ts';
import { afterRemovals } from './after-removals.ts';
import { mtuOption, networkJson, nodeNetworksJson } from './network-json.ts';
import type { NetworkJson } from './network-json.ts';
import { isPruned, untilMsOf } from './prune-filters.ts';

const [text, flag] = [v.string(), v.boolean()];

const schema = struct({
  Name: text,
  CheckDuplicate: flag,
  Driver: text,
  Scope: text,
  EnableIPv4: flag,
  EnableIPv6: flag,
  IPAM: struct({
    Driver: text,
    Options: textMap,
    Config: v.array(
      struct({ Subnet: text, IPRange: text, Gateway: text, AuxiliaryAddresses: textMap }),
    ),
  }),
  Internal: flag,
  Attachable: flag,
  Ingress: flag,
  ConfigOnly: flag,
  ConfigFrom: struct({ Network: text }),
  Options: textMap,
  Labels: textMap,
});

function networkFromDocker(given: v.InferOutput<typeof schema>): NetworkSpec {
  const { Driver = '', Scope = '', IPAM = {}, Options = {} } = given;
  const { encrypted, [mtuOption]: mtu = '0', ...others } = Options;
  const inOne = 'create the network with its settings in one step';
  refuse('this Driver', !['', 'bridge', 'overlay'].includes(Driver), 'use overlay or bridge');
  refuse('this Scope', !['', 'swarm'].includes(Scope), 'networks belong to the cluster; use swarm');
  refuse('EnableIPv4 false', given.EnableIPv4 === false, 'use EnableIPv6 for both families');
  refuse('Ingress', given.Ingress, 'use the ingress network that the cluster has created');
  refuse('ConfigOnly', given.ConfigOnly, inOne);
  refuse('ConfigFrom', given.ConfigFrom, inOne);
  refuse('this IPAM.Driver', !['', 'default'].includes(IPAM.Driver ?? ''), 'use default');
  refuse('IPAM.Options', Object.keys(IPAM.Options ?? {}), 'use IPAM.Config');
  for (const name of Object.keys(others))
    throw unsupportedField(`the network option ${name}`, `use only encrypted and ${mtuOption}`);
  if (!/^\d{1,5}$/.test(mtu)) throw badRequest(`invalid value for ${mtuOption}: expected a number`);
  const subnets = (IPAM.Config ?? []).map((one) => {
    refuse('IPAM.Config.AuxiliaryAddresses', one.AuxiliaryAddresses, 'keep them out of IPRange');
    const { Subnet = '', IPRange = '', Gateway = '' } = one;
    return SubnetConfig.create({ subnet: Subnet, ipRange: IPRange, gateway: Gateway });
  });
  return NetworkSpec.create({
    name: given.Name ?? '',
    labels: given.Labels ?? {},
    driver: Driver === 'overlay' ? NetworkDriver.OVERLAY : NetworkDriver.BRIDGE,
    subnets,
    isIpv6: given.EnableIPv6 ?? false,
    isInternal: given.Internal ?? false,
    isAttachable: given.Attachable ?? false,
    // In Docker the option counts whatever its value is.
    isEncrypted: encrypted !== undefined,
    mtu: Number(mtu),
  });
}

const nodeNetworkOf = (ref: string): NetworkJson | undefined =>
  nodeNetworksJson.find(({ Name, Id }) => Name === networkOfId(ref) || Id.slice(0, 12) === ref);

const findNetwork = ({ connection, ref }: DockerRequest): Promise<GetNetworkResponse> =>
  replacing(connection.call(ControlService.getNetwork, { ref }), 'NOT_FOUND', () =>
    notFound(`network ${ref} not found`),
  );

/** The running containers of all nodes. */
async function containersJson(
  request: DockerRequest,
  id: string,
  network?: Network,
): Promise<object> {
  const networks = new Map(network && [[id, network]]);
  const all = (await unlessRefused(listContainers(request))) ?? [];
  const entries = all.filter(isRunning).flatMap((one) => {
    const own = Object.values(endpointsOf(one, networks)).find(({ NetworkID }) => NetworkID === id);
    if (own === undefined) return [];
    const withPrefix = (address: string, length: number): string =>
      address && `${address}/${length || 32}`;
    const shown = {
      Name: one.name,
      EndpointID: own.EndpointID,
      MacAddress: own.MacAddress,
      IPv4Address: withPrefix(own.IPAddress, own.IPPrefixLen),
      IPv6Address: withPrefix(own.GlobalIPv6Address, own.GlobalIPv6PrefixLen),
    };
    return [[one.id, shown] as const];
  });
  return Object.fromEntries(entries);
}

const networksOf = ({ spec }: Service): readonly string[] =>
  (spec?.task?.networks ?? []).map(({ network }) => network);

export const networkRoutes: Routes = {
  async 'GET /networks'({ connection, query }) {
    const filters = query.filters(['dangling', 'driver', 'id', 'label', 'name', 'scope', 'type']);
    for (const type of filters.values('type'))
      if (type !== 'builtin' && type !== 'custom')
        throw badRequest(`invalid filter: 'type'='${type}'`);
    const isDangling = filters.flag('dangling');
    const services = isDangling === undefined ? [] : (await listServices(connection)).services;
    const used = new Set(services.flatMap(networksOf));
    const all = [...nodeNetworksJson, ...(await listNetworks(connection)).map(networkJson)];
    const isUnused = (one: NetworkJson): boolean =>
      one.Scope === 'swarm' && !one.Ingress && !used.has(one.Id);
    return json(
      all.filter(
        (one) =>
          filters.equals('driver', one.Driver) &&
          filters.pattern('id', one.Id) &&
          filters.pattern('name', one.Name) &&
          filters.labels('label', one.Labels) &&
          filters.equals('scope', one.Scope) &&
          filters.equals('type', one.Scope === 'local' ? 'builtin' : 'custom') &&
          (isDangling === undefined || isDangling === isUnused(one)),
      ),
    );
  },

  async 'GET /networks/{ref}'(request) {
    const scope = request.query.text('scope');
    const own = nodeNetworkOf(request.ref);
    // Services can use them, so clients look for them in both scopes.
    if (own !== undefined && scope === 'swarm') return json({ ...own, Scope: scope });
    if (own !== undefined)
      return json({ ...own, Containers: await containersJson(request, own.Id) });
    const { network } = await findNetwork(request);
    if (network === undefined || !['', 'swarm'].includes(scope))
      throw notFound(`network ${request.ref} not found`);
    const Containers = await containersJson(request, network.id, network);
    return json({ ...networkJson(network), Containers });
  },

  async 'POST /networks/create'(request) {
    const spec = networkFromDocker(await request.json(schema));
    const { network, warnings } = await replacing(
      request.connection.call(ControlService.createNetwork, { spec }),
      'ALREADY_EXISTS',
      () => conflict(`network with name ${spec.name} already exists`),
    );
    return json({ Id: network?.id, Warning: warnings.join('; ') }, 201);
  },

  async 'DELETE /networks/{ref}'(request) {
    const own = nodeNetworkOf(request.ref);
    if (own !== undefined)
      throw new HttpError(
        403,
        'PERMISSION_DENIED',
        `${own.Name} is a pre-defined network and cannot be removed`,
      );
    const { id = '' } = (await findNetwork(request)).network ?? {};
    await afterRemovals(
      request,
      (service) => networksOf(service).includes(id),
      () => request.connection.call(ControlService.removeNetwork, { ref: id }),
    );
    return empty(204);
  },

  async 'POST /networks/prune'({ connection, query, clock }) {
    const filters = query.filters(['label', 'label!', 'until']);
    const untilMs = untilMsOf(filters, clock.now());
    const NetworksDeleted: string[] = [];
    for (const { id, spec, meta, isIngress } of await listNetworks(connection)) {
      if (isIngress || (meta?.createdAtMs ?? 0) > untilMs || !isPruned(filters, spec?.labels ?? {}))
        continue;
      try {
        await connection.call(ControlService.removeNetwork, { ref: id });
        NetworksDeleted.push(spec?.name ?? id);
      } catch (error) {
        if (!hasCode(error, 'FAILED_PRECONDITION') && !hasCode(error, 'NOT_FOUND')) throw error;
      }
    }
    return json({ NetworksDeleted });
  },
};
