/** Who a caller is and what it holds, according to the store. Pure. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { CredentialKind, NodeRole } from '#proto';
import type { Caller, Credential, Grant, User } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { adminGrant, commonGrants } from './grants.ts';
import { grantsOfGroups, providerOf } from './provider-rules.ts';
import { endedTask, taskSubject } from './task-subject.ts';

export interface Subject {
  /** `root` uses the local socket, `manager` a manager's certificate. A session is whoever has made its link. */
  readonly kind: 'root' | 'manager' | 'user' | 'token' | 'task';
  /** Of the user, the token or the task; `root`; the manager's node id. */
  readonly name: string;
  /** May be empty: a user can have no role. */
  readonly grants: readonly Grant[];
  /** The user, or the owner of the token. */
  readonly userId?: string;
  readonly credentialId?: string;
  /** Of the task. */
  readonly serviceId?: string;
  /** When the credential expires, unless it is renewed. */
  readonly expiresAtMs?: Ms;
}

const root: Subject = { kind: 'root', name: 'root', grants: [adminGrant] };

/** A session also ends when it is not renewed. */
export const expiryOf = ({ expiresAtMs, session }: Credential): Ms =>
  Math.min(expiresAtMs, session?.endsAtMs ?? Infinity);

/**
 * Undefined for workers, anonymous callers, and credentials that have expired or were removed. The result changes only
 * with the tables `user`, `credential` and `provider`, and at `expiresAtMs`; for a task, with it and its service.
 */
export function subjectOf(tx: ReadTransaction, caller: Caller, nowMs: Ms): Subject | undefined {
  if (caller.kind === 'local') return root;
  if (caller.kind === 'node' && caller.role === NodeRole.MANAGER)
    return { kind: 'manager', name: caller.nodeId, grants: [adminGrant] };
  if (caller.kind === 'task') return taskSubject(tx, caller);
  if (caller.kind !== 'credential') return undefined;
  const credential = tx.get('credential', caller.credentialId);
  if (credential === undefined || expiryOf(credential) <= nowMs) return undefined;
  if (credential.kind === CredentialKind.SESSION && credential.providerId === '') {
    const { holder, sourceId = '' } = credential.session ?? {};
    if (holder === 'root') return { ...root, credentialId: credential.id };
    return subjectOf(tx, { kind: 'credential', credentialId: sourceId }, nowMs);
  }
  const subject = holderOf(tx, credential);
  return nowMs < (subject?.expiresAtMs ?? 0) ? subject : undefined;
}

/** UNAUTHENTICATED where `subjectOf` gives nothing. */
export function requireSubject(tx: ReadTransaction, caller: Caller, nowMs: Ms): Subject {
  const subject = subjectOf(tx, caller, nowMs);
  if (subject === undefined) throw caller.kind === 'task' ? endedTask() : invalidCredential();
  return subject;
}

function holderOf(tx: ReadTransaction, credential: Credential): Subject | undefined {
  const { id: credentialId, kind, name, userId, grants, expiresAtMs } = credential;
  const own = { credentialId, expiresAtMs };
  const isToken = kind === CredentialKind.TOKEN;
  const provider = tx.get('provider', credential.providerId);
  if (credential.providerId !== '' && provider === undefined) return undefined;
  if (isToken && provider !== undefined) {
    const rules = provider.rules.filter(({ id }) => credential.ruleIds.includes(id));
    if (rules.length === 0) return undefined;
    return { ...own, kind: 'token', name, grants: rules.flatMap((rule) => rule.grants) };
  }
  if (isToken && userId === '') return { ...own, kind: 'token', name, grants };
  const user = tx.get('user', userId);
  if (user === undefined) return undefined;
  const held = grantsOfUser(tx, user);
  if (isToken) {
    const limited = {
      grants: commonGrants(grants, held),
      expiresAtMs: Math.min(expiresAtMs, confirmedUntil(tx, user)),
    };
    return { ...own, ...limited, kind: 'token', name, userId };
  }
  if (kind !== CredentialKind.DEVICE && kind !== CredentialKind.SESSION) return undefined;
  return { ...own, kind: 'user', name: user.name, userId, grants: held };
}

/** A token with the grants that it has now, which are fewer if its owner or its rules have lost some. */
export function withEffectiveGrants(tx: ReadTransaction, credential: Credential): Credential {
  if (credential.kind !== CredentialKind.TOKEN) return credential;
  return { ...credential, grants: holderOf(tx, credential)?.grants ?? [] };
}

export function grantsOfUser(tx: ReadTransaction, user: User): readonly Grant[] {
  return user.issuer === '' ? user.grants : grantsOfGroups(providerOf(tx, user), user.groups);
}

/** Without a login, nothing shows that a user of single sign-on still has their groups, or their job. */
function confirmedUntil(tx: ReadTransaction, user: User): Ms {
  if (user.issuer === '') return Infinity;
  const logins = [...tx.byIndex('credential', 'user', user.id)].filter(
    ({ providerId }) => tx.get('provider', providerId) !== undefined,
  );
  return Math.max(0, ...logins.map(expiryOf));
}

/** The same for wrong, expired, revoked and used-up credentials, so that it tells a stranger nothing. */
export function invalidCredential(): ClusterError {
  return new ClusterError(
    'UNAUTHENTICATED',
    "the token or invitation is not valid: it is wrong, has expired, was revoked or was already used. Ask an admin of the cluster for a new one, or with single sign-on run 'tsctl auth login'",
  );
}
