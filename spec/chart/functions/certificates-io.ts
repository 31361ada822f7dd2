/** Sprig's functions for keys and certificates. Templates cannot wait, so the certificates are encoded here. */
import {
  X509Certificate,
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  sign,
} from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import ipaddr from 'ipaddr.js';
import { isNil } from '../../template/values.ts';
import type { TemplateFunctions } from '../../template/values.ts';
import { count, dict, list, text } from './arguments.ts';

/** As templates see it, in PEM. */
type Certificate = Readonly<Record<'Cert' | 'Key', string>>;

const hex = (digits: string): Buffer => Buffer.from(digits, 'hex');

/** One element in DER. */
function element(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(parts);
  const digits = body.length.toString(16);
  const size = hex(digits.length % 2 === 0 ? digits : `0${digits}`);
  const head = body.length < 0x80 ? [tag] : [tag, 0x80 + size.length];
  return Buffer.concat([Buffer.from(head), size, body]);
}

/** The elements inside a valid constructed one. */
function partsOf(outer: Buffer): readonly Buffer[] {
  const headAt = (at: number): number => 2 + Math.max(0, outer.readUInt8(at + 1) - 0x80);
  const parts: Buffer[] = [];
  for (let at = headAt(0); at < outer.length; at += parts.at(-1)?.length ?? 0) {
    const head = headAt(at);
    const size = head === 2 ? outer.readUInt8(at + 1) : outer.readUIntBE(at + 2, head - 2);
    parts.push(outer.subarray(at, at + head + size));
  }
  return parts;
}

const sequence = (...parts: readonly Uint8Array[]): Buffer => element(0x30, ...parts);
const oid = (digits: string): Buffer => element(0x06, hex(digits));
const yes = hex('0101ff');

const extension = (id: string, value: Buffer, isCritical = false): Buffer =>
  sequence(oid(`551d${id}`), ...(isCritical ? [yes] : []), element(0x04, value));

function time(ms: number): Buffer {
  const digits = new Date(ms).toISOString().replace(/[-:T]|\.\d+/g, '');
  if (digits.length !== 15) throw new RangeError('the certificate would end after the year 9999');
  return digits < '2050'
    ? element(0x17, Buffer.from(digits.slice(2)))
    : element(0x18, Buffer.from(digits));
}

const keyKinds = new Map<string, { algorithm: Buffer; hash: string | null; type: KeyFormat }>([
  ['rsa', { algorithm: hex('300d06092a864886f70d01010b0500'), hash: 'sha256', type: 'pkcs1' }],
  ['ec', { algorithm: hex('300a06082a8648ce3d040302'), hash: 'sha256', type: 'sec1' }],
  ['ed25519', { algorithm: hex('300506032b6570'), hash: null, type: 'pkcs8' }],
]);
type KeyFormat = 'pkcs1' | 'sec1' | 'pkcs8';

const unknownKind = (): TypeError => new TypeError('the key must be rsa, ecdsa or ed25519');

function kindOf(key: KeyObject): NonNullable<ReturnType<typeof keyKinds.get>> {
  const kind = keyKinds.get(key.asymmetricKeyType ?? '');
  if (kind === undefined) throw unknownKind();
  return kind;
}

const pemOf = (key: KeyObject): string =>
  key.export({ type: kindOf(key).type, format: 'pem' }).toString();

const rsaKey = (modulusLength = 2_048): KeyObject =>
  generateKeyPairSync('rsa', { modulusLength }).privateKey;

function genPrivateKey(kind: unknown): string {
  if (kind === 'rsa' || kind === '') return pemOf(rsaKey(4_096));
  if (kind === 'ecdsa') return pemOf(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey);
  if (kind === 'ed25519') return pemOf(generateKeyPairSync('ed25519').privateKey);
  throw unknownKind();
}

const publicKeyOf = (key: KeyObject): Buffer =>
  createPublicKey(key).export({ type: 'spki', format: 'der' });

/** The issuer's name, and its key's identifier if it has one. */
function issuerOf(pem: string): { readonly name: Buffer; readonly keyId: Buffer | undefined } {
  const none = Buffer.alloc(0);
  const fields = partsOf(partsOf(new X509Certificate(pem).raw)[0] ?? none);
  const extensions = partsOf(partsOf(fields.find(([tag]) => tag === 0xa3) ?? none)[0] ?? none);
  const found = extensions.map(partsOf).find(([id]) => id?.equals(oid('551d0e')));
  const hasVersion = fields[0]?.[0] === 0xa0;
  return { name: fields[hasVersion ? 5 : 4] ?? none, keyId: found?.at(-1)?.subarray(4) };
}

