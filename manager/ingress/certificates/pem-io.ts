/** Reads a certificate with its key, and checks that a proxy can serve it. */
import { X509Certificate, createPrivateKey } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import type { Ms } from '#lib';
import { IssuedCertificate } from '#proto';
import { printable } from '../../base/agent-requests/printable.ts';
import { certificateBlocks } from '../../trust/ca/x509-io.ts';
import { isWildcard } from './names.ts';

/** HAProxy's socket takes a certificate in one piece, which has to fit its buffer. */
const pemBytesMax = 15_000;
const clockSkewMs: Ms = 5 * 60_000;
const serverAuth = '1.3.6.1.5.5.7.3.1';
const curves: ReadonlySet<string | undefined> = new Set(['prime256v1', 'secp384r1', 'secp521r1']);

function attempt<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}

const namesOf = (leaf: X509Certificate): readonly string[] =>
  (leaf.subjectAltName ?? '')
    .split(', ')
    .flatMap((entry) => /^DNS:([\w*.-]+)$/.exec(entry)?.[1]?.toLowerCase() ?? []);

const covers = (name: string, host: string): boolean =>
  name === host || (!isWildcard(host) && name === host.replace(/^[^.]+\./, '*.'));

function isStrong({ asymmetricKeyType: type, asymmetricKeyDetails: details }: KeyObject): boolean {
  if (type === 'rsa') return (details?.modulusLength ?? 0) >= 2048;
  return type === 'ec' && curves.has(details?.namedCurve);
}

function issuerOf(leaf: X509Certificate): string {
  const parts = ['O', 'CN'].flatMap(
    (name) => new RegExp(`^${name}=(.*)$`, 'm').exec(leaf.issuer ?? '')?.[1] ?? [],
  );
  return printable(parts.join(' ')).slice(0, 100);
}

function problemOf(leaf: X509Certificate, host: string, nowMs: Ms): string | undefined {
  const names = namesOf(leaf);
  if (!names.some((name) => covers(name, host)))
    return names.length === 0
      ? 'the certificate has no DNS name among its subject alternative names'
      : `the certificate is for ${names.slice(0, 5).join(', ')}${names.length > 5 ? ' and others' : ''}`;
  if (leaf.validToDate.getTime() <= nowMs)
    return `the certificate expired on ${leaf.validToDate.toISOString()}`;
  if (leaf.validFromDate.getTime() > nowMs + clockSkewMs)
    return `the certificate is not valid before ${leaf.validFromDate.toISOString()}`;
  if (leaf.keyUsage?.includes(serverAuth) === false) return 'the certificate is not for servers';
  return undefined;
}

/**
 * The chain and key in `pem`, in any order and rewritten without other text; or why they cannot be served for `host`.
 * Without `nowMs`, the dates are not checked. The reason never quotes the key.
 */
export function readCertificate(
  pem: Uint8Array,
  host: string,
  nowMs?: Ms,
): IssuedCertificate | string {
  if (pem.length > 4 * pemBytesMax) return `it is larger than ${4 * pemBytesMax} bytes`;
  const all = attempt(() => certificateBlocks(pem).map((block) => new X509Certificate(block)));
  if (all === undefined) return 'one of its certificates is damaged';
  if (all.length === 0) return 'it has no certificate in PEM';
  const text = Buffer.from(pem).toString();
  if (text.includes('ENCRYPTED')) return "its key has a passphrase: remove it with 'openssl pkey'";
  const key = attempt(() => createPrivateKey(text));
  if (key === undefined)
    return 'it has no private key in PEM: put the chain and the key in one file';
  if (!isStrong(key))
    return 'its key must be RSA with at least 2048 bits, or ECDSA with P-256, P-384 or P-521';
  const leaf = all.find((one) => attempt(() => one.checkPrivateKey(key)));
  if (leaf === undefined) return 'its key does not belong to its certificate';
  const [notBeforeMs, notAfterMs] = [leaf.validFromDate.getTime(), leaf.validToDate.getTime()];
  const problem = problemOf(leaf, host, nowMs ?? notBeforeMs);
  if (problem !== undefined) return problem;
  const chain = [leaf, ...all.filter((one) => one !== leaf)].map(String).join('');
  const keyPem = key.export({ type: 'pkcs8', format: 'pem' }).toString();
  if (chain.length + keyPem.length > pemBytesMax)
    return `its chain and key are larger than ${pemBytesMax} bytes: leave out the root certificates`;
  // The security level of OpenSSL in the distributions, with which HAProxy loads it.
  if (
    !attempt(() => createSecureContext({ cert: chain, key: keyPem, ciphers: 'DEFAULT@SECLEVEL=2' }))
  )
    return 'OpenSSL refuses its chain, as it does for SHA-1 signatures and short keys';
  return IssuedCertificate.create({
    chainPem: new TextEncoder().encode(chain),
    keyPem: new TextEncoder().encode(keyPem),
    notBeforeMs: Math.max(0, notBeforeMs),
    notAfterMs: Math.max(0, notAfterMs),
    issuer: issuerOf(leaf),
    renewAtMs: Math.max(0, Math.round(notAfterMs - (notAfterMs - notBeforeMs) / 3)),
  });
}
