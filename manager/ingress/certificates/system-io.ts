/** The real keys and networks of the certificate loop. */
import { createPrivateKey, createPublicKey } from 'node:crypto';
import { sendHttp } from '#lib/http-request-io';
import { algorithm, certificateBlocks, x509 } from '../../trust/ca/x509-io.ts';
import { openZone } from '../dns/open-io.ts';
import { addressesOf, changeDns } from './acme/dns-io.ts';
import { issueFromRoot, makeKey, makeRoot } from './keys-io.ts';
import { readCertificate } from './pem-io.ts';
import type { CertificatePort } from './port.ts';

const jwkOf = (keyPem: Uint8Array) =>
  createPublicKey(Buffer.from(keyPem)).export({ format: 'jwk' });

export const systemPort: CertificatePort = {
  makeRoot,
  issueFromRoot,
  readCertificate,
  send: sendHttp,
  addressesOf,
  changeDns,
  openZone,

  async makeAccountKey() {
    const { calculateJwkThumbprint } = await import('jose');
    const { keyPem } = await makeKey();
    return { keyPem, thumbprint: await calculateJwkThumbprint(jwkOf(keyPem)) };
  },

  async makeRequest(host) {
    const library = await x509();
    const { keys, keyPem } = await makeKey();
    const request = await library.Pkcs10CertificateRequestGenerator.create({
      keys,
      signingAlgorithm: algorithm,
      extensions: [new library.SubjectAlternativeNameExtension([{ type: 'dns', value: host }])],
    });
    return { keyPem, csrDer: new Uint8Array(request.rawData) };
  },

  async renewalIdOf(chainPem) {
    const library = await x509();
    const leaf = new library.X509Certificate(certificateBlocks(chainPem)[0] ?? '');
    const keyId = leaf.getExtension(library.AuthorityKeyIdentifierExtension)?.keyId;
    if (keyId === undefined) return '';
    // As DER has it, with a zero in front of a first bit that is set.
    const serial = leaf.serialNumber.replace(/^[89a-f]/i, '00$&');
    return [keyId, serial].map((hex) => Buffer.from(hex, 'hex').toString('base64url')).join('.');
  },

  async sign(keyPem, header, payload) {
    const { FlattenedSign } = await import('jose');
    return new FlattenedSign(Buffer.from(payload))
      .setProtectedHeader({
        ...header,
        alg: 'ES256',
        ...(header.kid === undefined && { jwk: jwkOf(keyPem) }),
      })
      .sign(createPrivateKey(Buffer.from(keyPem)));
  },

  async bind(keyPem, url, kid, hmacKey) {
    const { FlattenedSign } = await import('jose');
    return new FlattenedSign(Buffer.from(JSON.stringify(jwkOf(keyPem))))
      .setProtectedHeader({ alg: 'HS256', kid, url })
      .sign(Buffer.from(hmacKey, 'base64url'));
  },
};
