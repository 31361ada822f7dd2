import { join } from 'node:path';
import test from 'ava';
import { connectTo } from '#client/client-io';
import { requireCertificates, requireKeyPair } from '#lib/pem-files-io';
import { makeRootCa } from '#manager/trust/ca/certificates-io';

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);

test('errors about certificates and keys name the file', async (t) => {
  const nowMs = 1_800_000_000_000;
  const [one, other] = [await makeRootCa('a', nowMs), await makeRootCa('b', nowMs)];
  const certificate = { path: 'node.pem', bytes: one.certificatePem };
  const key = { path: 'key.pem', bytes: one.keyPem };
  t.is(requireCertificates(certificate).length, 1);
  t.notThrows(() => requireKeyPair(certificate, key, nowMs));

  const broken = encode('-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n');
  const wrong: readonly (readonly [Uint8Array, RegExp])[] = [
    [encode(''), /^ca\.pem: contains no certificate$/],
    [one.keyPem, /^ca\.pem: contains a private key, not a certificate$/],
    [Buffer.concat([one.certificatePem, broken]), /^ca\.pem: certificate 2 of 2 is invalid$/],
  ];
  for (const [bytes, message] of wrong)
    t.throws(() => requireCertificates({ path: 'ca.pem', bytes }), {
      code: 'INVALID_ARGUMENT',
      message,
    });

  const pairs: readonly (readonly [Uint8Array, number, RegExp])[] = [
    [other.keyPem, nowMs, /^key\.pem: the private key does not match .* node\.pem$/],
    [one.certificatePem, nowMs, /^key\.pem: contains no valid private key/],
    [one.keyPem, nowMs * 2, /^node\.pem: the certificate expired on 20/],
  ];
  for (const [bytes, at, message] of pairs)
    t.throws(() => requireKeyPair(certificate, { path: 'key.pem', bytes }, at), {
      code: 'INVALID_ARGUMENT',
      message,
    });
});

test('a CLI context with an invalid certificate file is rejected with its path', (t) => {
  const file = join(import.meta.dirname, '../../package.json');
  const tls = { ca: file, certificate: file, key: file };
  t.throws(() => connectTo({ host: '127.0.0.1:1', tls }), {
    code: 'INVALID_ARGUMENT',
    message: `${file}: contains no certificate`,
  });
});
