/** The root certificate as Docker describes it. */
import type { Cluster } from '#proto';

/** The DER elements inside the one at the start of `bytes`. */
function childrenOf(bytes: Uint8Array): Uint8Array[] {
  const spanAt = (at: number): readonly [start: number, end: number] => {
    const first = bytes[at + 1] ?? 0;
    const start = at + 2 + (first < 0x80 ? 0 : first - 0x80);
    const long = bytes.subarray(at + 2, start).reduce((sum, byte) => sum * 256 + byte, 0);
    return [start, Math.min(bytes.length, start + (first < 0x80 ? first : long))];
  };
  const children: Uint8Array[] = [];
  const [start, end] = spanAt(0);
  for (let at = start; at < end; at = spanAt(at)[1])
    children.push(bytes.subarray(at, spanAt(at)[1]));
  return children;
}

export function tlsInfoJson(cluster: Cluster | undefined) {
  const pem = new TextDecoder().decode(cluster?.rootCa?.certificatePem);
  const der = Uint8Array.fromBase64(/-\n([^-]*)-/.exec(pem)?.[1] ?? '');
  // RFC 5280 4.1: version, serial number, algorithm, issuer, validity, subject, public key.
  const [subject, key] = childrenOf(childrenOf(der)[0] ?? der).slice(5);
  return {
    TrustRoot: pem,
    CertIssuerSubject: subject?.toBase64(),
    CertIssuerPublicKey: key?.toBase64(),
  };
}
