/** The credentials of users' devices: from an invitation, and renewed. Both steps can be repeated with the same result. */
import type { Ms, Random } from '#lib';
import { CredentialHashes, CredentialKind } from '#proto';
import type { Credential, CredentialText } from '#proto';
import type { WriteTransaction } from '../../store/types.ts';
import { provenCredential } from './credentials.ts';
import { deriveSecret, hashOf, hasHash } from './secrets-io.ts';
import { renewSession } from './sessions.ts';
import { invalidCredential } from './subject.ts';

const dayMs: Ms = 24 * 60 * 60 * 1000;
/** A device that is not used for this long needs a new invitation. */
const deviceLifeMs: Ms = 90 * dayMs;
/** A renewal replaces a secret that is older than this. */
const secretAgeMaxMs: Ms = 7 * dayMs;

export interface HeldCredential {
  readonly credential: Credential;
  readonly secret: string;
}

/**
 * Turns the invitation into a device. Its secret follows from the invitation and the nonce, so the client that sent the
 * nonce can ask again, and nobody else can. UNAUTHENTICATED.
 */
export function acceptInvitation(
  tx: WriteTransaction,
  invitation: CredentialText,
  device: { readonly nonce: Uint8Array; readonly name: string },
  nowMs: Ms,
): HeldCredential {
  const secret = deriveSecret(invitation.secret, device.nonce);
  const accepted = provenCredential(tx, { ...invitation, secret }, nowMs);
  if (accepted?.kind === CredentialKind.DEVICE) return { credential: accepted, secret };
  const open = provenCredential(tx, invitation, nowMs);
  if (open?.kind !== CredentialKind.INVITATION) throw invalidCredential();
  const credential = {
    ...open,
    kind: CredentialKind.DEVICE,
    name: device.name,
    hashes: CredentialHashes.create({ current: hashOf(secret) }),
    issuedAtMs: nowMs,
    expiresAtMs: nowMs + deviceLifeMs,
  };
  tx.update('credential', credential);
  return { credential, secret };
}

/** The current secret of the credential, which is a new one if that is due. Tokens stay as they are. UNAUTHENTICATED. */
export function renewCredential(
  tx: WriteTransaction,
  text: CredentialText,
  random: Random,
  nowMs: Ms,
): HeldCredential {
  const held = provenCredential(tx, text, nowMs);
  const isOneTime =
    held?.kind === CredentialKind.INVITATION || held?.kind === CredentialKind.LOGIN_LINK;
  if (held?.hashes === undefined || isOneTime) throw invalidCredential();
  if (held.kind === CredentialKind.SESSION)
    return { credential: renewSession(tx, held, nowMs), secret: text.secret };
  if (!hasHash(text.secret, held.hashes.current))
    return { credential: held, secret: deriveSecret(text.secret, held.hashes.salt) };
  // Users of single sign-on have to ask their provider again.
  const isRenewable =
    held.kind === CredentialKind.DEVICE && tx.get('user', held.userId)?.issuer === '';
  if (!isRenewable || nowMs - held.issuedAtMs < secretAgeMaxMs)
    return { credential: held, secret: text.secret };
  const salt = random.bytes(32);
  const secret = deriveSecret(text.secret, salt);
  const hashes = CredentialHashes.create({
    current: hashOf(secret),
    previous: held.hashes.current,
    previousExpiresAtMs: held.expiresAtMs,
    salt,
  });
  const credential = { ...held, hashes, issuedAtMs: nowMs, expiresAtMs: nowMs + deviceLifeMs };
  tx.update('credential', credential);
  return { credential, secret };
}
