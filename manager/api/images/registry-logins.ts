import { ClusterError, hasCode, messageOf, withDeadline } from '#lib';
import type { Ms } from '#lib';
import {
  ListRegistryLoginsResponse,
  LoginRegistryResponse,
  LogoutRegistryResponse,
  NodeState,
  RegistryLogin,
  RegistryLoginInfo,
  WorkCheckRegistryLogin,
  isNodeAway,
  nodeNotReady,
} from '#proto';
import type { Node } from '#proto';
import { untilConnected } from '../../base/agent-requests/index.ts';
import { checkedAuth, registryOf, removeLogin, storeLogin } from '../../images/registry-logins.ts';
import { clusterOf } from '../../base/objects/refs.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';

type RegistryLoginHandlers = Pick<
  ControlHandlers,
  'loginRegistry' | 'checkRegistryLogin' | 'logoutRegistry' | 'listRegistryLogins'
>;

/** Time limit for one node to verify credentials. */
const checkDeadlineMs: Ms = 15_000;
/** Maximum nodes tried for one check. */
const checkNodesMax = 3;

/** The cluster's registry credentials, used by every node. Reads never return the secrets. */
export function registryLoginHandlers(options: ControlOptions): RegistryLoginHandlers {
  const { store, clock, log } = options;
  return {
    async loginRegistry(request, context) {
      const registry = registryOf(request.registry);
      const auth = checkedAuth(request.auth);
      const { isShared } = request;
      const login = RegistryLogin.create({ registry, auth, isShared, updatedAtMs: clock.now() });
      const nodeHostname = request.skipCheck ? '' : await check(options, login, context.signal);
      await store.update((tx) => storeLogin(tx, login));
      log.info('registry credentials stored', { registry });
      return LoginRegistryResponse.create({ registry, nodeHostname });
    },

    async checkRegistryLogin(request, context) {
      const registry = registryOf(request.registry);
      const login = RegistryLogin.create({ registry, auth: checkedAuth(request.auth) });
      const nodeHostname = await check(options, login, context.signal);
      return LoginRegistryResponse.create({ registry, nodeHostname });
    },

    async logoutRegistry(request) {
      const registry = registryOf(request.registry);
      await store.update((tx) => removeLogin(tx, registry));
      log.info('registry credentials removed', { registry });
      return LogoutRegistryResponse.create({ registry });
    },

    async listRegistryLogins(_request, context) {
      await store.readBarrier(context.signal);
      const { registryLogins } = store.view(clusterOf);
      const logins = registryLogins.map(({ registry, auth, updatedAtMs, isShared }) =>
        RegistryLoginInfo.create({
          registry,
          username: auth?.username ?? '',
          updatedAtMs,
          isShared,
        }),
      );
      return ListRegistryLoginsResponse.create({ logins });
    },
  };
}

/** Ready nodes with a session, this manager's own first. */
async function candidates({
  store,
  work,
  clock,
  nodeId,
}: ControlOptions): Promise<readonly Node[]> {
  const all = store.view((tx) => [...tx.list('node')]);
  if (!all.some(({ id }) => work.isConnected(id))) await untilConnected(work, clock, all);
  const ready = all.filter(
    (node) => node.status?.state === NodeState.READY && work.isConnected(node.id),
  );
  return [
    ...ready.filter(({ id }) => id === nodeId),
    ...ready.filter(({ id }) => id !== nodeId),
  ].slice(0, checkNodesMax);
}

/**
 * Verifies the credentials on a node, since nodes will use them; tries the next node when one is unavailable.
 * Returns the host name of the node. REGISTRY_UNAUTHORIZED, REGISTRY_UNAVAILABLE, UNAVAILABLE.
 */
async function check(
  options: ControlOptions,
  login: RegistryLogin,
  signal: AbortSignal,
): Promise<string> {
  let failure: unknown;
  for (const node of await candidates(options)) {
    signal.throwIfAborted();
    try {
      await checkOn(options, node.id, login);
      return node.description?.hostname || node.id;
    } catch (error) {
      const nodeErrors = ['UNAVAILABLE', 'UNIMPLEMENTED', 'LIMIT_EXCEEDED'] as const;
      if (!nodeErrors.some((code) => hasCode(error, code))) throw error;
      failure = error;
    }
  }
  const why = failure === undefined ? 'no node is ready' : messageOf(failure);
  throw new ClusterError(
    'UNAVAILABLE',
    `no node could verify the credentials (${why}): try again, or use --no-check to store them unverified`,
    { cause: failure, details: failure === undefined || isNodeAway(failure) ? nodeNotReady : {} },
  );
}

async function checkOn(
  { work, clock }: ControlOptions,
  nodeId: string,
  login: RegistryLogin,
): Promise<void> {
  const exchange = work.request(nodeId, {
    kind: 'checkRegistryLogin',
    checkRegistryLogin: WorkCheckRegistryLogin.create({ login }),
  });
  try {
    const answers = exchange.answers[Symbol.asyncIterator]();
    const what = `the login to registry ${login.registry}`;
    await withDeadline(clock, checkDeadlineMs, what, answers.next());
  } finally {
    exchange.cancel();
  }
}
