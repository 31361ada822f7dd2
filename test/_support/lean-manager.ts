/** A manager without Raft: one member, in memory. For tests of the code around a manager. */
import { newId } from '#lib';
import { certificateHandlers, ClusterStore, LocalReplicator, makeJoinToken } from '#manager';
import { certificateSigner } from '#manager/trust/ca/certificates-io';
import { authenticationHandlers } from '#manager/access/auth/handlers';
import { providerAccess } from '#manager/access/auth/oidc/login-handlers';
import { AuditLog } from '#manager/access/audit/index';
import { auditServiceHandlers, controlHandlers } from '#manager/api/index';
import { Dispatcher, dispatcherHandlers } from '#manager/leader/dispatcher/index';
import { ImageIndex } from '#scheduler';
import { AgentRequestRouter } from '#manager/base/agent-requests/index';
import { FindBlobResponse } from '#proto';
import { packBackup } from '#proto/backup-io';
import type { ManagerParameters, ManagerPart } from '#daemon/interfaces';

export interface LeanManager extends ManagerPart {
  readonly store: ClusterStore;
}

const refuse = (): never => {
  throw new Error('a minimal manager has no other members');
};

/** Keeps the store of each directory across restarts, as a disk would. */
export class LeanManagers {
  readonly #stores = new Map<string, ClusterStore>();
  readonly made: LeanManager[] = [];

  readonly make = (parameters: ManagerParameters): LeanManager => {
    const store = this.#storeOf(parameters);
    const { nodeId, address, clusterId, first } = parameters;
    const work = new AgentRequestRouter(parameters);
    const images = new ImageIndex();
    const dispatcher = new Dispatcher({ ...parameters, store, work, images });
    const managerAddresses = () => [address];
    const audit = new AuditLog({ ...parameters, store });
    const manager: LeanManager = {
      store,
      audit,
      handlers: {
        audit: auditServiceHandlers(audit),
        control: controlHandlers({
          ...parameters,
          store,
          work,
          images,
          managerStatus: () => [{ raftId: 1, isLeader: true, reachable: true }],
          managerAddress: () => address,
          canRemoveManager: () => 'it is the last manager of the cluster',
          expectRestart: () => undefined,
          handOver: () => Promise.resolve(false),
          clusterStatus: refuse,
          image: () => store.snapshot(),
          packBackup,
          makeSuccessor: (request) => certificateSigner.makeSuccessor(request),
          makeToken: (_role, rootCa) => makeJoinToken(rootCa.digest, parameters.random),
        }),
        authentication: authenticationHandlers({
          ...parameters,
          store,
          managerAddresses,
          providers: providerAccess(parameters.clock),
        }),
        dispatcher: dispatcherHandlers({
          dispatcher,
          store,
          work,
          blobs: { find: () => Promise.resolve(FindBlobResponse.create()) },
          leaderAddress: () => address,
        }),
        certificates: certificateHandlers({
          ...parameters,
          store,
          clusterId,
          signer: certificateSigner,
          managerAddresses,
        }),
        raftTransport: { receive: () => undefined, installSnapshot: refuse },
        raftMembership: {
          join: refuse,
          leave: refuse,
          getManagerReport: refuse,
          getReadIndex: refuse,
        },
      },
      isLeader: () => true,
      leader: () => ({ nodeId, address }),
      whyNotLeave: () => 'it is the last manager of the cluster',
      rekey: () => Promise.resolve(),
      forceNewCluster: refuse,
      forced: undefined,
      leaveMembership: () => Promise.resolve(),
      start: async () => {
        if (first !== undefined)
          await store.update((tx) => {
            if (tx.get('cluster', clusterId) !== undefined) return;
            tx.create('cluster', first.cluster);
            tx.create('node', first.node);
          });
        await dispatcher.start();
      },
      stop: () => audit.stop().then(() => dispatcher.stop()),
    };
    this.made.push(manager);
    return manager;
  };

  #storeOf(parameters: ManagerParameters): ClusterStore {
    const key = parameters.directory === '' ? newId(parameters.random) : parameters.directory;
    const known = this.#stores.get(key);
    if (known !== undefined) return known;
    const replicator = new LocalReplicator({ clock: parameters.clock });
    const store = new ClusterStore({ ...parameters, replicator });
    replicator.attach(store);
    this.#stores.set(key, store);
    return store;
  }
}
