import { ClusterError } from '#lib';
import { CreateLoginLinkResponse, RemoveSessionsResponse, formatLoginCode } from '#proto';
import type { Caller } from '#proto';
import { holderOf, issueLink } from '../../access/auth/sessions.ts';
import { requireSubject } from '../../access/auth/subject.ts';
import { clusterOf } from '../../base/objects/refs.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { managerAddresses } from '../cluster/manager-status.ts';
import { committed } from '../committed.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';

type SessionHandlers = Pick<ControlHandlers, 'createLoginLink' | 'removeSessions'>;

const credentialIdOf = (caller: Caller): string =>
  caller.kind === 'credential' ? caller.credentialId : '';

/** The caller's own sessions in browsers. */
export function sessionHandlers(options: ControlOptions): SessionHandlers {
  const { store, clock, random } = options;

  function gatewayOf(tx: ReadTransaction): { origin: string; hasClusterCertificate: boolean } {
    const { gatewayPort = 0, ingress } = clusterOf(tx).spec ?? {};
    if (gatewayPort === 0)
      throw new ClusterError(
        'FAILED_PRECONDITION',
        "the cluster has no gateway port: run 'tsctl dashboard' without options, or have an admin run 'tsctl cluster update --gateway-port 7443'",
      );
    if (ingress?.gatewayHost)
      return { origin: `https://${ingress.gatewayHost}`, hasClusterCertificate: false };
    const [address = ''] = managerAddresses(tx, options.managerStatus());
    const origin = `https://${address.replace(/:\d+$/, '')}:${gatewayPort}`;
    return { origin, hasClusterCertificate: true };
  }

  return {
    async createLoginLink(_request, { caller }) {
      const result = await store.update((tx) => {
        const subject = requireSubject(tx, caller, clock.now());
        const gateway = gatewayOf(tx);
        return {
          ...gateway,
          ...issueLink(tx, subject, credentialIdOf(caller), random, clock.now()),
        };
      });
      const { origin, hasClusterCertificate, id } = result.value;
      return CreateLoginLinkResponse.create({
        url: `${origin}/#login=${formatLoginCode(result.value)}`,
        expiresAtMs: committed(result, 'credential', id).expiresAtMs,
        hasClusterCertificate,
      });
    },

    async removeSessions({ isCurrentOnly }, { caller }) {
      const { value: count } = await store.update((tx) => {
        const holder = holderOf(requireSubject(tx, caller, clock.now()));
        const ended = [...tx.byIndex('credential', 'sessionHolder', holder)].filter(
          ({ id }) => !isCurrentOnly || id === credentialIdOf(caller),
        );
        for (const { id } of ended) tx.remove('credential', id);
        return ended.length;
      });
      return RemoveSessionsResponse.create({ count });
    },
  };
}
