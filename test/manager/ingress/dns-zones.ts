/** DNS zones from tsctl to the provider, in virtual time. */
import test from 'ava';
import { AddressMember, DnsEntryState, FloatingAddress, FloatingAddressSpec } from '#proto';
import { NodeSpec, NodeState, RouteStatus } from '#proto';
import { findingsOf } from '#client/routes/findings';
import { judgeDnsZone } from '#manager/monitoring/alerts/rules/dns-zones';
import { challengeProblem } from '#manager/ingress/certificates/acme/zone-challenges';
import { requireUnusedFile } from '#manager/workloads/secrets/file-users';
import { addRoutes } from '../../_support/certificate-world.ts';
import { DnsWorld, addSecret, nodeAddresses as all } from '../../_support/dns-world.ts';
import { cloudflareToken } from '../../_support/fake-cloudflare.ts';

const app = 'app.example.com';
const { READY, DOWN, UNKNOWN } = NodeState;
const { PUBLISHED, FOREIGN, DENIED, FAILING, TAKEN } = DnsEntryState;

const alertOf = ({ store }: DnsWorld): string | undefined =>
  store.view(
    (tx) =>
      [...tx.list('dnsZone')].map((zone) => judgeDnsZone(tx, zone))[0]?.['dns-zone-failing']
        ?.condition?.cause,
  );

async function published(...hosts: string[]): Promise<DnsWorld> {
  const world = await DnsWorld.make(hosts);
  const { code, err } = await world.create();
  if (code !== 0) throw new Error(err);
  return world;
}

test('a dry run shows the records and writes nothing; create writes them', async (t) => {
  const world = await DnsWorld.make([app, '*.example.com', 'app.example.org', 'notexample.com']);
  const { out } = await world.create('--dry-run');
  t.regex(out, /^add +app\.example\.com +A +192\.0\.2\.1$/m);
  t.regex(out, /^add +_tessera-wildcard\.example\.com +TXT +tessera cluster=cluster /m);
  t.is(out.match(/^add/gm)?.length, 12);
  t.deepEqual([world.provider.records, (await world.tsctl('ls -q')).out], [[], '']);
  t.like(await world.create(), { code: 0, out: 'example.com\n' });
  t.deepEqual([world.provider.values(app), world.provider.records.length], [all, 12]);
  t.regex((await world.tsctl('ls')).out, /example\.com +cloudflare +ok +2\/2 +192\.0\.2\.1, /);
  t.is((await world.tsctl('update --dry-run example.com')).out, 'No record would change.\n');
  t.is((await world.tsctl('update --ttl 5m example.com')).code, 0);
  t.is(world.provider.records.filter(({ ttl }) => ttl === 300).length, 6);
});

test('what cannot work is refused, without quoting a token', async (t) => {
  const world = await DnsWorld.make([app]);
  await world.write((tx) => {
    addSecret(tx, 'wrong', 'another-token');
    addSecret(tx, 'theirs', cloudflareToken, { 'com.docker.stack.namespace': 'shop' });
  });
  for (const [more, expected] of [
    ['--secret wrong', /answers 403.*secret wrong/],
    ['--secret theirs', /belongs to stack shop/],
    [`--secret ${cloudflareToken}`, /no secret has this name/],
    ['--ttl 10s', /between 60s and 24h/],
    ['--url http://192.0.2.9/', /use https/],
    ['--allow example.org=shop', /a name in the zone/],
    ['--target host1', /use an IP address/],
    ['--provider rfc2136', /needs --server/],
  ] as const) {
    const { code, err } = await world.create(more);
    t.regex(err, expected);
    t.true(code !== 0 && !err.includes(cloudflareToken) && !err.includes('another-token'));
  }
  const other = await world.tsctl('create example.org --provider cloudflare --secret cf');
  t.regex(other.err, /Cloudflare has no zone example\.org/);
  t.is((await world.tsctl('ls -q')).out, '');
  await world.create();
  const remove = (): void =>
    world.store.view((tx) => {
      for (const secret of tx.list('secret')) requireUnusedFile(tx, 'secret', secret);
    });
  t.throws(remove, { message: /secret cf is in use by DNS zone example\.com/ });
});

