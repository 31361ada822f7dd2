/** Users and tokens with given grants, written directly into a store. */
import { newId, seededRandom } from '#lib';
import { CredentialKind, Grant, User, formatToken } from '#proto';
import type { Caller, Role } from '#proto';
import { issueCredential } from '#manager/access/auth/credentials';
import type { Store } from '#manager/store/types';

export interface TestCaller {
  readonly caller: Caller;
  /** Accepted by an `Authenticator` of the same store. */
  readonly token: string;
  readonly credentialId: string;
  /** Empty for a token. */
  readonly userId: string;
}

const random = seededRandom(28);
const farFutureMs = Date.UTC(2200, 0);

export function aGrant(role: Role, stackPattern = '', hasHostAccess = false): Grant {
  return Grant.create({ role, stackPattern, hasHostAccess });
}

/** A user with one device, or with `kind: 'token'` a token that root has created. */
export async function aCaller(
  store: Store,
  grants: readonly Grant[],
  options: { readonly name?: string; readonly kind?: 'token'; readonly expiresAtMs?: number } = {},
): Promise<TestCaller> {
  const { name = `caller-${newId(random).slice(-6)}`, expiresAtMs = farFutureMs } = options;
  const userId = options.kind === 'token' ? '' : newId(random);
  const { value } = await store.update((tx) => {
    if (userId === '')
      return issueCredential(
        tx,
        { kind: CredentialKind.TOKEN, name, grants, expiresAtMs },
        random,
        0,
      );
    tx.create('user', User.create({ id: userId, name, grants }));
    return issueCredential(tx, { kind: CredentialKind.DEVICE, userId, expiresAtMs }, random, 0);
  });
  const token = formatToken({ ...value, pin: value.pin.padStart(50, '0') });
  return {
    caller: { kind: 'credential', credentialId: value.id },
    token,
    credentialId: value.id,
    userId,
  };
}
