/** Creates, signs and verifies X.509 certificates with ECDSA P-256. */
import { createHash, webcrypto, X509Certificate } from 'node:crypto';
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { NodeRole } from '#proto';
import { backdateMs } from './renewal.ts';
import type { Validity } from './renewal.ts';
import { keyIdOf, makeSuccessor } from './root-io.ts';
import { managerServerName, unitOfRole } from './signer.ts';
import type { CertificateSigner, NodeIdentity, RootKeyPair, SignRequest } from './signer.ts';
import { algorithm, certificateBlocks, derOf, digestOf, pem } from './x509-io.ts';
import { serialNumber, x509 } from './x509-io.ts';
import type { X509 } from './x509-io.ts';

const certificateBytesMax = 16 << 10;

/** A new node key and its certificate request. */
export async function makeKeyAndRequest(): Promise<{
  readonly keyPem: Uint8Array;
  readonly csrDer: Uint8Array;
}> {
  const { Pkcs10CertificateRequestGenerator } = await x509();
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const request = await Pkcs10CertificateRequestGenerator.create({
    name: 'CN=tessera-node',
    keys,
    signingAlgorithm: algorithm,
  });
  const key = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey);
  return {
    keyPem: pem('PRIVATE KEY', new Uint8Array(key)),
    csrDer: new Uint8Array(request.rawData),
  };
}

/** Caches verified keys: each request is used to derive the node id and then signed. */
const requestedKeys = new WeakMap<Uint8Array, Promise<webcrypto.CryptoKey>>();

function requestedKey(csrDer: Uint8Array): Promise<webcrypto.CryptoKey> {
  const known = requestedKeys.get(csrDer);
  if (known !== undefined) return known;
  const key = checkedKey(csrDer);
  requestedKeys.set(csrDer, key);
  return key;
}

async function checkedKey(csrDer: Uint8Array): Promise<webcrypto.CryptoKey> {
  const { Pkcs10CertificateRequest } = await x509();
  const refuse = (why: string, cause?: unknown): ClusterError =>
    new ClusterError('INVALID_ARGUMENT', `invalid certificate request: ${why}`, { cause });
  if (csrDer.length === 0 || csrDer.length > certificateBytesMax)
    throw refuse(`expected 1 to ${certificateBytesMax} bytes of PKCS#10, got ${csrDer.length}`);
  try {
    const request = new Pkcs10CertificateRequest(new Uint8Array(csrDer));
    const key = await request.publicKey.export(algorithm, ['verify']);
    if (await request.verify()) return key as unknown as webcrypto.CryptoKey;
  } catch (error) {
    throw refuse('not PKCS#10 with a P-256 key', error);
  }
  throw refuse('its signature does not match its key');
}

interface Issuer {
  readonly certificate: InstanceType<X509['X509Certificate']>;
  readonly key: webcrypto.CryptoKey;
}

/** Caches parsed issuers by root key, so that the root is not parsed again for every joining node. */
const issuers = new WeakMap<Uint8Array, Promise<Issuer>>();

function issuerOf(root: RootKeyPair): Promise<Issuer> {
  const known = issuers.get(root.keyPem);
  if (known !== undefined) return known;
  const issuer = makeIssuer(root);
  issuers.set(root.keyPem, issuer);
  return issuer;
}

async function makeIssuer({ certificatePem, keyPem }: RootKeyPair): Promise<Issuer> {
  const library = await x509();
  const der = derOf(keyPem);
  const key = await webcrypto.subtle.importKey('pkcs8', der, algorithm, false, ['sign']);
  return { certificate: new library.X509Certificate(derOf(certificatePem)), key };
}

async function sign(request: SignRequest): Promise<Uint8Array> {
  const library = await x509();
  const publicKey = await requestedKey(request.csrDer);
  const { certificate: issuer, key: signingKey } = await issuerOf(request.root);
  const isManager = request.role === NodeRole.MANAGER;
  const certificate = await library.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: [
      { CN: [request.nodeId] },
      { OU: [isManager ? unitOfRole.manager : unitOfRole.worker] },
      { O: [request.clusterId] },
    ],
    issuer: issuer.subjectName,
    notBefore: new Date(request.nowMs - backdateMs),
    notAfter: new Date(Math.min(request.nowMs + request.lifeMs, issuer.notAfter.getTime())),
    signingAlgorithm: algorithm,
    publicKey: publicKey as unknown as CryptoKey,
    signingKey: signingKey as unknown as CryptoKey,
    extensions: [
      await library.SubjectKeyIdentifierExtension.create(publicKey as unknown as CryptoKey),
      new library.AuthorityKeyIdentifierExtension(await keyIdOf(issuer)),
      new library.BasicConstraintsExtension(false, undefined, true),
      new library.KeyUsagesExtension(library.KeyUsageFlags.digitalSignature, true),
      new library.ExtendedKeyUsageExtension([
        library.ExtendedKeyUsage.clientAuth,
        library.ExtendedKeyUsage.serverAuth,
      ]),
      new library.SubjectAlternativeNameExtension([
        { type: 'dns', value: request.nodeId },
        ...(isManager ? [{ type: 'dns' as const, value: managerServerName }] : []),
      ]),
    ],
  });
  return concatenated(pem('CERTIFICATE', certificate.rawData), request.root.crossCertificatePem);
}

