/** Creates and checks stored credentials, within a transaction. */
import { ClusterError, newId } from '#lib';
import type { Ms, Random } from '#lib';
import { Credential, CredentialHashes } from '#proto';
import type { CredentialText } from '#proto';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { hashOf, hasHash, keySecret, newSecret } from './secrets-io.ts';
import { expiryOf } from './subject.ts';

const userCountMax = 10_000;
/** Tokens, devices and invitations together. */
const credentialCountMax = 50_000;
/** Per user. Removing a user removes them in one transaction. */
const credentialsPerUserMax = 200;

export type NewCredential = Pick<Credential, 'kind' | 'expiresAtMs'> &
  Partial<
    Pick<Credential, 'name' | 'userId' | 'grants' | 'providerId' | 'ruleIds' | 'hashes' | 'session'>
  >;

/**
 * What clients pin: the digest of the root certificate. During a rotation that is the old root, which has signed the
 * new one.
 */
export function pinOf(tx: ReadTransaction): string {
  for (const cluster of tx.list('cluster')) return cluster.rootCa?.digest ?? '';
  return '';
}

/** Stores a credential with a new secret, which only the result contains. LIMIT_EXCEEDED. */
export function issueCredential(
  tx: WriteTransaction,
  fields: NewCredential,
  random: Random,
  nowMs: Ms,
  clientKeyDigest?: Uint8Array,
): CredentialText {
  if (tx.count('credential') >= credentialCountMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `the cluster has ${credentialCountMax} tokens, devices and invitations: remove some first, see 'tsctl token ls'`,
    );
  if (credentialsOf(tx, fields.userId ?? '').length >= credentialsPerUserMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `the user has ${credentialsPerUserMax} tokens, devices and invitations: remove some first, see 'tsctl user inspect USER'`,
    );
  const [id, secret] = [
    newId(random),
    clientKeyDigest ? keySecret(clientKeyDigest) : newSecret(random),
  ];
  const hashes = CredentialHashes.create({ ...fields.hashes, current: hashOf(secret) });
  tx.create('credential', Credential.create({ ...fields, id, hashes, issuedAtMs: nowMs }));
  return { pin: pinOf(tx), id, secret };
}

export function requireRoomForUser(tx: ReadTransaction): void {
  if (tx.count('user') >= userCountMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `the cluster has ${userCountMax} users: remove some first, see 'tsctl user ls'`,
    );
}

export function credentialsOf(tx: ReadTransaction, userId: string): readonly Credential[] {
  return userId === '' ? [] : [...tx.byIndex('credential', 'user', userId)];
}

/** The credential of any kind that `text` proves; undefined if there is none or it has expired. */
export function provenCredential(
  tx: ReadTransaction,
  { id, secret }: CredentialText,
  nowMs: Ms,
): Credential | undefined {
  const credential = tx.get('credential', id);
  const { current, previous, previousExpiresAtMs = 0 } = credential?.hashes ?? {};
  const isCurrent = hasHash(secret, current);
  const isPrevious = hasHash(secret, previous) && nowMs < previousExpiresAtMs;
  return credential && (isCurrent || isPrevious) && nowMs < expiryOf(credential)
    ? credential
    : undefined;
}
