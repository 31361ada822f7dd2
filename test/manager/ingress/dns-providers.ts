/** The providers over real sockets: BIND, and a hook that does what the manual asks. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { DnsEntryState, DnsProvider, DnsZoneSpec } from '#proto';
import { exchange } from '#manager/ingress/dns/exchange-io';
import { changeChallenge } from '#manager/ingress/certificates/acme/zone-challenges';
import { openZone } from '#manager/ingress/dns/open-io';
import type { ZoneClient } from '#manager/ingress/dns/provider';
import { rfc2136Client } from '#manager/ingress/dns/rfc2136';
import { readPlans, writePlans } from '#manager/ingress/dns/sync';
import { startBind } from '../../_support/bind.ts';
import { addSecret } from '../../_support/dns-world.ts';
import { makeTestStore } from '../../_support/test-store.ts';

const { signal } = new AbortController();
const app = 'app.example.com';

async function connect(init: Partial<DnsZoneSpec>, secret: string) {
  const spec = DnsZoneSpec.create({ name: 'example.com', secret: 'key', ...init });
  const { store } = makeTestStore();
  await store.update((tx) => addSecret(tx, 'key', secret));
  const open = (): Promise<ZoneClient> => openZone(store.readSnapshot(), spec, signal);
  /** For each name, its state or why it is refused. Without targets, no name is wanted. */
  const sync = async (names: readonly string[], targets: readonly string[], ttlSeconds = 0) => {
    const client = await open();
    const wanted = targets.length === 0 ? [] : names;
    const owner = { clusterId: 'c1', ownedSinceMs: 1, granted: [], denied: [] };
    const intent = { ...owner, spec: { ...spec, ttlSeconds }, wanted, targets };
    const results = new Map<string, DnsEntryState | string | undefined>();
    await writePlans(client, await readPlans(client, intent, names), (plan, refusal) =>
      results.set(plan.name, refusal ?? plan.status?.state),
    );
    return names.map((name) => results.get(name));
  };
  return { spec, open, sync };
}

async function withBind(t: ExecutionContext, records: readonly string[]) {
  t.timeout(60_000);
  const bind = await startBind(records);
  t.teardown(() => bind.stop());
  return { bind, init: { provider: DnsProvider.RFC2136, server: bind.server } };
}

test('long: BIND gets and loses records, and keeps those of others', async (t) => {
  const { bind, init } = await withBind(t, [
    ...['@ MX 10 ns', 'www A 203.0.113.1', 'blog CNAME gone', 'loop CNAME loop'],
    ...['team NS ns.example.net.', '*.old CNAME www', 'v6 AAAA 2001:db8::9'],
  ]);
  const before = await bind.dump();
  const { sync } = await connect(init, bind.key);
  const foreign = ['www', 'blog', 'loop', 'x.team', 'x.old', 'v6'].map(
    (one) => `${one}.example.com`,
  );
  const own = [app, 'example.com', '*.example.com'];
  const names = [...own, ...foreign, 'locked.example.com'];
  const results = await sync(names, ['192.0.2.1', '192.0.2.2', '2001:db8::1']);
  t.regex(String(results.pop()), /REFUSED for locked\.example\.com/);
  t.deepEqual(results, [
    ...own.map(() => DnsEntryState.PUBLISHED),
    ...foreign.map(() => DnsEntryState.FOREIGN),
  ]);
  t.deepEqual(await bind.dig('any.example.com'), ['192.0.2.1', '192.0.2.2']);
  t.deepEqual(await bind.dig(app, 'AAAA'), ['2001:db8::1']);
  // The cluster's wildcard answers for this name already.
  names.push('new.example.com');
  await sync(names, ['192.0.2.2'], 86_400);
  t.deepEqual(
    (await bind.dump()).filter((line) => /^(?:app|new)\./.test(line)),
    [`${app} 86400 A 192.0.2.2`, 'new.example.com 86400 A 192.0.2.2'],
  );
  await sync(names, []);
  t.deepEqual(await bind.dump(), before);
});

test('long: a wrong key, a wrong zone and a changed answer are errors', async (t) => {
  const { bind, init } = await withBind(t, ['www A 203.0.113.1', '_acme-challenge.www CNAME ns']);
  const wrong = await connect(init, `hmac-sha256:tessera:${btoa('wrong')}`);
  await t.throwsAsync(wrong.sync([], []), { message: /NOTAUTH: check the key in secret key/ });
  for (const name of ['example.org', 'www.example.com']) {
    const other = await connect({ ...init, name }, bind.key);
    await t.throwsAsync(other.sync([], []), { message: /has no zone/ });
  }
  const { spec, open } = await connect(init, bind.key);
  const challenge = {
    action: 'present',
    name: '_acme-challenge.www.example.com',
    value: 'x',
  } as const;
  await t.throwsAsync(changeChallenge(await open(), challenge), { message: /has a CNAME/ });
  const damaged = rfc2136Client(spec, bind.key, {
    now: () => Date.now(),
    async exchange(message) {
      const answer = Buffer.from(await exchange(bind.server, message, signal));
      const at = answer.indexOf(Uint8Array.of(203, 0, 113, 1));
      return at < 0 ? answer : answer.fill(9, at, at + 1);
    },
  });
  await t.throwsAsync(damaged.read(['www.example.com']), { message: /is not signed/ });
});

interface HookRecord {
  readonly name: string;
  readonly type: string;
  readonly value: string;
}

test('a hook may stop after any record, and the next attempt goes on from there', async (t) => {
  const keyOf = ({ name, type, value }: HookRecord): string => `${name} ${type} ${value}`;
  const records = new Map([['', { name: 'WWW.example.com.', type: 'a', value: '203.0.113.1' }]]);
  const addresses = (): string[] =>
    [...records.values()].flatMap(({ name, value }) => (name === app ? value : []));
  let isMute = false;
  const handle = (message: Record<string, readonly HookRecord[]>): readonly [number, object] => {
    const { add, remove = [] } = message;
    if (add === undefined) return [200, isMute ? {} : { records: [...records.values()] }];
    const [[added], [removed]] = [add, remove];
    if (added !== undefined) records.set(keyOf(added), added);
    else if (removed !== undefined) records.delete(keyOf(removed));
    return add.length + remove.length > 1 ? [503, { error: 'token-1 is tired' }] : [200, {}];
  };
  const server = createServer((request, response) => {
    void json(request).then((message) => {
      const isKnown = request.headers.authorization === 'Bearer token-1';
      const [status, body] = isKnown ? handle(message as never) : [401, {}];
      return response.writeHead(status).end(JSON.stringify(body));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/dns`;
  const { sync } = await connect({ provider: DnsProvider.HOOK, url }, 'token-1');
  const seen: string[] = [];
  for (const targets of [['192.0.2.1'], ['192.0.2.2'], []])
    for (let isDone = false; !isDone && seen.length < 20; seen.push(addresses().join()))
      isDone = await sync([app, 'www.example.com'], targets).then(
        () => true,
        (error: Error) => !t.regex(error.message, /dns\.write with status 503: \*\*\* is tired/),
      );
  const [one, two] = ['192.0.2.1', '192.0.2.2'];
  t.deepEqual(seen, ['', one, one, `${one},${two}`, two, two, '', '']);
  t.deepEqual([...records.keys()], ['']);
  isMute = true;
  await t.throwsAsync(sync(['www.example.com'], [one]), { message: /without a list of records/ });
});
