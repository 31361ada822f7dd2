/** Logins through a provider. The leader asks the provider, so clients need neither its secret nor its CA. */
import { decodeJwt } from 'jose';
import { ClusterError } from '#lib';
import type { Clock, Logger, Ms, Random } from '#lib';
import {
  ExchangeTokenResponse,
  PollLoginResponse,
  ProviderType,
  StartBrowserLoginResponse,
  audienceOf,
  formatToken,
} from '#proto';
import type { AuthenticationService, CredentialText, DeviceCredential, Handlers } from '#proto';
import type { Provider, ProviderSpec } from '#proto';
import { quoted } from '#spec/validation';
import { clusterOf } from '../../../base/objects/refs.ts';
import type { ReadTransaction, Store } from '../../../store/types.ts';
import { newSecret } from '../secrets-io.ts';
import { issueJobToken, logIn } from './logins.ts';
import { providerClients } from './provider-client-io.ts';
import type { ClientOf } from './provider-client-io.ts';

/** Strangers can make the leader ask the provider. A login asks about 12 times in a minute. */
const requestsPerAddressMax = 600;
const addressCountMax = 10_000;
const requestsAtOnceMax = 64;
const windowMs: Ms = 60_000;

type LoginHandlers = Pick<
  Handlers<typeof AuthenticationService>,
  'startLogin' | 'pollLogin' | 'startBrowserLogin' | 'finishBrowserLogin' | 'exchangeToken'
>;
type Stored = Provider & { readonly spec: ProviderSpec };

/** What the logins of one manager share. */
export interface ProviderAccess {
  readonly clientOf: ClientOf;
  readonly limited: ReturnType<typeof requestLimit>;
}

export function providerAccess(clock: Clock): ProviderAccess {
  return { clientOf: providerClients(clock), limited: requestLimit(clock) };
}

export interface LoginOptions {
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly providers: ProviderAccess;
  readonly answer: (tx: ReadTransaction, text: CredentialText) => DeviceCredential;
}

function providersOf(tx: ReadTransaction, isForPeople: boolean): readonly Stored[] {
  return [...tx.list('provider')].filter(
    (one): one is Stored =>
      one.spec !== undefined && (one.spec.type === ProviderType.OIDC) === isForPeople,
  );
}

function providerForPeople(tx: ReadTransaction, name: string): Stored {
  const all = providersOf(tx, true);
  const [found, other] = all.filter(({ spec }) => name === '' || spec.name === name);
  if (found !== undefined && other === undefined) return found;
  if (all.length === 0)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      'this cluster has no single sign-on: ask an admin for an invitation',
    );
  const names = all.map(({ spec }) => spec.name).join(', ');
  throw new ClusterError('INVALID_ARGUMENT', `choose one of the cluster's providers: ${names}`);
}

/** The issuer is read before the signature is verified, only to choose the keys. */
function providerForJob(tx: ReadTransaction, idToken: string): Stored {
  let issuer: unknown;
  try {
    issuer = decodeJwt(idToken).iss;
  } catch {
    throw new ClusterError('UNAUTHENTICATED', 'the ID token is not valid: it is not a JWT');
  }
  const found = providersOf(tx, false).find(({ spec }) => spec.issuer === issuer);
  if (found !== undefined) return found;
  throw new ClusterError(
    'UNAUTHENTICATED',
    `this cluster has no provider for CI with the issuer ${quoted(typeof issuer === 'string' ? issuer : '')}: ask an admin to add one with 'tsctl auth-provider create'`,
  );
}

/** The provider as it is now: it may have changed while it was asked. */
function current(tx: ReadTransaction, { id, spec }: Stored): Provider {
  const provider = tx.get('provider', id);
  if (provider !== undefined) return provider;
  throw new ClusterError('UNAUTHENTICATED', `provider ${spec.name} was removed`);
}

/** Limits the requests to providers, by the caller's address and in all. */
function requestLimit(clock: Clock): <T>(address: string, ask: () => Promise<T>) => Promise<T> {
  const counts = new Map<string, number>();
  let [windowStartMs, running] = [clock.monotonic(), 0];
  return async (address, ask) => {
    if (clock.monotonic() - windowStartMs >= windowMs) {
      counts.clear();
      windowStartMs = clock.monotonic();
    }
    const host = address.replace(/:\d+$/, '');
    const count = counts.get(host) ?? 0;
    if (
      count >= requestsPerAddressMax ||
      counts.size >= addressCountMax ||
      running >= requestsAtOnceMax
    )
      throw new ClusterError(
        'LIMIT_EXCEEDED',
        'too many logins at the moment: try again in a minute',
      );
    counts.set(host, count + 1);
    running++;
    try {
      return await ask();
    } finally {
      running--;
    }
  };
}

export function loginHandlers(options: LoginOptions): LoginHandlers {
  const { store, clock, random, log, answer } = options;
  const { clientOf, limited } = options.providers;
  return {
    async startLogin(request, { address, signal }) {
      await store.readBarrier(signal);
      const { spec } = store.view((tx) => providerForPeople(tx, request.provider));
      return limited(address, () => clientOf(spec).startLogin(newSecret(random)));
    },

    async pollLogin({ provider: name, deviceCode, deviceName }, { address, signal }) {
      // A code works once, so only a leader that can store the result uses it.
      await store.readBarrier(signal);
      const provider = store.view((tx) => providerForPeople(tx, name));
      const result = await limited(address, () => clientOf(provider.spec).pollLogin(deviceCode));
      if (typeof result === 'string')
        return PollLoginResponse.create({ slowsDown: result === 'slow-down' });
      const { value: credential } = await store.update((tx) =>
        answer(
          tx,
          logIn(tx, current(tx, provider), { ...result, deviceName }, random, clock.now()),
        ),
      );
      log.info('user logged in', { user: credential.user, address });
      return PollLoginResponse.create({ credential });
    },

    async startBrowserLogin({ provider, redirectUri }, { address, signal }) {
      await store.readBarrier(signal);
      const { spec } = store.view((tx) => providerForPeople(tx, provider));
      const verifier = newSecret(random);
      const url = await limited(address, () =>
        clientOf(spec, 'dashboard').loginPage(redirectUri, verifier),
      );
      return StartBrowserLoginResponse.create({ url, verifier });
    },

    async finishBrowserLogin(request, { address, signal }) {
      await store.readBarrier(signal);
      const provider = store.view((tx) => providerForPeople(tx, request.provider));
      const result = await limited(address, () =>
        clientOf(provider.spec, 'dashboard').redeemCode(request),
      );
      const { value } = await store.update((tx) =>
        answer(tx, logIn(tx, current(tx, provider), result, random, clock.now())),
      );
      log.info('user logged in', { user: value.user, address });
      return value;
    },

    async exchangeToken({ idToken }, { address, signal }) {
      await store.readBarrier(signal);
      const provider = store.view((tx) => providerForJob(tx, idToken));
      const audience = audienceOf(store.view(clusterOf).id);
      const claims = await clientOf(provider.spec).verify(idToken, audience);
      const { value } = await store.update((tx) => {
        const text = issueJobToken(tx, current(tx, provider), claims, random, clock.now());
        const { name = '', expiresAtMs = 0 } = tx.get('credential', text.id) ?? {};
        return { name, expiresAtMs, token: formatToken(text) };
      });
      log.info('ID token exchanged', { name: value.name, address });
      return ExchangeTokenResponse.create({ token: value.token, expiresAtMs: value.expiresAtMs });
    },
  };
}
