/** Sprig's functions for password hashes, derived passwords and encryption. */
import { createCipheriv, createDecipheriv, createHmac, randomBytes, scryptSync } from 'node:crypto';
import { genSaltSync, hashSync, truncates } from 'bcryptjs';
import type { TemplateFunctions } from '../../template/values.ts';
import { bytesOf, count, text, textOfBytes } from './arguments.ts';

/** With the cost and the prefix that Helm uses. */
function hash(password: unknown): string {
  if (truncates(text(password))) throw new RangeError('the password is longer than 72 bytes');
  return hashSync(
    text(password),
    genSaltSync(10).replace('$2b$', () => '$2a$'),
  );
}

function htpasswd(user: unknown, password: unknown): string {
  if (text(user).includes(':')) throw new TypeError('a user name cannot contain a colon');
  return `${text(user)}:${hash(password)}`;
}

/** The shapes and character classes that the Master Password algorithm defines. */
const shapes = new Map([
  ['maximum', 'anoxxxxxxxxxxxxxxxxx axxxxxxxxxxxxxxxxxno'],
  [
    'long',
    ['Cvcv Cvcv Cvcv', 'Cvcc Cvcv Cvcv', 'Cvcv Cvcc Cvcv', 'Cvcv Cvcv Cvcc']
      .concat('Cvcc Cvcc Cvcv', 'Cvcv Cvcc Cvcc', 'Cvcc Cvcv Cvcc')
      .map((one) => one.replaceAll(' ', ''))
      .flatMap((one) => [4, 8, 12].map((at) => `${one.slice(0, at)}no${one.slice(at)}`))
      .join(' '),
  ],
  ['medium', 'CvcnoCvc CvcCvcno'],
  ['short', 'Cvcn'],
  ['basic', 'aaanaaan aannaaan aaannaaa'],
  ['pin', 'nnnn'],
]);

const consonants = 'bcdfghjklmnpqrstvwxyz';
const letters = `AEIOUaeiou${consonants.toUpperCase()}${consonants}`;
const classes: Readonly<Record<string, string>> = {
  C: consonants.toUpperCase(),
  c: consonants,
  v: 'aeiou',
  a: letters,
  n: '0123456789',
  o: "@&%?,=[]_:-+*$#!'^~;()/.",
  x: `${letters}0123456789!@#$%^&*()`,
};

function word(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

const scoped = (name: unknown): Buffer =>
  Buffer.concat([bytesOf('com.lyndir.masterpassword'), word(bytesOf(name).length), bytesOf(name)]);

function derivePassword(
  counter: unknown,
  kind: unknown,
  password: unknown,
  user: unknown,
  site: unknown,
): string {
  const choices = shapes.get(text(kind))?.split(' ');
  if (choices === undefined)
    throw new TypeError(`unknown kind of password: use ${[...shapes.keys()].join(', ')}`);
  const key = scryptSync(bytesOf(password), scoped(user), 64, {
    N: 32_768,
    p: 2,
    maxmem: 64 << 20,
  });
  const [first = 0, ...seed] = createHmac('sha256', key)
    .update(scoped(site))
    .update(word(count(counter)))
    .digest();
  return Array.from(choices[first % choices.length] ?? '', (mark, at) => {
    const allowed = classes[mark] ?? '';
    return allowed.charAt((seed[at] ?? 0) % allowed.length);
  }).join('');
}

/** Sprig uses the password itself as the key, cut or padded with zeros. */
const aesKey = (password: unknown): Buffer => Buffer.concat([bytesOf(password)], 32);

function encryptAES(password: unknown, value: unknown): string {
  if (value === '') return '';
  const start = randomBytes(16);
  const cipher = createCipheriv('aes-256-cbc', aesKey(password), start);
  return Buffer.concat([start, cipher.update(bytesOf(value)), cipher.final()]).toString('base64');
}

function decryptAES(password: unknown, value: unknown): string {
  if (value === '') return '';
  const bytes = Buffer.from(text(value), 'base64');
  const cipher = createDecipheriv('aes-256-cbc', aesKey(password), bytes.subarray(0, 16));
  return textOfBytes(Buffer.concat([cipher.update(bytes.subarray(16)), cipher.final()]));
}

export const passwordFunctions: TemplateFunctions = {
  bcrypt: hash,
  htpasswd,
  derivePassword,
  encryptAES,
  decryptAES,
};
