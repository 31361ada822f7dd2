/** `docker swarm init`, `join`, `leave` and `unlock`, which act on the daemon's host. */
import * as v from 'valibot';
import { hasCode } from '#lib';
import type { Ms } from '#lib';
import { ClusterSpec, ControlService, LocalService, NetworkDefaults, quorumKeptText } from '#proto';
import { HttpError } from '../../errors.ts';
import { badRequest, replacing } from '../http/errors.ts';
import { empty, json } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { integer, isZero, struct } from '../http/schema.ts';
import { swarmSpecSchema, withSwarmSpec } from './cluster-spec.ts';
import { availabilityOf } from './nodes.ts';

/** Scripts and firewalls that were made for Swarm expect its port. */
const swarmPort = 2377;
const limits: { readonly deadlineMs: Ms } = { deadlineMs: 600_000 };

/** Adds the port to an address that has none. */
function withPort(address: string): string {
  if (/^(?:\[.*\]|[^:]*):\d+$/.test(address)) return address.replace(/^:/, '0.0.0.0:');
  return `${/^[^[].*:|^:/.test(address) ? `[${address}]` : address}:${swarmPort}`;
}

const hostFields = {
  ListenAddr: v.string(),
  AdvertiseAddr: v.string(),
  DataPathAddr: v.string(),
  Availability: v.string(),
};

const initSchema = struct({
  ...hostFields,
  DataPathPort: integer(0, 65_535),
  ForceNewCluster: v.boolean(),
  Spec: swarmSpecSchema,
  AutoLockManagers: v.boolean(),
  DefaultAddrPool: v.array(v.string()),
  SubnetSize: integer(0, 128),
});

const joinSchema = struct({
  ...hostFields,
  RemoteAddrs: v.pipe(v.array(v.string()), v.maxLength(16)),
  JoinToken: v.string(),
});

type Init = v.InferOutput<typeof initSchema>;

const hostOf = (given: Pick<Init, keyof typeof hostFields>) => ({
  listenAddress: withPort(given.ListenAddr || '0.0.0.0'),
  advertiseAddress: given.AdvertiseAddr ?? '',
  dataPathAddress: given.DataPathAddr ?? '',
  availability: availabilityOf(given.Availability || 'active'),
});

async function init({ connection }: DockerRequest, given: Init): Promise<string> {
  const { Spec = {}, AutoLockManagers: autolockManagers = false } = given;
  if (!isZero(Spec.CAConfig?.SigningCAKey) || !isZero(Spec.CAConfig?.SigningCACert))
    throw badRequest(
      "Tessera does not support the field CAConfig.SigningCACert for a new swarm: run 'docker swarm ca --rotate --ca-cert FILE --ca-key FILE' afterwards",
    );
  const networks = NetworkDefaults.create({
    addressPools: given.DefaultAddrPool ?? [],
    subnetLength: given.SubnetSize ?? 0,
    dataPathPort: given.DataPathPort ?? 0,
  });
  const converted = withSwarmSpec(ClusterSpec.create({ networks }), Spec);
  const spec = { ...converted, autolockManagers: autolockManagers || converted.autolockManagers };
  const { nodeId } = await connection.call(LocalService.init, { ...hostOf(given), spec }, limits);
  // For Init, 0 means the default.
  if (Spec.Orchestration?.TaskHistoryRetentionLimit === 0) {
    const { cluster } = await connection.call(ControlService.getCluster);
    await connection.call(ControlService.updateCluster, {
      version: cluster?.meta?.version ?? 0,
      spec: ClusterSpec.create({ ...cluster?.spec, taskHistoryLimit: 0 }),
    });
  }
  return nodeId;
}

/** The cluster keeps its settings, and the node its port unless a new address is given. */
async function forceNewCluster({ connection }: DockerRequest, given: Init): Promise<string> {
  const { Spec, AutoLockManagers, DefaultAddrPool, DataPathPort, DataPathAddr } = given;
  const availability = (given.Availability ?? '').replace('active', '');
  if (
    !isZero({ Spec, AutoLockManagers, DefaultAddrPool, DataPathPort, DataPathAddr, availability })
  )
    throw badRequest(
      "--force-new-cluster keeps the settings of the swarm: change them afterwards with 'docker swarm update'",
    );
  // docker has no flag for separating a manager from others that work. A sole manager has no others.
  const status = await connection.call(ControlService.getClusterStatus).catch(() => undefined);
  const force = status?.managers.length === 1 && status.voters === 1;
  const forcing = "run 'tsctl init --force-new-cluster --force'";
  const answer = await replacing(
    connection.call(LocalService.init, { forceNewCluster: true, force }, limits),
    'FAILED_PRECONDITION',
    ({ message, details }) =>
      badRequest('votersReached' in details ? quorumKeptText(details, forcing) : message),
  );
  const { advertiseAddress, listenAddress } = hostOf(given);
  const present = [answer.advertiseAddress, answer.advertiseAddress.replace(/:\d+$/, ''), ''];
  // The CLI always sends the default.
  const listen = listenAddress === withPort('0.0.0.0') ? '' : listenAddress;
  if (!present.includes(advertiseAddress) || listen !== '')
    await connection.call(
      LocalService.updateAddress,
      { advertiseAddress, listenAddress: listen },
      limits,
    );
  return answer.nodeId;
}

const unavailable = (message: string): Error => new HttpError(503, 'FAILED_PRECONDITION', message);

export const membershipRoutes: Routes = {
  async 'POST /swarm/init'(request) {
    const given = await request.json(initSchema);
    return json(await (given.ForceNewCluster === true ? forceNewCluster : init)(request, given));
  },

  async 'POST /swarm/join'(request) {
    const { RemoteAddrs = [], JoinToken: token = '', ...given } = await request.json(joinSchema);
    if (RemoteAddrs.length === 0) throw badRequest('at least 1 RemoteAddr is required to join');
    for (const [at, address] of RemoteAddrs.entries()) {
      const join = { ...hostOf(given), token, remoteAddress: withPort(address) };
      try {
        await request.connection.call(LocalService.join, join, limits);
        break;
      } catch (error) {
        if (hasCode(error, 'INVALID_TOKEN')) throw badRequest(error.message);
        if (!hasCode(error, 'DEADLINE_EXCEEDED') || at === RemoteAddrs.length - 1) throw error;
        // Cancels the attempt, which would go on in the background.
        await request.connection.call(LocalService.leave, {}, limits);
      }
    }
    return empty();
  },

  async 'POST /swarm/leave'({ connection, query, log }) {
    try {
      const force = query.flag('force');
      const { warnings } = await connection.call(LocalService.leave, { force }, limits);
      for (const warning of warnings) log.warn('left the cluster', { warning });
      return empty();
    } catch (error) {
      if (hasCode(error, 'NOT_IN_CLUSTER')) throw unavailable('This node is not part of a swarm');
      if (hasCode(error, 'QUORUM_AT_RISK') || hasCode(error, 'FAILED_PRECONDITION'))
        throw unavailable(error.message);
      throw error;
    }
  },

  async 'POST /swarm/unlock'(request) {
    const { UnlockKey: key = '' } = await request.json(struct({ UnlockKey: v.string() }));
    await replacing(
      request.connection.call(LocalService.unlock, { key }, limits),
      'INVALID_KEY',
      () => new HttpError(401, 'INVALID_KEY', 'swarm could not be unlocked: invalid key provided'),
    );
    return empty();
  },
};
