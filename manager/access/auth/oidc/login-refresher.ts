import { hasCode, mapBounded, messageOf, rateLimitedLogger, sleep } from '#lib';
import type { Ms } from '#lib';
import type { Credential } from '#proto';
import type { LeaderLoop, LoopDependencies } from '../../../base/loops/leader-loops.ts';
import type { WriteTransaction } from '../../../store/types.ts';
import { confirmedMs } from './logins.ts';
import { providerClients } from './provider-client-io.ts';
import { groupsOf } from '../provider-rules.ts';

const periodMs: Ms = 60_000;
const confirmEveryMs: Ms = 10 * 60_000;
/** After this long the person has to log in again, whatever the provider says. */
const loginAgeMaxMs: Ms = 30 * 24 * 3_600_000;
const requestsAtOnce = 8;

/** Expired logins are included until they are removed: the provider may only have been down. */
function isDue({ hashes, issuedAtMs, expiresAtMs }: Credential, nowMs: Ms): boolean {
  const confirmedAtMs = expiresAtMs - confirmedMs;
  return (
    Boolean(hashes?.refreshToken) &&
    nowMs - confirmedAtMs >= confirmEveryMs &&
    nowMs - issuedAtMs < loginAgeMaxMs
  );
}

/** Asks providers whether their users are still logged in, and for their present groups; runs on the leader. */
export function loginRefresher(dependencies: LoopDependencies): LeaderLoop {
  const { store, clock, metrics } = dependencies;
  const log = rateLimitedLogger(dependencies.log, clock);
  const clientOf = providerClients(clock);
  const refreshes = metrics.counter(
    'tessera_login_refreshes_total',
    'Checks of logins at their provider, by result: confirmed, ended or failed. On the leader.',
    ['result'],
  );
  const stopping = new AbortController();

  /** The login may have been removed while the provider was asked. */
  const change = async (
    id: string,
    write: (tx: WriteTransaction, login: Credential) => void,
  ): Promise<void> => {
    await store.update((tx) => {
      const login = tx.get('credential', id);
      if (login !== undefined) write(tx, login);
    });
  };

  const refresh = async ({
    id,
    userId,
    providerId,
    hashes,
    session,
  }: Credential): Promise<void> => {
    const [provider, user] = store.view(
      (tx) => [tx.get('provider', providerId), tx.get('user', userId)] as const,
    );
    if (stopping.signal.aborted || provider?.spec === undefined || !user || !hashes) return;
    const save = (refreshToken: string): Promise<void> =>
      change(id, (tx, login) =>
        tx.update('credential', { ...login, hashes: { ...hashes, refreshToken } }),
      );
    try {
      const client = clientOf(provider.spec, session && 'dashboard');
      const claims = await client.refresh(hashes.refreshToken, user.subject, save);
      await change(id, (tx, login) => {
        const [stored, groups] = [tx.get('user', userId), groupsOf(provider, claims)];
        if (stored !== undefined && JSON.stringify(stored.groups) !== JSON.stringify(groups))
          tx.update('user', { ...stored, groups });
        tx.update('credential', { ...login, expiresAtMs: clock.now() + confirmedMs });
      });
      refreshes.inc({ result: 'confirmed' });
    } catch (error) {
      const hasEnded = hasCode(error, 'UNAUTHENTICATED');
      refreshes.inc({ result: hasEnded ? 'ended' : 'failed' });
      const fields = { user: user.name, reason: messageOf(error) };
      log.warn(
        hasEnded ? 'login ended by the provider' : 'cannot confirm a login, retrying',
        fields,
      );
      if (hasEnded) await change(id, (tx) => tx.remove('credential', id));
    }
  };

  const run = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      const due = store.view((tx) =>
        [...tx.list('credential')].filter((one) => isDue(one, clock.now())),
      );
      await mapBounded(due, requestsAtOnce, refresh).catch((error: unknown) =>
        log.warn('ending a login failed, retrying', { reason: messageOf(error) }),
      );
      await sleep(clock, periodMs, stopping.signal).catch(() => undefined);
    }
  };
  // Stopping does not wait for the provider: a former leader cannot write.
  return { start: () => void run(), stop: async () => stopping.abort() };
}