test('a node leaves after 15 s, and returns after a minute; an election changes nothing', async (t) => {
  const world = await published(app);
  await world.set(DOWN, ['n2'], 14_000);
  t.deepEqual(world.provider.values(app), all);
  await world.clock.advance(2_000);
  t.deepEqual(world.provider.values(app), ['192.0.2.1', '192.0.2.3']);
  await world.elect();
  await world.set(UNKNOWN, ['n1', 'n3'], 20_000);
  await world.set(READY, ['n1', 'n2', 'n3'], 58_000);
  t.deepEqual(world.provider.values(app), ['192.0.2.1', '192.0.2.3']);
  await world.clock.advance(3_000);
  t.deepEqual([world.provider.values(app), world.provider.records.length], [all, 6]);
});

test('the loss of most nodes waits five minutes, and that of all leaves the set', async (t) => {
  const world = await published(app);
  await world.set(DOWN, ['n2', 'n3'], 290_000);
  t.deepEqual(world.provider.values(app), all);
  await world.clock.advance(15_000);
  t.deepEqual(world.provider.values(app), ['192.0.2.1']);
  await world.set(DOWN, ['n1'], 900_000);
  t.deepEqual(world.provider.values(app), ['192.0.2.1']);
  await world.set(READY, ['n3'], 3_000);
  t.deepEqual(world.provider.values(app), ['192.0.2.3']);
});

test('labels, a floating address and --target choose the addresses', async (t) => {
  const world = await published(app);
  const float = async (address: string): Promise<void> => {
    const [spec, members] = [FloatingAddressSpec.create({ address }), [AddressMember.create()]];
    await world.write((tx) =>
      tx.create('floatingAddress', FloatingAddress.create({ id: address, spec, members })),
    );
    await world.clock.advance(5_000);
  };
  await world.write((tx) => {
    const labels = { 'dns.tessera.io/address': '198.51.100.1, 2001:DB8:0::1' };
    for (const node of tx.list('node'))
      tx.update('node', { ...node, spec: NodeSpec.create({ labels }) });
  });
  await float('192.168.1.100');
  t.deepEqual(world.provider.values(app), ['198.51.100.1'], 'not a private one for public nodes');
  t.deepEqual(world.provider.values(app, 'AAAA'), ['2001:db8::1']);
  await float('203.0.113.7');
  await float('203.0.113.1');
  t.deepEqual([world.provider.values(app), world.provider.records.length], [['203.0.113.7'], 2]);
  await world.tsctl('update --target-add 203.0.113.9 example.com');
  t.deepEqual(world.provider.values(app), ['203.0.113.9']);
});

test('foreign records stay as they are, on whichever page', async (t) => {
  const names = ['www', 'blog', 'x.team', 'x.old', 'mail'].map((one) => `${one}.example.com`);
  const world = await DnsWorld.make(names);
  const { provider } = world;
  for (let at = 0; at < 250; at++) provider.add(`h${at}.example.com`, 'A', '203.0.113.1');
  provider.add('www.example.com', 'A', '192.0.2.1');
  provider.add('blog.example.com', 'CNAME', 'blogs.example.net');
  provider.add('team.example.com', 'NS', 'ns.example.net');
  provider.add('*.old.example.com', 'A', '203.0.113.2');
  provider.add('mail.example.com', 'MX', 'mx.example.net');
  const before = [...provider.records];
  t.is((await world.create()).code, 0);
  t.deepEqual(
    names.map((one) => world.entry(one)?.state),
    [FOREIGN, FOREIGN, FOREIGN, FOREIGN, PUBLISHED],
  );
  t.is(alertOf(world), undefined);
  const challenge = (id: string): string | undefined =>
    world.store.view((tx) => challengeProblem(tx, { id, stack: 'shop' }));
  t.regex(challenge('www.example.com') ?? '', /DNS-01 is not possible.*did not create/);
  t.is(challenge('mail.example.com'), undefined);
  await world.tsctl('update --allow-add *.example.com example.com');
  t.deepEqual(provider.values('x.old.example.com'), all, 'an admin may overrule a wildcard');
  provider.add('mail.example.com', 'A', '203.0.113.3');
  before.push(...provider.records.slice(-1));
  await world.set(DOWN, ['n1'], 20_000);
  t.deepEqual(provider.values('mail.example.com'), ['192.0.2.2', '192.0.2.3', '203.0.113.3']);
  await world.write((tx) => tx.remove('service', 'shop'));
  await world.clock.advance(5_000);
  t.deepEqual(provider.records, before);
});