const textsOf = (value: unknown): readonly string[] => (isNil(value) ? [] : list(value).map(text));

function addressOf(address: string): Buffer {
  if (!ipaddr.isValid(address)) throw new TypeError(`error parsing ip: ${address}`);
  return Buffer.from(ipaddr.process(address).toByteArray());
}

interface Request {
  readonly name: unknown;
  readonly days: unknown;
  readonly addresses?: unknown;
  readonly hosts?: unknown;
  readonly isAuthority?: boolean;
  /** Default: it signs itself. */
  readonly authority?: Readonly<Record<string, unknown>>;
}

function certificate(request: Request, key: KeyObject): Certificate {
  const { authority, isAuthority = false } = request;
  const name = Buffer.from(text(request.name));
  const subject =
    name.length === 0
      ? sequence()
      : sequence(element(0x31, sequence(oid('550403'), element(0x0c, name))));
  const issuer = authority && issuerOf(text(authority['Cert']));
  const signer = authority === undefined ? key : createPrivateKey(text(authority['Key']));
  const { algorithm, hash } = kindOf(signer);
  const names = [
    ...textsOf(request.hosts).map((host) => element(0x82, Buffer.from(host))),
    ...textsOf(request.addresses).map((address) => element(0x87, addressOf(address))),
  ];
  const keyId = createHash('sha256').update(publicKeyOf(key)).digest().subarray(0, 20);
  const extensions = [
    // Key usage: signatures and encryption of keys; for an authority also signing certificates.
    extension('0f', hex(isAuthority ? '030202a4' : '030205a0'), true),
    // Extended key usage: servers and clients.
    extension('25', sequence(oid('2b06010505070301'), oid('2b06010505070302'))),
    // Basic constraints.
    extension('13', isAuthority ? sequence(yes) : sequence(), true),
    // The identifiers of its own key and of the issuer's.
    ...(isAuthority ? [extension('0e', element(0x04, keyId))] : []),
    ...(issuer?.keyId ? [extension('23', sequence(element(0x80, issuer.keyId)))] : []),
    ...(names.length === 0 ? [] : [extension('11', sequence(...names), name.length === 0)]),
  ];
  const now = Date.now();
  const signed = sequence(
    hex('a003020102'),
    element(0x02, hex('01'), randomBytes(16)),
    algorithm,
    issuer?.name ?? subject,
    sequence(time(now), time(now + count(request.days) * 86_400_000)),
    subject,
    publicKeyOf(key),
    element(0xa3, sequence(...extensions)),
  );
  const whole = sequence(signed, algorithm, element(0x03, hex('00'), sign(hash, signed, signer)));
  return { Cert: new X509Certificate(whole).toString(), Key: pemOf(key) };
}

/** Both are PEM in base64. */
function buildCustomCert(cert: unknown, key: unknown): Certificate {
  const [Cert = '', Key = ''] = [cert, key].map((one) =>
    Buffer.from(text(one), 'base64').toString(),
  );
  issuerOf(Cert);
  createPrivateKey(Key);
  return { Cert, Key };
}

const keyOf = (pem: unknown): KeyObject => createPrivateKey(text(pem));

export const certificateFunctions: TemplateFunctions = {
  genPrivateKey,
  buildCustomCert,
  genCA: (name, days) => certificate({ name, days, isAuthority: true }, rsaKey()),
  genCAWithKey: (name, days, key) => certificate({ name, days, isAuthority: true }, keyOf(key)),
  genSelfSignedCert: (name, addresses, hosts, days) =>
    certificate({ name, addresses, hosts, days }, rsaKey()),
  genSelfSignedCertWithKey: (name, addresses, hosts, days, key) =>
    certificate({ name, addresses, hosts, days }, keyOf(key)),
  genSignedCert: (name, addresses, hosts, days, ca) =>
    certificate({ name, addresses, hosts, days, authority: dict(ca) }, rsaKey()),
  genSignedCertWithKey: (name, addresses, hosts, days, ca, key) =>
    certificate({ name, addresses, hosts, days, authority: dict(ca) }, keyOf(key)),
};
