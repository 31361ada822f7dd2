/** The secrets of credentials. They are 256 random bits, so a fast hash without a salt protects them. */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import type { Random } from '#lib';

export function newSecret(random: Random): string {
  return random.bytes(32).toHex();
}

/** Stands for the secret of a token that is proven with a key. It is not secret, but no token's text can contain it. */
export const keySecret = (digest: Uint8Array): string => `key:${digest.toHex()}`;

export function hashOf(secret: string): Uint8Array {
  return new Uint8Array(createHash('sha256').update(secret).digest());
}

/** Compares in constant time. */
export function hasHash(secret: string, hash: Uint8Array | undefined): boolean {
  const own = hashOf(secret);
  return hash?.length === own.length && timingSafeEqual(own, hash);
}

/** A secret that only the holder of `secret` can compute, and computes the same way each time. */
export function deriveSecret(secret: string, salt: Uint8Array): string {
  return createHmac('sha256', secret).update(salt).digest('hex');
}