test('a record that slips between two pages is not taken for missing', async (t) => {
  const world = await DnsWorld.make([app]);
  const { provider } = world;
  for (let at = 0; at < 100; at++) provider.add(`h${at}.example.com`, 'A', '203.0.113.1');
  provider.add(app, 'A', '203.0.113.2');
  provider.add('z.example.com', 'A', '203.0.113.1');
  provider.onHandled = ({ url }) => {
    if (url.endsWith('page=1') && provider.records.length === 102) provider.records.shift();
  };
  t.regex((await world.create()).err, /changed at Cloudflare while it was read/);
  await world.clock.advance(10_000);
  t.deepEqual([provider.values(app), world.entry(app)?.state], [['203.0.113.2'], FOREIGN]);
});

test('a stack gets only the names that the zone allows it, and no reserved one', async (t) => {
  const world = await DnsWorld.make(['a.shop.example.com', '_dmarc.shop.example.com']);
  await world.write((tx) => addRoutes(tx, 'blog', ['b.shop.example.com', 'example.com']));
  await world.create('--allow *.shop.example.com=sh*');
  const names = new Set(world.provider.records.map(({ name }) => name));
  t.deepEqual([...names], ['_tessera.a.shop.example.com', 'a.shop.example.com']);
  t.like(world.entry('example.com', 'blog'), { state: DENIED });
  const problem = (stack: string): string | undefined =>
    world.store.view((tx) => challengeProblem(tx, { id: '*.shop.example.com', stack }));
  t.regex(problem('blog') ?? '', /does not allow it for stack blog/);
  t.is(problem('shop'), undefined);
});

test("a deeper name does not hide its parent from the cluster's wildcard", async (t) => {
  const world = await published('*.example.com', 'a.b.example.com');
  t.deepEqual(world.provider.values('b.example.com'), all);
});

test('many names go in batches, up to the share of a stack; a quota stops only the rest', async (t) => {
  const world = await DnsWorld.make(Array.from({ length: 251 }, (_, at) => `n${at}.example.com`));
  world.provider.recordsMax = 490;
  const { code, err } = await world.create('--target 203.0.113.1');
  t.deepEqual([code, world.provider.records.length], [1, 490]);
  t.regex(err, /keeps trying to apply it: .*Record quota exceeded/);
  t.true(world.provider.calls.length < 40);
  t.like(world.entry('n250.example.com'), { state: DENIED });
  world.provider.recordsMax = 3_500;
  await world.clock.advance(10_000);
  t.deepEqual([world.provider.records.length, alertOf(world)], [500, undefined]);
});

test('a rate limit is waited out, and raises the alert meanwhile', async (t) => {
  const world = await published(app);
  const { provider } = world;
  provider.callsPerWindowMax = provider.calls.length;
  await world.set(DOWN, ['n1'], 20_000);
  await world.set(DOWN, ['n2'], 280_000);
  t.is(provider.calls.filter(({ status }) => status === 429).length, 1);
  t.regex(alertOf(world) ?? '', /rate limit/);
  t.is(world.entry(app)?.state, FAILING);
  provider.callsPerWindowMax = 1_200;
  await world.clock.advance(30_000);
  t.deepEqual([provider.values(app), alertOf(world)], [['192.0.2.3'], undefined]);
});

