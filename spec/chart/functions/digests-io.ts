/** Sprig's digest and random value functions. */
import { createHash, randomBytes, randomInt, randomUUID } from 'node:crypto';
import type { TemplateFunction, TemplateFunctions } from '../../template/values.ts';
import { bytesOf, checkLength, count, text } from './arguments.ts';

const digest =
  (algorithm: string): TemplateFunction =>
  (value) =>
    createHash(algorithm).update(bytesOf(value)).digest('hex');

function adler32(value: unknown): string {
  let [a, b] = [1, 0];
  for (const byte of new TextEncoder().encode(text(value))) {
    a = (a + byte) % 65_521;
    b = (b + a) % 65_521;
  }
  return String(b * 65_536 + a);
}

const lower = 'abcdefghijklmnopqrstuvwxyz';
const digits = '0123456789';
const ascii = Array.from({ length: 95 }, (_, at) => String.fromCharCode(32 + at)).join('');

const randomText =
  (letters: string): TemplateFunction =>
  (length) => {
    checkLength(count(length) * 100);
    return Array.from({ length: Math.max(0, count(length)) }, () =>
      letters.charAt(randomInt(letters.length)),
    ).join('');
  };

function shuffle(value: unknown): string {
  const letters = Array.from(text(value));
  for (let at = letters.length - 1; at > 0; at--) {
    const other = randomInt(at + 1);
    [letters[at], letters[other]] = [letters[other] ?? '', letters[at] ?? ''];
  }
  return letters.join('');
}

export const digestFunctions: TemplateFunctions = {
  adler32sum: adler32,
  sha1sum: digest('sha1'),
  sha256sum: digest('sha256'),
  sha512sum: digest('sha512'),
  randAlpha: randomText(lower + lower.toUpperCase()),
  randAlphaNum: randomText(lower + lower.toUpperCase() + digits),
  randNumeric: randomText(digits),
  randAscii: randomText(ascii),
  randBytes: (length) => {
    checkLength(count(length) * 100);
    return randomBytes(count(length)).toString('base64');
  },
  randInt: (min, max) => randomInt(count(min), count(max)),
  shuffle,
  uuidv4: () => randomUUID(),
};