async function nodeIdOf(csrDer: Uint8Array): Promise<string> {
  const key = await webcrypto.subtle.exportKey('spki', await requestedKey(csrDer));
  const hash = createHash('sha256').update(new Uint8Array(key)).digest('hex').slice(0, 32);
  return BigInt(`0x${hash}`).toString(36).padStart(25, '0');
}

export { makeRootCa } from './root-io.ts';

export const certificateSigner: CertificateSigner = { sign, nodeIdOf, makeSuccessor };

function concatenated(first: Uint8Array, second: Uint8Array | undefined): Uint8Array {
  return second === undefined ? first : new Uint8Array(Buffer.concat([first, second]));
}

/** SHA-256 of the certificate in base 36, 50 characters: what join tokens pin. INVALID_ARGUMENT. */
export function certificateDigest(certificatePem: Uint8Array): string {
  return digestOf(parse(certificatePem));
}

function parse(certificatePem: Uint8Array): X509Certificate {
  try {
    return new X509Certificate(Buffer.from(certificatePem));
  } catch (error) {
    throw new ClusterError('INVALID_ARGUMENT', 'not a certificate in PEM', { cause: error });
  }
}

/** When it expires, ms since the epoch. */
export const certificateEndMs = (pem: Uint8Array): number => parse(pem).validToDate.getTime();

/** The identity in a node certificate. INVALID_ARGUMENT when it is not a Tessera node certificate. */
export function readNodeCertificate(certificatePem: Uint8Array): NodeIdentity & Validity {
  return identityOf(parse(certificatePem));
}

/** As `readNodeCertificate`, for a parsed certificate. Does not verify its signature. */
export function identityOf(certificate: X509Certificate): NodeIdentity & Validity {
  const subject = certificate.toLegacyObject().subject as unknown as Record<string, unknown>;
  const { CN: nodeId, OU: unit, O: clusterId } = subject;
  const isKnownUnit = unit === unitOfRole.manager || unit === unitOfRole.worker;
  if (typeof nodeId !== 'string' || typeof clusterId !== 'string' || !isKnownUnit)
    throw new ClusterError('INVALID_ARGUMENT', 'not a cluster node certificate');
  return {
    nodeId,
    clusterId,
    role: unit === unitOfRole.manager ? NodeRole.MANAGER : NodeRole.WORKER,
    notBeforeMs: certificate.validFromDate.getTime(),
    notAfterMs: certificate.validToDate.getTime(),
  };
}

/**
 * The fingerprint of the root in the bundle that a certificate chains to, directly or through the intermediate
 * certificate sent with it; undefined when there is none or a certificate is expired.
 */
export function trustedRootOf(
  certificate: X509Certificate,
  bundlePem: Uint8Array,
  nowMs: Ms,
): string | undefined {
  if (!isValidAt(certificate, nowMs)) return undefined;
  const roots = rootsOf(bundlePem);
  const root = roots.find((one) => isSignedBy(certificate, one));
  if (root !== undefined) return root.fingerprint256;
  const intermediate = certificate.issuerCertificate;
  if (intermediate === undefined || !intermediate.ca || !isSignedBy(certificate, intermediate))
    return undefined;
  if (!isValidAt(intermediate, nowMs)) return undefined;
  return roots.find((one) => isSignedBy(intermediate, one))?.fingerprint256;
}

function isValidAt(certificate: X509Certificate, nowMs: Ms): boolean {
  const { validFromDate, validToDate } = certificate;
  return validFromDate.getTime() <= nowMs && nowMs <= validToDate.getTime();
}

function isSignedBy(certificate: X509Certificate, root: X509Certificate): boolean {
  return certificate.checkIssued(root) && certificate.verify(root.publicKey);
}

/** Caches parsed bundles, since every connection is verified against the daemon's bundle. */
const roots = new WeakMap<Uint8Array, readonly X509Certificate[]>();

/** The certificates of a trust bundle, in its order. */
export function rootsOf(bundlePem: Uint8Array): readonly X509Certificate[] {
  const known = roots.get(bundlePem);
  if (known !== undefined) return known;
  const parsed = certificateBlocks(bundlePem).map((block) => new X509Certificate(block));
  roots.set(bundlePem, parsed);
  return parsed;
}

/** The root in the bundle that signed a node certificate; undefined when there is none. */
export function signerOf(
  certificatePem: Uint8Array,
  bundlePem: Uint8Array,
): X509Certificate | undefined {
  const certificate = parse(certificatePem);
  return rootsOf(bundlePem).find((root) => isSignedBy(certificate, root));
}
