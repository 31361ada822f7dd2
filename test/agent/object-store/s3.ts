import { randomBytes } from 'node:crypto';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { gunzipSync } from 'node:zlib';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { silentLogger, noProxy } from '#lib';
import type { Logger } from '#lib';
import { ObjectStore } from '#proto';
import { openS3Object } from '#agent/object-store/s3-store-io';
import type { StoredObject } from '#agent/object-store/object-store';
import { makeCertificate } from '#test/_support/certificates';
import { refusal } from '#test/_support/control';
import { fastClock } from '#test/_support/fast-clock';
import { TinyS3, s3Keys } from '#test/_support/tiny-s3';
import type { S3Fault } from '#test/_support/tiny-s3';

const { signal } = new AbortController();
/** Instead of 1 MiB. */
const unitBytes = 1_000;

async function aStore(t: ExecutionContext): Promise<TinyS3> {
  const store = new TinyS3();
  await store.listen();
  t.teardown(() => store.close());
  return store;
}

const options = { proxy: noProxy, clock: fastClock(), unitBytes, log: silentLogger } as const;
const open = (store: TinyS3, key: string, log: Logger = silentLogger): StoredObject =>
  openS3Object({ ...options, log })(store.at(key));

async function* inChunks(data: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < data.length; at += 700) yield data.subarray(at, at + 700);
}

async function write(object: StoredObject, data: Uint8Array): Promise<readonly number[]> {
  return Array.fromAsync(object.write(inChunks(data), signal));
}

const read = async (object: StoredObject): Promise<Buffer> =>
  Buffer.concat(await Array.fromAsync(object.read(signal)));

// Serial: other tests would delay the first requests.
test.serial('a download may take as long as its reader does', async (t) => {
  const store = await aStore(t);
  const data = randomBytes(400_000);
  store.objects.set('db.tar', data);
  await read(open(store, 'db.tar'));
  const object = openS3Object({ ...options, waitMs: 4_000 })(store.at('db.tar'));
  const parts: Uint8Array[] = [];
  for await (const part of object.read(signal)) {
    parts.push(part);
    await new Promise((resolve) => setTimeout(resolve, 4_500 * (part.length / data.length)));
  }
  t.true(Buffer.concat(parts).equals(data));
});

test('a small archive is one request, and is compressed if its name says so', async (t) => {
  const store = await aStore(t);
  const data = Buffer.alloc(3 * unitBytes, 'data of a volume');
  t.deepEqual(await write(open(store, 'shop/db.tar'), data), [data.length]);
  t.deepEqual(store.seen, ['PUT shop/db.tar']);
  t.true(store.objects.get('shop/db.tar')?.equals(data));
  const packed = open(store, "a b/ü's(1).tar.gz");
  await write(packed, data);
  t.true(gunzipSync(store.objects.get("a b/ü's(1).tar.gz") ?? '').equals(data));
  t.true((await read(packed)).equals(data));
});

test('a large archive is sent in parts, and survives failures of each kind', async (t) => {
  const store = await aStore(t);
  const data = randomBytes(40 * unitBytes + 7);
  const faults = new Map([
    [1, { status: 503 }],
    [4, { status: 500 }],
    [5, { isAnswerLost: true }],
    [8, { isAnswerLost: true }],
  ]);
  store.fault = (_, count) => faults.get(count);
  const object = open(store, 'db.tar');
  t.deepEqual(await write(object, data), [16 * unitBytes, 32 * unitBytes, data.length]);
  t.true(store.objects.get('db.tar')?.equals(data));
  t.is(store.uploads.size, 0);
  t.is(store.seen.length, 10, store.seen.join('\n'));
  t.is(store.seen.at(-1), 'HEAD db.tar', 'only the answer to the completion was lost');
  store.fault = (_, count) =>
    count % 2 === 0 ? { cutAfter: 9 * unitBytes } : { cutAfter: 11 * unitBytes };
  t.true((await read(object)).equals(data), 'a download continues where it was interrupted');
});

test('a failed upload leaves nothing behind, and its error has no secrets', async (t) => {
  const store = await aStore(t);
  store.fault = (line) => (line.includes('partNumber=2') ? { status: 400 } : undefined);
  t.is(
    await refusal(write(open(store, 'db.tar'), randomBytes(33 * unitBytes))),
    'RUNTIME_ERROR: s3://backups/db.tar: Refused: no & no',
  );
  t.is(store.uploads.size, 0);
  t.is(store.objects.size, 0);
  const other = openS3Object(options);
  const wrong = other({ ...store.at('db.tar'), accessKey: 'AKOTHER' });
  t.is(
    await refusal(write(wrong, Buffer.from('x'))),
    'FAILED_PRECONDITION: s3://backups/db.tar: SignatureDoesNotMatch: no & no',
  );
  t.is(
    await refusal(read(open(store, 'db.tar'))),
    'NOT_FOUND: s3://backups/db.tar: NoSuchKey: no & no',
  );
  store.fault = () => undefined;
  async function* broken(): AsyncGenerator<Uint8Array> {
    yield* inChunks(randomBytes(33 * unitBytes));
    throw new Error('the volume is gone');
  }
  const cut = open(store, 'db.tar.gz').write(broken(), signal);
  await t.throwsAsync(Array.fromAsync(cut), { message: 'the volume is gone' });
  t.is(store.objects.size + store.uploads.size, 0);
});

