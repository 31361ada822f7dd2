/** The service through which clients get and renew credentials. The leader answers. */
import { ClusterError } from '#lib';
import type { Clock, Logger, Ms, Random } from '#lib';
import { Credential, DeviceCredential, formatToken, parseInvitation, parseToken } from '#proto';
import type { AuthenticationService, CredentialText, Handlers } from '#proto';
import type { ReadTransaction, Store } from '../../store/types.ts';
import { pinOf } from './credentials.ts';
import { acceptInvitation, renewCredential } from './devices.ts';
import type { HeldCredential } from './devices.ts';
import { loginHandlers } from './oidc/login-handlers.ts';
import type { ProviderAccess } from './oidc/login-handlers.ts';
import { acceptLink } from './sessions.ts';
import { invalidCredential } from './subject.ts';

/** How often a client in use asks for the current managers and root certificate. */
const refreshPeriodMs: Ms = 60 * 60 * 1000;
const nonceBytes = 32;

export interface AuthenticationOptions {
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly providers: ProviderAccess;
  /** host:port of every manager, the leader first. */
  readonly managerAddresses: () => readonly string[];
}

export function authenticationHandlers(
  options: AuthenticationOptions,
): Handlers<typeof AuthenticationService> {
  const { store, clock, random, log } = options;
  const answer = (tx: ReadTransaction, { credential, secret }: HeldCredential): DeviceCredential =>
    DeviceCredential.create({
      token: formatToken({ pin: pinOf(tx), id: credential.id, secret }),
      user: tx.get('user', credential.userId)?.name ?? '',
      managers: options.managerAddresses(),
      expiresAtMs: credential.expiresAtMs,
      refreshAtMs: clock.now() + refreshPeriodMs,
    });
  const answerTo = (tx: ReadTransaction, { id, secret }: CredentialText): DeviceCredential =>
    answer(tx, { credential: tx.get('credential', id) ?? Credential.create(), secret });
  return {
    ...loginHandlers({ ...options, answer: answerTo }),

    async acceptInvitation({ invitation, nonce, deviceName }, { address }) {
      const text = parseInvitation(invitation);
      if (text === undefined) throw invalidCredential();
      if (nonce.length !== nonceBytes)
        throw new ClusterError('INVALID_ARGUMENT', `nonce: must have ${nonceBytes} bytes`);
      // The name is a host name that the user did not choose for this, so it is adapted and not refused.
      const name = deviceName.slice(0, 64).replaceAll(/[^\w.-]/g, '-');
      const { value } = await store.update((tx) =>
        answer(tx, acceptInvitation(tx, text, { nonce, name }, clock.now())),
      );
      log.info('invitation accepted', { user: value.user, device: name, address });
      return value;
    },

    async acceptLoginLink({ token }, { address }) {
      const { value } = await store.update((tx) =>
        answerTo(tx, acceptLink(tx, parseToken(token), random, clock.now())),
      );
      log.info('login link accepted', { user: value.user, address });
      return value;
    },

    async renewCredential({ token }) {
      const text = parseToken(token);
      if (text === undefined) throw invalidCredential();
      const { value } = await store.update((tx) =>
        answer(tx, renewCredential(tx, text, random, clock.now())),
      );
      return value;
    },
  };
}
