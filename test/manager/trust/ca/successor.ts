import { generateKeyPairSync, webcrypto } from 'node:crypto';
import type { AddressInfo } from 'node:net';
import { connect, createServer } from 'node:tls';
import test from 'ava';
import { NodeRole } from '#proto';
import {
  certificateSigner,
  makeKeyAndRequest,
  makeRootCa,
} from '#manager/trust/ca/certificates-io';
import type { RootKeyPair } from '#manager/trust/ca/signer';
import { algorithm, pem, serialNumber, x509 } from '#manager/trust/ca/x509-io';

const hourMs = 3_600_000;
const clusterId = 'cluster1';
const nowMs = Date.now();

interface Shape {
  readonly name?: string;
  readonly isAuthority?: boolean;
  /** As in the roots of clusters created by version 0.1. */
  readonly pathLength?: number;
  readonly lifeMs?: number;
}

async function rootOf(shape: Shape): Promise<RootKeyPair> {
  const { name = 'CN=tessera-ca, O=cluster1', isAuthority = true, lifeMs = 48 * hourMs } = shape;
  const library = await x509();
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const certificate = await library.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name,
    notBefore: new Date(nowMs - hourMs),
    notAfter: new Date(nowMs + lifeMs),
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      new library.BasicConstraintsExtension(isAuthority, shape.pathLength, true),
      await library.SubjectKeyIdentifierExtension.create(keys.publicKey as unknown as CryptoKey),
    ],
  });
  const key = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey);
  return {
    certificatePem: pem('CERTIFICATE', certificate.rawData),
    keyPem: pem('PRIVATE KEY', new Uint8Array(key)),
  };
}

const succeed = (current: RootKeyPair, given?: RootKeyPair) =>
  certificateSigner.makeSuccessor({ clusterId, current, given, nowMs });

/** Whether a client that only trusts `root` accepts a manager certificate signed by `signer`. */
async function isTrusted(signer: RootKeyPair, root: RootKeyPair): Promise<boolean> {
  const { keyPem, csrDer } = await makeKeyAndRequest();
  const identity = { nodeId: 'node1', clusterId, role: NodeRole.MANAGER };
  const request = { ...identity, root: signer, csrDer, nowMs, lifeMs: hourMs };
  const certificate = await certificateSigner.sign(request);
  const server = createServer({ key: Buffer.from(keyPem), cert: Buffer.from(certificate) });
  const { promise, resolve } = Promise.withResolvers<void>();
  server.listen(0, '127.0.0.1', resolve);
  await promise;
  const socket = connect({
    host: '127.0.0.1',
    port: (server.address() as AddressInfo).port,
    servername: 'tessera-manager',
    ca: Buffer.from(root.certificatePem),
  });
  const isGood = await new Promise<boolean>((settle) => {
    socket.once('secureConnect', () => settle(true));
    socket.once('error', () => settle(false));
  });
  socket.destroy();
  server.close();
  return isGood;
}

test('nodes that trust either root accept certificates from the new one', async (t) => {
  for (const old of [await makeRootCa(clusterId, nowMs), await rootOf({ pathLength: 0 })]) {
    const next = await succeed(old);
    t.true(await isTrusted(next, old));
    t.true(await isTrusted(next, next));
    t.false(await isTrusted(old, next), 'the old root is worth nothing to the new one');
  }
});

test('a custom root may have any name, unless the current root forbids it', async (t) => {
  const given = await rootOf({ name: 'CN=Example Root, O=Example' });
  const current = await makeRootCa(clusterId, nowMs);
  const next = await succeed(current, given);
  t.true(await isTrusted(next, current));
  t.true(await isTrusted(next, given));
  await t.throwsAsync(succeed(await rootOf({ pathLength: 0 }), given), {
    message:
      /can only sign one with the same name \(.*tessera-ca.*\): run 'tsctl swarm ca --rotate'/,
  });
});

test('an unsuitable root is refused with the reason', async (t) => {
  const current = await makeRootCa(clusterId, nowMs);
  const other = await rootOf({});
  const { keyPem } = other;
  const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const rsaPem = new TextEncoder().encode(
    String(rsa.privateKey.export({ type: 'pkcs8', format: 'pem' })),
  );
  const both = new Uint8Array(Buffer.concat([current.certificatePem, other.certificatePem]));
  const { csrDer } = await makeKeyAndRequest();
  const leaf = await certificateSigner.sign({
    ...{ nodeId: 'n', clusterId, role: NodeRole.WORKER },
    ...{ root: other, csrDer, nowMs, lifeMs: hourMs },
  });
  const wrong: readonly (readonly [RootKeyPair, RegExp])[] = [
    [current, /it has the same key as the current root/],
    [{ ...other, keyPem: current.keyPem }, /the private key does not match it/],
    [{ ...other, keyPem: rsaPem }, /not ECDSA P-256: create one with 'openssl/],
    [
      { ...other, keyPem: new TextEncoder().encode('secret') },
      /its key is not a private key in PEM/,
    ],
    [{ keyPem, certificatePem: new Uint8Array([1]) }, /expected one certificate in PEM, got 0/],
    [{ keyPem, certificatePem: both }, /expected one certificate in PEM, got 2/],
    [{ keyPem, certificatePem: leaf }, /it is not a CA certificate/],
    [await rootOf({ isAuthority: false }), /it is not a CA certificate/],
    [await rootOf({ lifeMs: hourMs }), /it must be valid now and for at least one more day/],
  ];
  for (const [given, message] of wrong) {
    const error = await t.throwsAsync(succeed(current, given), {
      code: 'INVALID_ARGUMENT',
      message,
    });
    t.notRegex(String(error?.message), /secret/);
  }
});