test('the source is closed with the upload, even if the store rejects it before the first part', async (t) => {
  const store = await aStore(t);
  store.fault = () => ({ status: 403 });
  for (const key of ['db.tar', 'db.tar.gz']) {
    let isOpen = true;
    const source = async function* (): AsyncGenerator<Uint8Array> {
      try {
        for (;;) yield randomBytes(unitBytes);
      } finally {
        isOpen = false;
      }
    };
    await t.throwsAsync(Array.fromAsync(open(store, key).write(source(), signal)));
    t.false(isOpen, key);
  }
});

test('a download completes even if the store always sends less than the remainder', async (t) => {
  const store = await aStore(t);
  store.objects.set('db.tar', randomBytes(9_000));
  store.fault = (_, count) => (count === 1 ? { cutAfter: 500 } : { isShort: true });
  t.regex(await refusal(read(open(store, 'db.tar'))), /^UNAVAILABLE: .*interrupted/);
});

test('a transfer is aborted if the store trickles single bytes', async (t) => {
  const store = await aStore(t);
  store.fault = () => ({ isTrickling: true });
  const object = openS3Object({ ...options, waitMs: 3_000 })(store.at('db.tar'));
  const expected = `UNAVAILABLE: ${new URL(store.endpoint).host} is too slow`;
  t.is(await refusal(read(object)), expected);
  t.is(await refusal(write(object, Buffer.from('x'))), expected);
  t.is(store.seen.length, 2, 'neither is repeated');
});

test('an endless backup listing is aborted, and nothing is deleted', async (t) => {
  const store = await aStore(t);
  store.fault = (line) => (line.includes('list-type') ? { isEndless: true } : undefined);
  const key = 'db-20260101T030000Z.tar';
  store.objects.set(key, Buffer.from('x'));
  t.regex(await refusal(open(store, key).prune(1, signal)), /^RUNTIME_ERROR: .* never ends/);
  t.is(store.objects.size, 1);
});

test('parts of a failed upload that cannot be removed are logged', async (t) => {
  const store = await aStore(t);
  store.fault = (line) =>
    line.includes('partNumber=2') || line.startsWith('DELETE') ? { status: 400 } : undefined;
  const warnings: unknown[] = [];
  const log = { ...silentLogger, warn: (...words: unknown[]) => warnings.push(words) };
  await t.throwsAsync(write(open(store, 'db.tar', log), randomBytes(33 * unitBytes)));
  t.is(store.uploads.size, 1);
  const uploadId = [...store.uploads.keys()][0];
  const reason = 's3://backups/db.tar: Refused: no & no';
  t.deepEqual(warnings, [
    ['a failed upload was not removed from the store', { key: 'db.tar', uploadId, reason }],
  ]);
});

test('the error for an unreachable store names it', async (t) => {
  const store = await aStore(t);
  const object = open(store, 'db.tar');
  const { host } = new URL(store.endpoint);
  store.close();
  t.regex(
    await refusal(write(object, Buffer.from('x'))),
    new RegExp(`^UNAVAILABLE: ${host} cannot be reached: .*ECONNREFUSED`),
  );
});

