/** Creates the cluster's root certificate and its successors. */
import { createPrivateKey, webcrypto, X509Certificate } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { ClusterError, messageOf } from '#lib';
import type { Ms } from '#lib';
import { backdateMs } from './renewal.ts';
import { rootLifeMs } from './signer.ts';
import type { RootKeyPair, Successor, SuccessorRequest } from './signer.ts';
import { algorithm, certificateBlocks, derOf, digestOf, pem } from './x509-io.ts';
import { serialNumber, x509 } from './x509-io.ts';
import type { X509 } from './x509-io.ts';

type Certificate = InstanceType<X509['X509Certificate']>;

/** Minimum remaining lifetime of a root certificate provided by the user. */
const lifeLeftMinMs = 24 * 60 * 60 * 1000;

/** A self-signed root for a new cluster, valid for 20 years. */
export async function makeRootCa(clusterId: string, nowMs: Ms): Promise<RootKeyPair> {
  const library = await x509();
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const certificate = await library.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: [{ CN: ['tessera-ca'] }, { O: [clusterId] }],
    notBefore: new Date(nowMs - backdateMs),
    notAfter: new Date(nowMs + rootLifeMs),
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      await library.SubjectKeyIdentifierExtension.create(keys.publicKey as unknown as CryptoKey),
      // No path length limit: the root cross-signs its successor, whatever its name.
      new library.BasicConstraintsExtension(true, undefined, true),
      new library.KeyUsagesExtension(
        library.KeyUsageFlags.keyCertSign | library.KeyUsageFlags.cRLSign,
        true,
      ),
    ],
  });
  const key = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey);
  return {
    certificatePem: pem('CERTIFICATE', certificate.rawData),
    keyPem: pem('PRIVATE KEY', new Uint8Array(key)),
  };
}

/** Creates the new root, cross-signed by the current one. INVALID_ARGUMENT when the provided one is unsuitable. */
export async function makeSuccessor(request: SuccessorRequest): Promise<Successor> {
  const { clusterId, given, nowMs, current } = request;
  const next =
    given === undefined ? await makeRootCa(clusterId, nowMs) : await checkedRoot(given, nowMs);
  const certificate = new X509Certificate(Buffer.from(next.certificatePem));
  const before = new X509Certificate(Buffer.from(current.certificatePem));
  if (certificate.publicKey.equals(before.publicKey))
    throw invalid('it has the same key as the current root: create one with a new key');
  if ((await pathLengthOf(before)) === 0 && certificate.subject !== before.subject)
    throw invalid(
      `the current root can only sign one with the same name (${oneLine(before.subject)}): run ` +
        "'tsctl swarm ca --rotate' without --ca-cert first, then again with it",
    );
  const crossCertificatePem = await certify(current, next.certificatePem);
  return { ...next, digest: digestOf(certificate), crossCertificatePem };
}

const oneLine = (subject: string): string => subject.replaceAll('\n', ', ');

async function pathLengthOf(certificate: X509Certificate): Promise<number | undefined> {
  const library = await x509();
  const { BasicConstraintsExtension, X509Certificate: Parsed } = library;
  return new Parsed(certificate.raw).getExtension(BasicConstraintsExtension)?.pathLength;
}

/** The key identifier for certificates signed by `issuer`. */
export async function keyIdOf(issuer: Certificate): Promise<string> {
  const { SubjectKeyIdentifierExtension } = await x509();
  const written = issuer.getExtension(SubjectKeyIdentifierExtension)?.keyId;
  return written ?? Buffer.from(await issuer.publicKey.getKeyIdentifier()).toString('hex');
}

/** A cross-certificate: name and key of `rootPem`, signed by `issuer`. */
async function certify(issuer: RootKeyPair, rootPem: Uint8Array): Promise<Uint8Array> {
  const library = await x509();
  const root = new library.X509Certificate(derOf(rootPem));
  const by = new library.X509Certificate(derOf(issuer.certificatePem));
  const der = derOf(issuer.keyPem);
  const signingKey = await webcrypto.subtle.importKey('pkcs8', der, algorithm, false, ['sign']);
  const publicKey = await root.publicKey.export(algorithm, ['verify']);
  const certificate = await library.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: root.subjectName,
    issuer: by.subjectName,
    notBefore: new Date(Math.max(root.notBefore.getTime(), by.notBefore.getTime())),
    notAfter: new Date(Math.min(root.notAfter.getTime(), by.notAfter.getTime())),
    signingAlgorithm: algorithm,
    publicKey,
    signingKey: signingKey as unknown as CryptoKey,
    extensions: [
      new library.SubjectKeyIdentifierExtension(await keyIdOf(root)),
      new library.AuthorityKeyIdentifierExtension(await keyIdOf(by)),
      new library.BasicConstraintsExtension(true, undefined, true),
      new library.KeyUsagesExtension(library.KeyUsageFlags.keyCertSign, true),
    ],
  });
  return pem('CERTIFICATE', certificate.rawData);
}

function invalid(why: string, cause?: unknown): ClusterError {
  return new ClusterError('INVALID_ARGUMENT', `invalid root certificate: ${why}`, {
    cause,
  });
}

async function checkedRoot(given: RootKeyPair, nowMs: Ms): Promise<RootKeyPair> {
  const [block, ...others] = certificateBlocks(given.certificatePem);
  if (block === undefined || others.length > 0)
    throw invalid(
      `expected one certificate in PEM, got ${block === undefined ? 0 : others.length + 1}`,
    );
  const certificate = parsed(block);
  const key = parsedKey(given.keyPem);
  if (!certificate.ca || !(await maySign(certificate)))
    throw invalid('it is not a CA certificate (CA:TRUE, keyCertSign)');
  if (!certificate.checkIssued(certificate) || !certificate.verify(certificate.publicKey))
    throw invalid('it is not self-signed: use a self-signed root');
  if (key.asymmetricKeyDetails?.namedCurve !== 'prime256v1')
    throw invalid(
      "its key is not ECDSA P-256: create one with 'openssl ecparam -name prime256v1 -genkey -noout'",
    );
  if (!certificate.checkPrivateKey(key)) throw invalid('the private key does not match it');
  const from = certificate.validFromDate.getTime();
  const until = certificate.validToDate.getTime();
  if (from > nowMs || until < nowMs + lifeLeftMinMs)
    throw invalid(
      `it is valid from ${certificate.validFrom} to ${certificate.validTo}: it must be valid now and for at least one more day`,
    );
  return {
    certificatePem: pem('CERTIFICATE', certificate.raw),
    keyPem: pem('PRIVATE KEY', key.export({ type: 'pkcs8', format: 'der' })),
  };
}

function parsed(block: string): X509Certificate {
  try {
    return new X509Certificate(block);
  } catch (error) {
    throw invalid(messageOf(error), error);
  }
}

function parsedKey(keyPem: Uint8Array): KeyObject {
  try {
    return createPrivateKey(Buffer.from(keyPem));
  } catch {
    // Omit the cause: it could contain parts of the key.
    throw invalid('its key is not a private key in PEM without a passphrase');
  }
}

/** Without the key usage extension, any use is allowed. */
async function maySign(certificate: X509Certificate): Promise<boolean> {
  const { KeyUsageFlags, KeyUsagesExtension, X509Certificate: Parsed } = await x509();
  const usages = new Parsed(certificate.raw).getExtension(KeyUsagesExtension)?.usages;
  return usages === undefined || (usages & KeyUsageFlags.keyCertSign) !== 0;
}
