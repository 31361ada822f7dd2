import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { resolveOptions } from '#daemon/options/options';
import { readStore } from '#daemon/options/store-files-io';
import { requireSameStore, storeName } from '#daemon/options/store-option';
import type { StoreChoice } from '#daemon/options/store-option';

const choice = (flags: Readonly<Record<string, string>>): StoreChoice =>
  resolveOptions(flags, {}).store;

test('Raft is the default', (t) => {
  t.deepEqual(choice({}), { kind: 'raft' });
  t.is(storeName(choice({ store: 'raft' })), 'raft');
});

test('an etcd store has endpoints, a prefix and certificate files', (t) => {
  const none = {
    caFile: undefined,
    certificateFile: undefined,
    keyFile: undefined,
    authFile: undefined,
  };
  t.deepEqual(choice({ store: 'etcd://localhost,127.0.0.1:23790,[::1]:1' }), {
    kind: 'etcd',
    endpoints: ['localhost:2379', '127.0.0.1:23790', '[::1]:1'],
    prefix: 'tessera',
    ...none,
  });
  const far = choice({
    store: 'etcd://e1:2379,e2:2379/teams/a/',
    'store-ca': '/ca.pem',
    'store-cert': '/cert.pem',
    'store-key': '/key.pem',
    'store-auth': '/auth',
  });
  t.deepEqual(far, {
    kind: 'etcd',
    endpoints: ['e1:2379', 'e2:2379'],
    prefix: 'teams/a',
    caFile: '/ca.pem',
    certificateFile: '/cert.pem',
    keyFile: '/key.pem',
    authFile: '/auth',
  });
  t.is(storeName(far), 'etcd/teams/a');
});

test('invalid store options are rejected with a one-line error', (t) => {
  const local = { store: 'etcd://localhost' };
  const many = Array.from({ length: 10 }, () => 'localhost').join(',');
  const cases: [Readonly<Record<string, string>>, RegExp][] = [
    [{ store: 'consul://x' }, /^--store: 'consul:\/\/x' is not valid: use raft or etcd:/],
    [{ store: 'etcd://' }, /^--store: 'etcd:\/\/' is not valid/],
    [{ store: 'etcd://root:secret@localhost:1' }, /^--store: must not contain a user or password/],
    [{ store: 'etcd://localhost/a b' }, /^--store: prefix 'a b' is not valid/],
    [{ store: 'etcd://localhost/a//b' }, /^--store: prefix 'a\/\/b' is not valid/],
    [{ store: 'etcd://localhost:99999' }, /^--store: 'localhost:99999' is not a valid address/],
    [{ store: `etcd://${many}` }, /^--store: 10 etcd endpoints, at most 9 are allowed/],
    [
      { store: 'etcd://localhost,10.0.0.1' },
      /etcd at 10\.0\.0\.1:2379 must be encrypted.*--store-ca$/,
    ],
    [{ store: 'etcd://127.0.0.1.example.org' }, /must be encrypted/],
    [{ ...local, 'store-ca': '/ca', 'store-cert': '/c' }, /must be used together$/],
    [{ ...local, 'store-cert': '/c', 'store-key': '/k' }, /^--store-cert: requires --store-ca/],
    [{ ...local, 'store-ca': 'ca.pem' }, /^--store-ca: 'ca\.pem' .* an absolute path$/],
    [{ 'store-auth': '/auth' }, /^--store-auth: requires --store etcd:/],
  ];
  for (const [flags, message] of cases)
    t.throws(() => choice(flags), { code: 'INVALID_ARGUMENT', message }, JSON.stringify(flags));
});

test('a password in the address is not repeated in the message', (t) => {
  const error = t.throws(() => choice({ store: 'etcd://root:secret@localhost' }));
  t.notRegex(error.message, /secret/);
});

test('a daemon configured for a different store than the cluster is rejected', (t) => {
  t.notThrows(() => requireSameStore('etcd/a', 'etcd/a'));
  t.throws(() => requireSameStore('raft', 'etcd/a'), {
    code: 'FAILED_PRECONDITION',
    message: /in Raft \(--store raft\), but .* with etcd under \/a/,
  });
});

test('the --store-auth file may have CRLF line endings and any Unicode encoding', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-store-auth-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'auth');
  const login = async (content: Buffer) => {
    writeFileSync(path, content, { mode: 0o600 });
    return (await readStore(choice({ store: 'etcd://localhost', 'store-auth': path }), 0))?.login;
  };
  const expected = { username: 'root', password: 'grün:1' };
  for (const text of ['root:grün:1', 'root:grün:1\n', '\ufeffroot:grün:1\r\n'])
    t.deepEqual(await login(Buffer.from(text)), expected, JSON.stringify(text));
  t.deepEqual(await login(Buffer.from('\ufeffroot:grün:1\r\n', 'utf16le')), expected);
  const message = /^--store-auth .*\/auth:1: invalid UTF-8/;
  await t.throwsAsync(login(Buffer.from('root:gr\xfcn\n', 'latin1')), { message });
  await t.throwsAsync(login(Buffer.from('root:a\nroot:b\n')), { message: /a single line/ });
});