test('a store with an unknown certificate authority is rejected immediately, with advice', async (t) => {
  const { key, cert } = makeCertificate('IP:127.0.0.1');
  let connections = 0;
  const server = https.createServer({ key, cert }).on('connection', () => connections++);
  t.teardown(() => server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const place = { ...s3Keys, endpoint: `https://${host}`, region: 'lab-1', bucket: 'backups' };
  const object = openS3Object(options)(ObjectStore.create({ ...place, key: 'db.tar' }));
  t.regex(
    await refusal(write(object, Buffer.from('x'))),
    new RegExp(
      `^UNAVAILABLE: ${host} has a certificate from an unknown authority \\([^;]*\\): add its CA to the trust store`,
    ),
  );
  t.is(connections, 1);
});

test('older backups of the same volume are deleted, and nothing else', async (t) => {
  const store = await aStore(t);
  const day = (number: number, name = 'db'): string => `shop/${name}-2026010${number}T030000Z.tar`;
  const others = [day(1, 'db-2'), day(1, 'web'), 'shop/db-notes.tar', 'shop/db.tar'];
  for (const key of [...others, ...[1, 2, 3, 4, 5].map((at) => day(at))])
    store.objects.set(key, Buffer.from(key));
  await open(store, day(5)).prune(2, signal);
  t.deepEqual([...store.objects.keys()], [...others, day(4), day(5)]);
  await open(store, 'shop/db.tar').prune(1, signal);
  await open(store, day(5)).prune(0, signal);
  t.is(store.objects.size, 6);
});

test('the backups of another volume with the same name are listed, but never deleted', async (t) => {
  const store = await aStore(t);
  const day = (number: number, end: string): string => `db-2026010${number}T030000Z${end}.tar`;
  const others = [day(1, ''), day(2, '-old'), day(4, '-old'), day(9, '-old')];
  for (const name of [...others, day(3, '-new'), day(5, '-new')])
    store.objects.set(`shop/${name}`, Buffer.from('rows'));
  await open(store, `shop/${day(5, '-new')}`).prune(1, signal);
  t.deepEqual(
    await open(store, 'shop/').list('db-', signal),
    [...others, day(5, '-new')].toSorted().map((name) => ({ name, sizeBytes: 4 })),
  );
});

test('a backup is kept although the clock was set back before it', async (t) => {
  const store = await aStore(t);
  const [written, later] = ['db-20260101T030000Z-own.tar', 'db-20260102T030000Z-own.tar'];
  for (const key of [written, later]) store.objects.set(key, Buffer.from(key));
  await open(store, written).prune(1, signal);
  t.deepEqual([...store.objects.keys()], [written]);
});

test('backups from before a loss are neither counted nor deleted', async (t) => {
  const store = await aStore(t);
  const days = [1, 2, 3, 4].map((day) => `db-2026010${day}T030000Z.tar`);
  for (const key of days) store.objects.set(key, Buffer.from(key));
  await open(store, 'db-20260104T030000Z.tar').prune(1, signal, Date.UTC(2026, 0, 2, 12));
  t.deepEqual([...store.objects.keys()], days.toSpliced(2, 1));
});

test('parts that a crash left in the store are removed after a later backup', async (t) => {
  const store = await aStore(t);
  const [old, recent] = [8, 1].map((days) =>
    new Date(options.clock.now() - days * 86_400_000).toISOString(),
  );
  const [name, other] = ['shop/db-20260101T030000Z.tar', 'shop/db-2-20260101T030000Z.tar'];
  for (const [id, key, at = ''] of [
    ['old', name, old],
    ['recent', name, recent],
    ['other', other, old],
  ] as const) {
    store.uploads.set(id, new Map());
    store.begun.set(id, { key, at });
  }
  const later = open(store, 'shop/db-20260301T030000Z.tar');
  await later.prune(0, signal);
  t.deepEqual([...store.uploads.keys()], ['recent', 'other']);
  // Some keys may not list uploads.
  store.fault = (line) => (line.includes('uploads') ? { status: 403 } : undefined);
  await t.notThrowsAsync(later.prune(1, signal));
});

test('a server that accepts everything is not mistaken for a store', async (t) => {
  const store = await aStore(t);
  store.fault = () => ({ status: 204 });
  for (const size of [1, 33])
    t.regex(
      await refusal(write(open(store, 'db.tar'), randomBytes(size * unitBytes))),
      /^RUNTIME_ERROR: http:\S+ is not an S3-compatible store/,
    );
});

test('a bucket with Object Lock accepts empty objects, small ones and parts', async (t) => {
  const store = await aStore(t);
  store.isLocked = true;
  for (const size of [0, 1, 33]) {
    const data = Buffer.alloc(size * unitBytes, 'data of a volume');
    await write(open(store, 'db.tar'), data);
    t.true(store.objects.get('db.tar')?.equals(data));
  }
});

test('errors that are temporary by their code are retried, whatever their status', async (t) => {
  for (const [status, code] of [
    [400, 'RequestTimeout'],
    [400, 'BadDigest'],
    [400, 'IncompleteBody'],
    [409, 'OperationAborted'],
    [403, 'RequestThrottled'],
  ] as const) {
    const store = await aStore(t);
    store.fault = (_, count) => (count % 2 === 1 ? { status, code } : undefined);
    await write(open(store, 'db.tar'), Buffer.from('x'));
    t.is(String(await read(open(store, 'db.tar'))), 'x', code);
  }
});

test("the error for a wrong region names the bucket's region and the setting", async (t) => {
  const store = await aStore(t);
  const errorAfter = (fault: S3Fault): Promise<string> => {
    store.fault = () => fault;
    return refusal(read(open(store, 'db.tar')));
  };
  const inRegion = (region: string) => ({ 'x-amz-bucket-region': region });
  for (const fault of [
    { status: 301, code: 'PermanentRedirect', headers: inRegion('eu-west-1') },
    { status: 400, code: 'AuthorizationHeaderMalformed', xml: '<Region>eu-west-1</Region>' },
  ])
    t.is(
      await errorAfter(fault),
      'FAILED_PRECONDITION: s3://backups/db.tar: the bucket is in region eu-west-1, not lab-1: ' +
        'set region=eu-west-1 in the secret',
    );
  t.regex(
    await errorAfter({ status: 301, code: 'PermanentRedirect' }),
    /PermanentRedirect: no & no \(check region= .*: the request was for region lab-1\)$/,
  );
  // These errors have another cause: some stores accept any region.
  for (const fault of [
    { status: 400, headers: inRegion('lab-1') },
    { status: 403, headers: inRegion('eu-west-1') },
    { status: 404, headers: inRegion('eu-west-1') },
  ])
    t.regex(await errorAfter(fault), /db.tar: Refused: no & no$/);
});
