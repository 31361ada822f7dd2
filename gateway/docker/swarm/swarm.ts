/** `docker swarm update`, `ca`, `join-token` and `unlock-key`. */
import type { Connection } from '#client/connection';
import { assert, hasCode } from '#lib';
import { ClusterSpec, ControlService, NodeRole, Role } from '#proto';
import type { Cluster, JoinTokens, RotateRootCertificateRequest } from '#proto';
import { badRequest, unlessRefused } from '../http/errors.ts';
import { empty, json } from '../http/reply.ts';
import type { Routes } from '../http/route.ts';
import { clusterJson, swarmSpecSchema, withSwarmSpec } from './cluster-spec.ts';
import type { SwarmSpec } from './cluster-spec.ts';

async function clusterOf(connection: Connection): Promise<Cluster> {
  const { cluster } = await connection.call(ControlService.getCluster);
  assert(cluster !== undefined, 'GetCluster returns a cluster');
  return cluster;
}

/** Others are not asked for: each refusal would be a record in the audit log. */
async function tokensForAdmin(connection: Connection): Promise<JoinTokens | undefined> {
  const caller = await unlessRefused(connection.call(ControlService.whoAmI));
  if (caller?.grants.some(({ role }) => role === Role.ADMIN) !== true) return undefined;
  return (await connection.call(ControlService.getJoinTokens)).tokens;
}

/** `ForceRotate` is always read as 0, and clients add 1 to it to ask for a new root. */
function rotationOf(
  cluster: Cluster,
  { CAConfig = {} }: SwarmSpec,
): Partial<RotateRootCertificateRequest> | undefined {
  const { SigningCACert: certificate = '', SigningCAKey: key = '', ForceRotate = 0 } = CAConfig;
  const present = new TextDecoder().decode(cluster.rootCa?.certificatePem);
  if (key === '' && (certificate === '' || certificate.trim() === present.trim()))
    return ForceRotate > 0 ? {} : undefined;
  if (key === '' || certificate === '')
    throw badRequest('CAConfig.SigningCACert and CAConfig.SigningCAKey must be given together');
  const encoder = new TextEncoder();
  return { certificatePem: encoder.encode(certificate), keyPem: encoder.encode(key) };
}

export const swarmRoutes: Routes = {
  async 'GET /swarm'({ connection }) {
    const [cluster, tokens] = await Promise.all([
      clusterOf(connection),
      tokensForAdmin(connection),
    ]);
    const JoinTokens = { Worker: tokens?.worker ?? '', Manager: tokens?.manager ?? '' };
    return json({ ...clusterJson(cluster), JoinTokens });
  },

  async 'POST /swarm/update'(request) {
    const { connection, query } = request;
    const given = await request.json(swarmSpecSchema);
    const version = query.objectVersion('swarm');
    const cluster = await clusterOf(connection);
    const spec = withSwarmSpec(cluster.spec ?? ClusterSpec.create(), given);
    const rotation = rotationOf(cluster, given);
    await connection.call(ControlService.updateCluster, { version, spec });
    if (query.flag('rotateWorkerToken'))
      await connection.call(ControlService.rotateJoinToken, { role: NodeRole.WORKER });
    if (query.flag('rotateManagerToken'))
      await connection.call(ControlService.rotateJoinToken, { role: NodeRole.MANAGER });
    if (query.flag('rotateManagerUnlockKey')) await connection.call(ControlService.rotateUnlockKey);
    if (rotation !== undefined)
      await connection.call(ControlService.rotateRootCertificate, rotation);
    return empty();
  },

  async 'GET /swarm/unlockkey'({ connection }) {
    try {
      return json({ UnlockKey: (await connection.call(ControlService.getUnlockKey)).unlockKey });
    } catch (error) {
      // Autolock is off.
      if (hasCode(error, 'FAILED_PRECONDITION')) return json({ UnlockKey: '' });
      throw error;
    }
  },
};
