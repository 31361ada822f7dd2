/** Makes keys, certificate requests, and the roots and certificates of the cluster's CA for routes. */
import { webcrypto } from 'node:crypto';
import type { Ms } from '#lib';
import { IssuedCertificate, Issuer } from '#proto';
import { backdateMs } from '../../trust/ca/renewal.ts';
import { keyIdOf } from '../../trust/ca/root-io.ts';
import { rootLifeMs } from '../../trust/ca/signer.ts';
import { algorithm, derOf, pem, serialNumber, x509 } from '../../trust/ca/x509-io.ts';
import { privateDomains } from '#spec/service/private-domains';
import { rootIds } from './names.ts';
import { dayMs } from './plan.ts';

const lifeMs: Ms = 90 * dayMs;
const nameConstraintsOid = '2.5.29.30';
const { subtle } = webcrypto;

type KeyPair = { publicKey: CryptoKey; privateKey: CryptoKey };

export async function makeKey(): Promise<{ keys: KeyPair; keyPem: Uint8Array }> {
  const keys = await subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const keyPem = pem('PRIVATE KEY', await subtle.exportKey('pkcs8', keys.privateKey));
  return { keys: keys as unknown as KeyPair, keyPem };
}

/** DER, for contents below 128 bytes. */
const tagged = (tag: number, ...parts: Uint8Array[]): Buffer<ArrayBuffer> => {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.from([tag, content.length]), content]);
};

/** RFC 5280, 4.2.1.10: only the private domains, and no IP address. */
function privateNamesOnly(): Buffer<ArrayBuffer> {
  const domains = privateDomains.map((name) => tagged(0x30, tagged(0x82, Buffer.from(name))));
  const addresses = [8, 32].map((length) => tagged(0x30, tagged(0x87, Buffer.alloc(length))));
  return tagged(0x30, tagged(0xa0, ...domains), tagged(0xa1, ...addresses));
}

export async function makeRoot(id: string, clusterId: string, nowMs: Ms): Promise<Issuer> {
  const library = await x509();
  const { keys, keyPem } = await makeKey();
  const isLimited = id === rootIds.privateNames;
  const certificate = await library.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: [{ CN: [`Tessera ${isLimited ? 'private' : 'other'} names ${clusterId.slice(0, 12)}`] }],
    notBefore: new Date(nowMs - backdateMs),
    notAfter: new Date(nowMs + rootLifeMs),
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      await library.SubjectKeyIdentifierExtension.create(keys.publicKey),
      new library.BasicConstraintsExtension(true, 0, true),
      new library.KeyUsagesExtension(library.KeyUsageFlags.keyCertSign, true),
      new library.ExtendedKeyUsageExtension([library.ExtendedKeyUsage.serverAuth]),
      ...(isLimited ? [new library.Extension(nameConstraintsOid, true, privateNamesOnly())] : []),
    ],
  });
  return Issuer.create({ id, keyPem, certificatePem: pem('CERTIFICATE', certificate.rawData) });
}

export async function issueFromRoot(
  root: Issuer,
  host: string,
  nowMs: Ms,
): Promise<IssuedCertificate> {
  const library = await x509();
  const { keys, keyPem } = await makeKey();
  const issuer = new library.X509Certificate(derOf(root.certificatePem));
  const signingKey = await subtle.importKey('pkcs8', derOf(root.keyPem), algorithm, false, [
    'sign',
  ]);
  const certificate = await library.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    // A common name has at most 64 characters.
    subject: [{ O: ['Tessera'] }, ...(host.length <= 64 ? [{ CN: [host] }] : [])],
    issuer: issuer.subjectName,
    notBefore: new Date(nowMs - backdateMs),
    notAfter: new Date(nowMs + lifeMs),
    signingAlgorithm: algorithm,
    publicKey: keys.publicKey,
    signingKey: signingKey as unknown as CryptoKey,
    extensions: [
      new library.AuthorityKeyIdentifierExtension(await keyIdOf(issuer)),
      new library.BasicConstraintsExtension(false, undefined, true),
      new library.KeyUsagesExtension(library.KeyUsageFlags.digitalSignature, true),
      new library.ExtendedKeyUsageExtension([library.ExtendedKeyUsage.serverAuth]),
      new library.SubjectAlternativeNameExtension([{ type: 'dns', value: host }]),
    ],
  });
  return IssuedCertificate.create({
    chainPem: pem('CERTIFICATE', certificate.rawData),
    keyPem,
    notBeforeMs: certificate.notBefore.getTime(),
    notAfterMs: certificate.notAfter.getTime(),
    issuer: issuer.subjectName.getField('CN').join(' '),
    origin: root.id,
    renewAtMs: Math.round(nowMs + (lifeMs * 2) / 3),
  });
}
