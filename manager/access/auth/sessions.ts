/** Sessions of browsers, and the one-time links that start them, within a transaction. */
import { ClusterError } from '#lib';
import type { Ms, Random } from '#lib';
import { CredentialKind, SessionState } from '#proto';
import type { Credential, CredentialText } from '#proto';
import type { WriteTransaction } from '../../store/types.ts';
import { issueCredential, provenCredential } from './credentials.ts';
import type { NewCredential } from './credentials.ts';
import { subjectOf } from './subject.ts';
import type { Subject } from './subject.ts';

const linkLifeMs: Ms = 10 * 60_000;
/** An open page renews its session, up to `sessionLifeMs`. */
const sessionIdleMs: Ms = 30 * 60_000;
const sessionLifeMs: Ms = 8 * 3_600_000;
/** More frequent renewals write nothing. */
const renewalStepMs: Ms = 60_000;
/** Sessions and links of one holder; a further one replaces the oldest. */
const sessionsPerHolderMax = 20;

/** Whose sessions these are: a token's are not those of its owner. */
export const holderOf = ({ kind, userId = '', credentialId = '' }: Subject): string =>
  kind === 'user' ? userId : kind === 'token' ? credentialId : kind;

function issue(
  tx: WriteTransaction,
  fields: NewCredential & { readonly session: SessionState },
  random: Random,
  nowMs: Ms,
): CredentialText {
  const others = [...tx.byIndex('credential', 'sessionHolder', fields.session.holder)];
  const newestFirst = others.toSorted((a, b) => b.issuedAtMs - a.issuedAtMs);
  for (const { id } of newestFirst.slice(sessionsPerHolderMax - 1)) tx.remove('credential', id);
  return issueCredential(tx, { ...fields, name: 'dashboard' }, random, nowMs);
}

/** `fields`: those of a login through a provider, or none. */
export function issueSession(
  tx: WriteTransaction,
  { holder, sourceId }: Pick<SessionState, 'holder' | 'sourceId'>,
  fields: Partial<NewCredential>,
  random: Random,
  nowMs: Ms,
): CredentialText {
  const session = SessionState.create({ holder, sourceId, endsAtMs: nowMs + sessionIdleMs });
  const own = { expiresAtMs: nowMs + sessionLifeMs, ...fields, session };
  return issue(tx, { ...own, kind: CredentialKind.SESSION }, random, nowMs);
}

/** A link for `subject`, who has called with the credential `sourceId`; that is empty for root. */
export function issueLink(
  tx: WriteTransaction,
  subject: Subject,
  sourceId: string,
  random: Random,
  nowMs: Ms,
): CredentialText {
  if (subject.kind === 'manager' || tx.get('credential', sourceId)?.session !== undefined)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      "only root, a user's device or a token can create a login link: run 'tsctl dashboard' as one of those",
    );
  const expiresAtMs = nowMs + linkLifeMs;
  const holder = holderOf(subject);
  const session = SessionState.create({ holder, sourceId, endsAtMs: expiresAtMs });
  const userId = subject.kind === 'user' ? holder : '';
  const kind = CredentialKind.LOGIN_LINK;
  return issue(tx, { kind, userId, expiresAtMs, session }, random, nowMs);
}

/** Replaces the link with a session that has a new id and a new secret. UNAUTHENTICATED. */
export function acceptLink(
  tx: WriteTransaction,
  text: CredentialText | undefined,
  random: Random,
  nowMs: Ms,
): CredentialText {
  const link = text && provenCredential(tx, text, nowMs);
  if (link?.kind === CredentialKind.LOGIN_LINK && link.session !== undefined) {
    tx.remove('credential', link.id);
    const made = issueSession(tx, link.session, { userId: link.userId }, random, nowMs);
    // The credential that has made the link may be gone.
    if (subjectOf(tx, { kind: 'credential', credentialId: made.id }, nowMs)) return made;
  }
  throw new ClusterError(
    'UNAUTHENTICATED',
    "this link has expired or was already used: run 'tsctl dashboard' for a new one",
  );
}

/** Postpones the end of a session that has not ended yet. */
export function renewSession(tx: WriteTransaction, held: Credential, nowMs: Ms): Credential {
  const { session, issuedAtMs } = held;
  const endsAtMs = Math.min(nowMs + sessionIdleMs, issuedAtMs + sessionLifeMs);
  if (session === undefined || endsAtMs - session.endsAtMs < renewalStepMs) return held;
  const renewed = { ...held, session: { ...session, endsAtMs } };
  tx.update('credential', renewed);
  return renewed;
}
