/** Certificates for HTTPS servers. They have no node identity, and cannot be used by a client. */
import { webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import type { Ms } from '#lib';
import { backdateMs } from './renewal.ts';
import { keyIdOf } from './root-io.ts';
import type { RootKeyPair } from './signer.ts';
import { algorithm, derOf, pem, serialNumber, x509 } from './x509-io.ts';

export interface ServerCertificateRequest {
  readonly root: RootKeyPair;
  /** Host names and IP addresses. Those that a client cannot connect to, such as 0.0.0.0, are left out. */
  readonly names: readonly string[];
  readonly nowMs: Ms;
  readonly lifeMs: Ms;
}

const isUsable = (name: string): boolean =>
  isIP(name) === 0 ? /^[\w-]+(?:\.[\w-]+)*$/.test(name) : !/^[0.:]+$|%/.test(name);

/** A new key and its certificate, PEM. During a rotation, clients that trust the old root accept it too. */
export async function makeServerCertificate(
  request: ServerCertificateRequest,
): Promise<{ readonly keyPem: Uint8Array; readonly certificatePem: Uint8Array }> {
  const { root, names, nowMs, lifeMs } = request;
  const library = await x509();
  const { subtle } = webcrypto;
  const keys = await subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const publicKey = keys.publicKey as unknown as CryptoKey;
  const issuer = new library.X509Certificate(derOf(root.certificatePem));
  const rootKey = await subtle.importKey('pkcs8', derOf(root.keyPem), algorithm, false, ['sign']);
  const certificate = await library.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    // The proxies verify this name.
    subject: [{ CN: ['tessera-gateway'] }],
    issuer: issuer.subjectName,
    notBefore: new Date(nowMs - backdateMs),
    notAfter: new Date(Math.min(nowMs + lifeMs, issuer.notAfter.getTime())),
    signingAlgorithm: algorithm,
    publicKey,
    signingKey: rootKey as unknown as CryptoKey,
    extensions: [
      await library.SubjectKeyIdentifierExtension.create(publicKey),
      new library.AuthorityKeyIdentifierExtension(await keyIdOf(issuer)),
      new library.BasicConstraintsExtension(false, undefined, true),
      new library.KeyUsagesExtension(library.KeyUsageFlags.digitalSignature, true),
      new library.ExtendedKeyUsageExtension([library.ExtendedKeyUsage.serverAuth]),
      new library.SubjectAlternativeNameExtension(
        [...new Set(names.filter(isUsable))].map((value) => ({
          type: isIP(value) === 0 ? 'dns' : 'ip',
          value,
        })),
      ),
    ],
  });
  const chain = [pem('CERTIFICATE', certificate.rawData), root.crossCertificatePem ?? []].flat();
  return {
    keyPem: pem('PRIVATE KEY', await subtle.exportKey('pkcs8', keys.privateKey)),
    certificatePem: Buffer.concat(chain),
  };
}
