import { ClusterError } from '#lib';
import {
  CreateTokenResponse,
  CredentialKind,
  ListTokensResponse,
  RemoveTokenResponse,
  Role,
  TokenDetails,
  formatToken,
} from '#proto';
import type { Credential } from '#proto';
import { issueCredential } from '../../access/auth/credentials.ts';
import { checkedGrants, checkedLife, findAmong } from '../../access/auth/requests.ts';
import { redactCredential, requireName } from '../../access/auth/requests.ts';
import { requireSubject, withEffectiveGrants } from '../../access/auth/subject.ts';
import type { Subject } from '../../access/auth/subject.ts';
import { managerAddresses } from '../cluster/manager-status.ts';
import { committed } from '../committed.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { pageOf } from '../pages.ts';

type TokenHandlers = Pick<ControlHandlers, 'createToken' | 'listTokens' | 'removeToken'>;

const tokenDays = { default: 90, max: 3_650 } as const;

const isAdmin = ({ grants }: Subject): boolean => grants.some(({ role }) => role === Role.ADMIN);

/** Admins manage all tokens, other users their own, and a token only itself. */
function manages(subject: Subject, { id, kind, userId }: Credential): boolean {
  if (kind !== CredentialKind.TOKEN) return false;
  if (isAdmin(subject)) return true;
  return subject.kind === 'user' ? userId === subject.userId : id === subject.credentialId;
}

/** Tokens for machines. */
export function tokenHandlers(options: ControlOptions): TokenHandlers {
  const { store, clock, random, log } = options;
  return {
    async createToken(request, { caller }) {
      const { name } = request;
      requireName('token', name);
      const lifeMs = checkedLife(request.lifeMs, tokenDays);
      const key = request.clientKeyDigest.length > 0 ? request.clientKeyDigest : undefined;
      if (key !== undefined && key.length !== 32)
        throw new ClusterError('INVALID_ARGUMENT', 'client_key_digest must be a SHA-256 digest');
      const result = await store.update((tx) => {
        const nowMs = clock.now();
        const creator = requireSubject(tx, caller, nowMs);
        // Otherwise a leaked token could outlive its revocation. An admin has other ways to do that anyway.
        if (creator.kind === 'token' && !isAdmin(creator))
          throw new ClusterError(
            'PERMISSION_DENIED',
            'a token needs the role admin to create tokens: run this as a user',
          );
        const grants = checkedGrants(request.grants, creator.grants);
        const old = tx.byName('credential', name);
        if (old !== undefined && old.expiresAtMs > nowMs)
          throw new ClusterError(
            'ALREADY_EXISTS',
            manages(creator, old)
              ? `token ${name} already exists: choose another name, or remove it with 'tsctl token rm ${name}'`
              : `token ${name} already exists, and is not yours: choose another name`,
          );
        if (old !== undefined) tx.remove('credential', old.id);
        const latestMs = creator.kind === 'token' ? creator.expiresAtMs : undefined;
        const expiresAtMs = Math.min(nowMs + lifeMs, latestMs ?? Infinity);
        const fields = { name, grants, expiresAtMs, userId: creator.userId ?? '' };
        return issueCredential(tx, { ...fields, kind: CredentialKind.TOKEN }, random, nowMs, key);
      });
      log.info('token created', { name });
      return CreateTokenResponse.create({
        credential: redactCredential(committed(result, 'credential', result.value.id)),
        token: key === undefined ? formatToken(result.value) : '',
        managerAddresses: store.view((tx) => managerAddresses(tx, options.managerStatus())),
      });
    },

    async listTokens({ afterId }, { caller, signal }) {
      await store.readBarrier(signal);
      const { items, nextAfterId } = store.view((tx) => {
        const subject = requireSubject(tx, caller, clock.now());
        const show = (stored: Credential): TokenDetails | undefined => {
          if (!manages(subject, stored)) return undefined;
          const provider =
            stored.providerId && (tx.get('provider', stored.providerId)?.spec?.name ?? '(removed)');
          const owner = tx.get('user', stored.userId)?.name ?? provider;
          return TokenDetails.create({
            credential: redactCredential(withEffectiveGrants(tx, stored)),
            owner,
          });
        };
        return pageOf(tx.list('credential', afterId), show, (one) => TokenDetails.encode(one));
      });
      return ListTokensResponse.create({ tokens: items, nextAfterId });
    },

    async removeToken({ ref }, { caller }) {
      const { value: name } = await store.update((tx) => {
        const subject = requireSubject(tx, caller, clock.now());
        const tokens = [...tx.list('credential')].filter((one) => manages(subject, one));
        const token = findAmong('token', tokens, ref, 'token ls');
        tx.remove('credential', token.id);
        return token.name;
      });
      log.info('token removed', { name });
      return RemoveTokenResponse.create();
    },
  };
}
