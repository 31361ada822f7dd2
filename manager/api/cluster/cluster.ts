import {
  GetClusterResponse,
  GetJoinTokensResponse,
  NodeRoleNames,
  UnlockKeyResponse,
  UpdateClusterResponse,
} from '#proto';
import type { RotateJoinTokenRequest, UpdateClusterRequest } from '#proto';
import { invalid, requireEnum } from '#spec/validation';
import { checkedClusterSpec, rotateJoinToken, updateCluster } from '../../cluster/write-cluster.ts';
import { withAcme } from '../../ingress/certificates/acme/settings.ts';
import { rotatedLock, unlockKeyText } from '../../trust/keys/cluster-lock.ts';
import { newUnlockKey } from '../../trust/keys/unlock-key.ts';
import { committed } from '../committed.ts';
import { managerAddresses } from './manager-status.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { redactCluster } from '../../base/objects/redact.ts';
import { clusterOf } from '../../base/objects/refs.ts';

type ClusterHandlers = Pick<
  ControlHandlers,
  'getCluster' | 'getClusterStatus' | 'updateCluster' | 'getJoinTokens' | 'rotateJoinToken'
>;

/** The cluster's settings and its join tokens. */
export function clusterHandlers(options: ControlOptions): ClusterHandlers {
  const { store } = options;
  const tokens = (): GetJoinTokensResponse =>
    store.view((tx) =>
      GetJoinTokensResponse.create({
        tokens: clusterOf(tx).rootCa?.joinTokens,
        managerAddresses: managerAddresses(tx, options.managerStatus()),
      }),
    );
  return {
    async getCluster(_request, context) {
      await store.readBarrier(context.signal);
      return store.view((tx) =>
        GetClusterResponse.create({ cluster: redactCluster(clusterOf(tx)) }),
      );
    },

    getClusterStatus: (_request, context) => options.clusterStatus(context.signal),

    async updateCluster(request: UpdateClusterRequest) {
      if (request.spec === undefined) throw invalid('spec', 'the request has no cluster spec');
      const spec = checkedClusterSpec(request.spec);
      const freshKey = newUnlockKey(options.random);
      const result = await store.update((tx) =>
        updateCluster(tx, withAcme(tx, spec, request.acmeCredentials), request.version, freshKey),
      );
      options.log.info('cluster updated');
      const cluster = committed(result, 'cluster', result.value);
      return UpdateClusterResponse.create({ cluster: redactCluster(cluster) });
    },

    async getJoinTokens(_request, context) {
      await store.readBarrier(context.signal);
      return tokens();
    },

    async rotateJoinToken(request: RotateJoinTokenRequest) {
      requireEnum('role', 'role', request.role, NodeRoleNames);
      await store.update((tx) => rotateJoinToken(tx, request.role, options.makeToken));
      options.log.info('join token rotated', { role: NodeRoleNames[request.role] });
      return tokens();
    },
  };
}

type AutolockHandlers = Pick<ControlHandlers, 'getUnlockKey' | 'rotateUnlockKey'>;

/** Reads and rotates the unlock key. No other response contains it. */
export function autolockHandlers(options: ControlOptions): AutolockHandlers {
  const { store, log, random } = options;
  return {
    async getUnlockKey(_request, context) {
      await store.readBarrier(context.signal);
      const unlockKey = store.view((tx) => unlockKeyText(clusterOf(tx)));
      return UnlockKeyResponse.create({ unlockKey });
    },

    async rotateUnlockKey() {
      const freshKey = newUnlockKey(random);
      const { value } = await store.update((tx) => {
        const current = clusterOf(tx);
        const next = { ...current, lock: rotatedLock(current, freshKey) };
        tx.update('cluster', next);
        return unlockKeyText(next);
      });
      log.info('unlock key rotated');
      return UnlockKeyResponse.create({ unlockKey: value });
    },
  };
}
