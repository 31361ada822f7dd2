/** The bundle of the dashboard: its size, and its codecs against the generated ones. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { build } from 'esbuild';
import { seededRandom } from '#lib';
import type { FieldInfo, MessageCodec } from '#proto';
import * as generated from '#proto/gen/tessera';
import { buildWeb, compactCodecs } from '../../scripts/build-web.ts';

type Codec = MessageCodec<object>;

const random = seededRandom(31);
const upTo = (count: number): number => Math.floor(random.next() * count);

function anItem({ type, message, names }: FieldInfo, depth: number): unknown {
  if (message !== undefined) return aMessage(message() as Codec, depth + 1);
  if (names !== undefined) return Number(Object.keys(names)[upTo(Object.keys(names).length)]);
  const values: Readonly<Record<string, readonly unknown[]>> = {
    string: ['', 'wörd'],
    bytes: [new Uint8Array(0), Uint8Array.of(0, 255)],
    bool: [false, true],
    double: [0, -0.1],
    float: [0, 0.5],
  };
  const largest = type.endsWith('64') ? 2 ** 52 + 1 : 2 ** 31 - 1;
  return (values[type] ?? [0, /^s?int/.test(type) ? -largest : largest])[upTo(2)];
}

function aMessage(codec: Codec, depth = 0): object {
  const init: Record<string, unknown> = {};
  for (const field of codec.fields) {
    if (upTo(3) === 0 || (depth > 1 && field.message !== undefined)) continue;
    const { name, shape, oneof } = field;
    const item = (): unknown => anItem(field, depth);
    const value =
      shape === 'one' ? item() : shape === 'list' ? [item(), item()] : { a: item(), '': item() };
    init[oneof ?? name] = oneof === undefined ? value : { kind: name, [name]: value };
  }
  return codec.create(init);
}

const plain = (value: unknown): unknown =>
  JSON.parse(
    JSON.stringify(value, (_key, one: unknown) => {
      const bytes =
        one instanceof Uint8Array ? one : (one as { type?: string; data?: number[] } | undefined);
      return bytes instanceof Uint8Array ? [...bytes] : bytes?.type === 'Buffer' ? bytes.data : one;
    }),
  );

test('the codecs of the page read and write what the generated ones do, unknown fields included', async (t) => {
  const { outputFiles } = await build({
    entryPoints: [join(import.meta.dirname, '../../proto/gen/tessera.ts')],
    ...{ bundle: true, write: false, format: 'esm', plugins: [compactCodecs] },
  });
  const source = `data:text/javascript;base64,${outputFiles[0]?.contents.toBase64()}`;
  const compact = (await import(source)) as Record<string, Codec>;
  const codecs = Object.entries(generated as Record<string, object>).filter(
    (entry): entry is [string, Codec] => 'typeName' in entry[1],
  );
  t.true(codecs.length > 300);
  // Field 2047, which no message has.
  const unknown = [0xf8, 0x7f, 7];
  for (const [name, codec] of codecs) {
    const own = compact[name] as Codec;
    t.deepEqual(own.create(), codec.create(), name);
    for (let round = 0; round < 3; round++) {
      const message = aMessage(codec);
      const bytes = Uint8Array.of(...codec.encode(message), ...unknown);
      t.deepEqual(plain(own.decode(bytes)), plain(message), name);
      const again = own.encode({ ...own.decode(bytes) });
      t.is(again.length, bytes.length, name);
      t.deepEqual([...codec.encode(codec.decode(again))], [...bytes], name);
    }
  }
});

test('the page loads at most 100 kB at start', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-web-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const bytes = await buildWeb(folder);
  t.true(bytes > 10_000 && bytes <= 100_000, `${bytes} bytes`);
});