test('a new leader removes what the old one wrote without getting the answer', async (t) => {
  const world = await published(app);
  world.provider.delayMs = 10_000;
  await world.write((tx) => addRoutes(tx, 'blog', ['blog.example.com']));
  await world.clock.until(() => world.provider.records.length === 12, 90_000, 'the write');
  await world.write((tx) => tx.remove('service', 'blog'));
  await world.elect();
  await world.clock.advance(90_000);
  t.deepEqual([world.provider.values('blog.example.com'), world.provider.records.length], [[], 6]);
});

test("deleted records come back, and a new address keeps Cloudflare's proxy", async (t) => {
  const world = await published(app);
  const { provider } = world;
  provider.records = provider.records
    .filter(({ content }) => content !== '192.0.2.1')
    .map((one) => (one.type === 'A' ? { ...one, proxied: true, ttl: 1 } : one));
  await world.clock.advance(310_000);
  const proxied = provider.records.filter((one) => one.proxied === true && one.ttl === 1);
  t.deepEqual(proxied.map(({ content }) => content).sort(), all);
});

test('a restored copy writes nothing until it takes over, and then the original yields', async (t) => {
  const original = await published(app);
  const copy = await DnsWorld.make([app], original);
  await copy.write((tx) => {
    for (const cluster of tx.list('cluster')) tx.update('cluster', { ...cluster, restoredAtMs: 9 });
    tx.remove('node', 'n1');
    for (const zone of original.store.view((old) => [...old.list('dnsZone')]))
      tx.create('dnsZone', zone);
  });
  await copy.clock.advance(400_000);
  t.deepEqual(copy.provider.values(app), all);
  t.regex(alertOf(copy) ?? '', /restored from a backup/);
  t.regex((await copy.tsctl('rm --delete-records example.com')).err, /--take-over/);
  t.is((await copy.tsctl('update --take-over example.com')).code, 0);
  await original.set(DOWN, ['n2'], 400_000);
  t.deepEqual([copy.provider.values(app), original.entry(app)?.state], [all.slice(1), TAKEN]);
  await original.tsctl('rm --delete-records example.com');
  t.deepEqual(copy.provider.values(app), all.slice(1));
});

test("another cluster's name is left alone", async (t) => {
  const world = await DnsWorld.make([app]);
  world.provider.add(`_tessera.${app}`, 'TXT', '"tessera cluster=other since=1 address=192.0.2.9"');
  world.provider.add(app, 'A', '192.0.2.9');
  t.regex((await world.create()).err, /belong to cluster other/);
  t.is(world.provider.records.length, 2);
});

test('rm leaves the records, which a new zone adopts, unless it is to delete them', async (t) => {
  const world = await published(app);
  t.regex((await world.tsctl('rm example.com')).err, /app\.example\.com stay at the provider/);
  t.deepEqual(world.provider.values(app), all);
  await world.create();
  t.is(world.entry(app)?.state, PUBLISHED);
  t.regex((await world.tsctl('rm --delete-records --dry-run example.com')).out, /^remove +app/m);
  t.is(world.provider.records.length, 6);
  t.is((await world.tsctl('rm --delete-records example.com')).code, 0);
  t.deepEqual([world.provider.records, (await world.tsctl('ls -q')).out], [[], '']);
});

test('why names the zone, and does not ask for a record by hand', async (t) => {
  const world = await DnsWorld.make([app, 'www.example.com']);
  await world.create(`--allow ${app}`);
  const why = (host: string, addresses: readonly string[]): string => {
    const status = RouteStatus.create({ dns: world.entry(host) });
    const rest = { attempts: [], nodes: [], nodeLabel: '', probes: [] };
    return findingsOf({ status, host, lookup: { addresses }, ...rest })
      .filter(({ check }) => check === 'dns')
      .map(({ isProblem, what, remedy }) => `${isProblem} ${what}; ${remedy}`)
      .join('\n');
  };
  t.regex(why(app, all), /^false zone example\.com points app\.example\.com to 192\.0\.2\.1, /);
  t.regex(why(app, []), /^true .* but this machine gets no address; .*delegated/);
  t.regex(why('www.example.com', []), /^true .*--allow-add www\.example\.com=shop example\.com'$/);
});
