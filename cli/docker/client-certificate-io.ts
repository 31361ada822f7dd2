/** A key and a certificate with which Docker's clients use a token. The cluster knows the token by the key's digest. */
import { createHash, KeyObject, webcrypto } from 'node:crypto';
import type { Ms } from '#lib';

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
/** For clients whose clock is behind. */
const backdateMs: Ms = 24 * 3_600_000;

export interface ClientKey {
  /** SHA-256 of the public key as SubjectPublicKeyInfo. */
  readonly digest: Uint8Array;
  readonly keyPem: string;
  certificatePem(credentialId: string, nowMs: Ms, expiresAtMs: Ms): Promise<string>;
}

export async function makeClientKey(): Promise<ClientKey> {
  await import('reflect-metadata');
  const { AuthorityKeyIdentifierExtension, X509CertificateGenerator } = await import(
    '@peculiar/x509'
  );
  const { subtle } = webcrypto;
  const { publicKey, privateKey } = await subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const publicDer = new Uint8Array(await subtle.exportKey('spki', publicKey));
  return {
    digest: createHash('sha256').update(publicDer).digest(),
    keyPem: KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' }).toString(),
    async certificatePem(credentialId, nowMs, expiresAtMs) {
      const parameters = {
        subject: [{ CN: [credentialId] }],
        // Go sends a certificate only if the server asks for its issuer, and the gateway asks for its own name.
        issuer: [{ CN: ['tessera-gateway'] }],
        // Keeps OpenSSL from trying the gateway's key on the signature, which would fail during the handshake.
        extensions: [new AuthorityKeyIdentifierExtension('00'.repeat(20))],
        notBefore: new Date(nowMs - backdateMs),
        notAfter: new Date(expiresAtMs),
        signingAlgorithm: algorithm,
        publicKey: publicKey as unknown as CryptoKey,
        signingKey: privateKey as unknown as CryptoKey,
      };
      const crypto = webcrypto as unknown as Crypto;
      return `${(await X509CertificateGenerator.create(parameters, crypto)).toString('pem')}\n`;
    },
  };
}
