import { newId } from '#lib';
import type { Clock, Ms, Random } from '#lib';
import { checkedClusterSpec } from '#manager';
import { lockFor, newJoinTokens, newUnlockKey, validateNodeSpec } from '#manager';
import type { CertificateSigner, InitialObjects, RootKeyPair } from '#manager';
import { Cluster, ClusterSpec, ManagerStatus, Node, NodeDescription } from '#proto';
import { NodeRole, NodeSpec, NodeState, NodeStatus, RootCa } from '#proto';
import type { InitRequest } from '#proto';
import type { NodeRecord } from '../node-files/node-record.ts';
import type { TlsMaterial } from '../tls/peer-identity.ts';

/** Creates keys and certificates; implemented by `#manager/trust/ca/certificates-io`. */
export interface CertificateFactory {
  readonly signer: CertificateSigner;
  makeRoot(clusterId: string, nowMs: number): Promise<RootKeyPair>;
  makeKeyAndRequest(): Promise<{ readonly keyPem: Uint8Array; readonly csrDer: Uint8Array }>;
  digestOf(certificatePem: Uint8Array): string;
}

export interface CreateClusterOptions {
  readonly request: InitRequest;
  readonly hostname: string;
  readonly advertiseAddress: string;
  readonly listenAddress: string;
  readonly dataPathAddress: string;
  readonly storeName: string;
  readonly certificates: CertificateFactory;
  readonly clock: Clock;
  readonly random: Random;
}

export interface NewCluster {
  readonly record: NodeRecord;
  readonly material: TlsMaterial;
  readonly first: InitialObjects;
}

/** Creates the record, key and certificate of the first manager of a cluster. */
export async function firstManager(
  options: CreateClusterOptions,
  root: RootKeyPair,
  clusterId: string,
  lifeMs: Ms,
): Promise<Pick<NewCluster, 'record' | 'material'>> {
  const { certificates, clock, advertiseAddress, listenAddress, storeName: store } = options;
  const { dataPathAddress } = options;
  const { keyPem, csrDer } = await certificates.makeKeyAndRequest();
  const nodeId = await certificates.signer.nodeIdOf(csrDer);
  const role = NodeRole.MANAGER;
  const nowMs = clock.now();
  const certificatePem = await certificates.signer.sign({
    root,
    csrDer,
    nodeId,
    clusterId,
    role,
    nowMs,
    lifeMs,
  });
  const managerAddresses = [advertiseAddress];
  return {
    record: {
      nodeId,
      clusterId,
      role,
      advertiseAddress,
      listenAddress,
      dataPathAddress,
      managerAddresses,
      store,
    },
    material: { keyPem, certificatePem, rootPem: root.certificatePem },
  };
}

/** Creates everything that a new cluster of one manager needs. Stores nothing. */
export async function createCluster(options: CreateClusterOptions): Promise<NewCluster> {
  const { request, certificates, clock, random } = options;
  const spec = clusterSpec(request.spec);
  const clusterId = newId(random);
  const root = await certificates.makeRoot(clusterId, clock.now());
  const own = await firstManager(options, root, clusterId, spec.certificateLifeMs);
  const digest = certificates.digestOf(root.certificatePem);
  const joinTokens = newJoinTokens(digest, random);
  return {
    record: own.record,
    material: own.material,
    first: {
      cluster: Cluster.create({
        id: clusterId,
        spec,
        lock: lockFor(undefined, spec, newUnlockKey(random)),
        rootCa: RootCa.create({ ...root, digest, joinTokens }),
      }),
      node: firstNode(own.record.nodeId, digest, options),
    },
  };
}

/** The node object of the first manager. INVALID_ARGUMENT if the request has invalid node settings. */
export function firstNode(
  id: string,
  certificateRoot: string,
  options: CreateClusterOptions,
): Node {
  const { request, hostname, advertiseAddress, clock } = options;
  const { availability, nodeLabels: labels } = request;
  const spec = NodeSpec.create({ role: NodeRole.MANAGER, availability, labels });
  validateNodeSpec(spec);
  return Node.create({
    id,
    role: NodeRole.MANAGER,
    spec,
    description: NodeDescription.create({ hostname, certificateRoot }),
    status: NodeStatus.create({
      state: NodeState.DISCONNECTED,
      message: 'starting',
      changedAtMs: clock.now(),
    }),
    managerStatus: ManagerStatus.create({ address: advertiseAddress }),
  });
}

/** Finished tasks kept per slot. Only for new clusters: in an update, 0 means 0. */
const taskHistoryLimitDefault = 5;

function clusterSpec(wanted: ClusterSpec | undefined): ClusterSpec {
  const given = wanted ?? ClusterSpec.create();
  const taskHistoryLimit = given.taskHistoryLimit || taskHistoryLimitDefault;
  return checkedClusterSpec({ ...given, taskHistoryLimit });
}
