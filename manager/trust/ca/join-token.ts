import { ClusterError, newId } from '#lib';
import type { Random } from '#lib';
import { JoinTokens } from '#proto';

/** The parts of a join token: which root certificate to trust, and the secret. */
export interface JoinToken {
  /** 50 characters of base 36: the SHA-256 of the root certificate. */
  readonly rootDigest: string;
  /** 25 characters of base 36: 128 random bits. */
  readonly secret: string;
}

const pattern = /^TSTKN-1-([0-9a-z]{50})-([0-9a-z]{25})$/;

/** A new token for one role. It does not contain the role: the cluster knows which secret belongs to which. */
export function makeJoinToken(rootDigest: string, random: Random): string {
  return `TSTKN-1-${rootDigest}-${newId(random)}`;
}

/** New tokens for both roles, for a cluster with this root certificate. */
export function newJoinTokens(rootDigest: string, random: Random): JoinTokens {
  const worker = makeJoinToken(rootDigest, random);
  return JoinTokens.create({ worker, manager: makeJoinToken(rootDigest, random) });
}

/** INVALID_TOKEN for malformed tokens. The message never contains the input. */
export function parseJoinToken(text: string): JoinToken {
  const match = pattern.exec(text.trim());
  const [, rootDigest, secret] = match ?? [];
  if (rootDigest === undefined || secret === undefined)
    throw new ClusterError(
      'INVALID_TOKEN',
      "invalid join token: expected TSTKN-1-<50 characters>-<25 characters>; get one with 'tsctl join-token worker' on a manager",
    );
  return { rootDigest, secret };
}

/** Compares in constant time for a given length. */
export function tokensEqual(a: string, b: string): boolean {
  let difference = a.length ^ b.length;
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i % b.length);
  return difference === 0 && a.length > 0;
}
