/** The password hash bcrypt (Provos and Mazières, 1999), which Node.js does not have. */

/** Blowfish has 18 round keys, followed here by its four S-boxes. */
const roundKeys = 18;
const stateWords = roundKeys + 4 * 256;

/** The arc tangent of 1/x, times `unit`. */
function arcTangent(x: bigint, unit: bigint): bigint {
  let sum = 0n;
  for (let [power, divisor] = [unit / x, 1n]; power !== 0n; divisor += 2n) {
    sum += power / divisor;
    power /= -x * x;
  }
  return sum;
}

/** Blowfish starts with the fractional digits of pi, here by Machin's formula. */
function digitsOfPi(): Int32Array {
  const unit = 1n << BigInt(32 * (stateWords + 1));
  const digits = (16n * arcTangent(5n, unit) - 4n * arcTangent(239n, unit)).toString(16).slice(1);
  return Int32Array.from({ length: stateWords }, (_, at) =>
    Number.parseInt(digits.slice(8 * at, 8 * at + 8), 16),
  );
}

let initialState: Int32Array | undefined;

/** Encrypts the two words at `at` in place. */
function encrypt(state: Int32Array, words: Int32Array, at: number): void {
  let left = words[at] ?? 0;
  let right = words[at + 1] ?? 0;
  for (let round = 0; round < 16; round++) {
    const x = left ^ (state[round] ?? 0);
    const sum = (state[roundKeys + (x >>> 24)] ?? 0) + (state[274 + ((x >>> 16) & 255)] ?? 0);
    left = right ^ ((sum ^ (state[530 + ((x >>> 8) & 255)] ?? 0)) + (state[786 + (x & 255)] ?? 0));
    right = x;
  }
  words[at] = right ^ (state[17] ?? 0);
  words[at + 1] = left ^ (state[16] ?? 0);
}

/** Big-endian words; the bytes repeat as often as needed. */
const wordsOf = (bytes: Uint8Array, length: number): Int32Array =>
  Int32Array.from({ length }, (_, at) =>
    [0, 1, 2, 3].reduce((word, i) => (word << 8) | (bytes[(4 * at + i) % bytes.length] ?? 0), 0),
  );

function expandKey(state: Int32Array, key: Int32Array, salt: Int32Array): void {
  for (let at = 0; at < roundKeys; at++) state[at] = (state[at] ?? 0) ^ (key[at] ?? 0);
  const block = new Int32Array(2);
  for (let at = 0; at < stateWords; at += 2) {
    block[0] = (block[0] ?? 0) ^ (salt[at % 4] ?? 0);
    block[1] = (block[1] ?? 0) ^ (salt[(at + 1) % 4] ?? 0);
    encrypt(state, block, 0);
    state[at] = block[0];
    state[at + 1] = block[1];
  }
}

const usual = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const alphabet = `./${usual}`;

const encode = (bytes: Uint8Array): string =>
  bytes.toBase64({ omitPadding: true }).replace(/./g, (one) => alphabet.charAt(usual.indexOf(one)));

const passwordBytesMax = 72;
/** As in Helm: 2^10 rounds. */
const cost = 10;

/** `salt` is 16 random bytes. */
export function bcrypt(password: Uint8Array, salt: Uint8Array): string {
  if (password.length > passwordBytesMax)
    throw new RangeError(`the password is longer than ${passwordBytesMax} bytes`);
  initialState ??= digitsOfPi();
  const state = initialState.slice();
  const key = wordsOf(Uint8Array.of(...password, 0), roundKeys);
  const [saltWords, none] = [wordsOf(salt, roundKeys), new Int32Array(4)];
  expandKey(state, key, saltWords);
  for (let round = 0; round < 2 ** cost; round++) {
    expandKey(state, key, none);
    expandKey(state, saltWords, none);
  }
  const words = wordsOf(new TextEncoder().encode('OrpheanBeholderScryDoubt'), 6);
  for (let step = 0; step < 3 * 64; step++) encrypt(state, words, 2 * (step % 3));
  const hash = Uint8Array.from(
    { length: 23 },
    (_, at) => (words[at >> 2] ?? 0) >>> (24 - 8 * (at % 4)),
  );
  return `$2a$${cost}$${encode(salt)}${encode(hash)}`;
}
