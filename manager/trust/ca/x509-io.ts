/** Loads the X.509 library, and converts PEM. */
import { createHash, randomBytes, webcrypto } from 'node:crypto';
import type { X509Certificate } from 'node:crypto';

export type X509 = typeof import('@peculiar/x509');

export const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

let loading: Promise<X509> | undefined;

/** Loaded on demand, since loading takes 150 ms and is only needed to create certificates. */
export function x509(): Promise<X509> {
  loading ??= (async () => {
    await import('reflect-metadata');
    const library = await import('@peculiar/x509');
    library.cryptoProvider.set(webcrypto as unknown as Crypto);
    return library;
  })();
  return loading;
}

const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

export function pem(label: string, der: ArrayBuffer | Uint8Array): Uint8Array {
  const base64 = Buffer.from(der as Uint8Array).toString('base64');
  const lines = base64.match(/.{1,64}/g) ?? [];
  return new TextEncoder().encode(
    `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`,
  );
}

/** DER bytes of a PEM file with a single block. */
export function derOf(pemBytes: Uint8Array): Buffer<ArrayBuffer> {
  return Buffer.from(textOf(pemBytes).replaceAll(/-----[^-]+-----|\s/g, ''), 'base64');
}

/** Each certificate of a bundle, as PEM. */
export function certificateBlocks(bundlePem: Uint8Array): readonly string[] {
  const blocks = textOf(bundlePem).match(
    /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g,
  );
  return blocks ?? [];
}

/** Positive, never zero, 127 random bits. */
export function serialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return bytes.toString('hex');
}

const digestLength = 50;

/** SHA-256 in base 36, 50 characters: what join tokens pin. */
export function digestOf(certificate: X509Certificate): string {
  const hash = createHash('sha256').update(certificate.raw).digest('hex');
  return BigInt(`0x${hash}`).toString(36).padStart(digestLength, '0');
}
