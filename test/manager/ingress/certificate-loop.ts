import test from 'ava';
import { CertificateSource, CertificateState, Secret, SecretSpec } from '#proto';
import { retryCertificate } from '#manager/ingress/certificates/retry';
import {
  CertificateWorld,
  addRoutes,
  dayMs,
  directory,
  hourMs,
  problem,
  setAcme,
} from '../../_support/certificate-world.ts';

const app = 'app.example.com';
const email = 'a@example.com';
const namesOf = (count: number, domain: string): string[] =>
  Array.from({ length: count }, (_, at) => `n${at}.${domain}`);
const retry = (world: CertificateWorld, isForced = false): Promise<void> =>
  world.write((tx) => retryCertificate(tx, app, isForced, world.clock.now()));

async function issued(): Promise<CertificateWorld> {
  const world = await CertificateWorld.with([app]);
  await world.untilIssued(app);
  return world;
}

test("private names, single labels and wildcards without DNS-01 get certificates from the cluster's CA", async (t) => {
  const hosts = ['a.internal', '*.b.test', 'wiki', '*.example.com'];
  const world = await CertificateWorld.with(hosts);
  await world.clock.advance(60_000);
  t.deepEqual(
    hosts.map((host) => world.status(host).issuer),
    ['private-names', 'private-names', 'other-names', 'other-names'],
  );
  t.regex(world.status('*.example.com').message, /needs DNS-01/);
  const first = world.served('wiki');
  await world.skip(59 * dayMs);
  t.is(world.served('wiki'), first);
  await world.skip(dayMs);
  t.not(world.served('wiki'), first);
  t.deepEqual(world.requests, []);
});

test('no validation is asked for before the proxies know the account, and the status says what is served', async (t) => {
  const world = await CertificateWorld.with([app]);
  world.proxiesReadyAtMs = world.clock.now() + 40_000;
  await world.clock.advance(5_000);
  t.like(world.status(app), { state: CertificateState.PENDING, source: CertificateSource.CLUSTER });
  t.regex(world.status(app).message, /served until the first order succeeds/);
  await world.untilIssued(app, 120_000);
  t.deepEqual(world.validations, [{ host: app, isValid: true }]);
  t.like(world.status(app), { state: CertificateState.VALID, lastError: '', warning: '' });
});

test('a name has one order, whenever the leader changes', async (t) => {
  let moment = 0;
  for (let isDone = false; !isDone; moment++) {
    const world = await CertificateWorld.with([app]);
    for (let step = 0; step < moment; step++) await world.clock.step();
    isDone = world.served(app).startsWith('ca.example');
    await world.elect();
    await world.untilIssued(app);
    t.deepEqual([world.orders.length, world.validations.length], [1, 1], `after ${moment} events`);
  }
  t.true(moment > 25);
});

test('a certificate is renewed at two thirds of its lifetime', async (t) => {
  const world = await issued();
  const first = world.served(app);
  await world.skip(60 * dayMs - hourMs);
  t.is(world.served(app), first);
  await world.clock.advance(hourMs);
  t.not(world.served(app), first);
  t.deepEqual(
    world.orders.map(({ replaces }) => replaces),
    [undefined, undefined],
  );
});

for (const isRefused of [false, true])
  test(`renewal information moves the renewal, which names the old certificate${isRefused ? ' unless that is refused' : ''}`, async (t) => {
    const world = await issued();
    const id = world.served(app).split(' ')[3];
    const startMs = world.clock.now() + 3 * hourMs;
    world.window = { start: new Date(startMs), end: new Date(startMs + hourMs) };
    world.intercept = (_path, payload) =>
      isRefused && payload.includes('replaces')
        ? problem(409, 'alreadyReplaced', 'taken')
        : undefined;
    await world.clock.until(() => world.orders.length === 2, 5 * hourMs);
    const { atMs = 0, replaces } = world.orders[1] ?? {};
    t.true(atMs >= startMs && atMs < startMs + hourMs + 1_000);
    t.is(replaces, isRefused ? undefined : id);
  });

test('nothing is sent before Retry-After, by no leader, for no name, and not by hand', async (t) => {
  const world = await CertificateWorld.with([app]);
  world.intercept = (path) =>
    path === '/new-order'
      ? problem(429, 'rateLimited', 'too many new orders', { 'retry-after': '7200' })
      : undefined;
  await world.clock.advance(5_000);
  world.intercept = () => undefined;
  const count = world.requests.length;
  await world.write((tx) => addRoutes(tx, 'blog', ['blog.example.com']));
  await world.write((tx) => setAcme(tx, { email: 'b@example.com', directoryUrl: directory }));
  await t.throwsAsync(retry(world), { message: /has asked to wait until/ });
  await world.skip(2 * hourMs - 120_000);
  t.is(world.requests.length, count);
  t.regex(world.status('blog.example.com').lastError, /too many new orders/);
  await world.untilIssued(app, 120_000);
  await world.untilIssued('blog.example.com');
});

test('Retry-After of a day on an unfinished order delays it by minutes, and does not forbid a retry', async (t) => {
  for (const isRetried of [false, true]) {
    const world = await CertificateWorld.with([app]);
    const headers = { 'replay-nonce': 'nonce', 'retry-after': '86400' };
    world.intercept = (path) =>
      path.startsWith('/order/')
        ? { status: 200, headers, text: '{"status":"pending"}' }
        : undefined;
    await world.clock.advance(5_000);
    t.regex(world.status(app).lastError, /still working/);
    world.intercept = () => undefined;
    if (isRetried) await retry(world);
    await world.untilIssued(app, isRetried ? 65_000 : 125_000);
    t.is(world.orders.length, 1);
  }
});

test("a link at the end of an authority's long message stays whole", async (t) => {
  const world = await CertificateWorld.with([app]);
  const link = `https://authority.example/unpause?jwt=${'x'.repeat(600)}`;
  world.intercept = (path) =>
    path === '/new-order'
      ? problem(429, 'rateLimited', `${app} is paused: see ${link}`)
      : undefined;
  await world.clock.advance(5_000);
  t.true(world.status(app).lastError.includes(link));
});

test('a limit of one domain does not hold up other names, and a refused nonce is replaced', async (t) => {
  const world = await CertificateWorld.with([app]);
  let count = 0;
  world.intercept = (_path, payload) => {
    if (payload !== '' && count++ % 3 < 2) return problem(400, 'badNonce', 'stale');
    return payload.includes(app)
      ? problem(429, 'rateLimited', 'too many certificates', { 'retry-after': '86400' })
      : undefined;
  };
  await world.clock.advance(5_000);
  await world.write((tx) => addRoutes(tx, 'blog', ['blog.example.org']));
  await world.untilIssued('blog.example.org', 2_000);
  t.true(world.status(app).nextAttemptAtMs > world.clock.now() + 23 * hourMs);
});

test('failed validations stay within five an hour across leaders and redeployments, and a retry ends the wait', async (t) => {
  const world = await CertificateWorld.with([app]);
  world.isValid = () => false;
  for (let minute = 0; minute < 60; minute++) {
    await world.write((tx) => tx.remove('service', 'shop'));
    await world.clock.advance(100);
    await world.write((tx) => addRoutes(tx, 'shop', [app]));
    await world.skip(0);
  }
  t.is(world.validations.length, 5);
  t.like(world.status(app), { state: CertificateState.FAILING, lastError: 'refused (connection)' });
  world.isValid = () => true;
  await retry(world);
  await world.untilIssued(app, 5_000);
  await t.throwsAsync(retry(world), { message: /not due/ });
});

test('a name that is not in DNS is not ordered for an hour, and soon after it appears', async (t) => {
  const world = await CertificateWorld.with([app, 'never.example.com']);
  world.isInDns = () => false;
  await world.clock.advance(hourMs / 2);
  t.is(world.orders.length, 0);
  t.regex(world.status(app).warning, /has no address in DNS/);
  world.isInDns = (host) => host === app;
  await world.untilIssued(app, 310_000);
  await world.clock.advance(hourMs);
  t.is(world.orders.length, 2);
});

test('the certificate of a stack that is removed is served again an hour later', async (t) => {
  const world = await issued();
  const first = world.served(app);
  await world.write((tx) => tx.remove('service', 'shop'));
  await world.skip(hourMs);
  t.is(world.served(app), '');
  await world.write((tx) => addRoutes(tx, 'shop', [app]));
  await world.clock.until(() => world.served(app) !== '', 1_000);
  t.is(world.served(app), first);
  await world.write((tx) => tx.remove('service', 'shop'));
  await world.skip(90 * dayMs);
  t.deepEqual([world.orders.length, world.store.view((tx) => tx.count('certificate'))], [1, 0]);
});

for (const [mistake, acme, issuer] of [
  ['turned off', {}, 'other-names'],
  [
    'given another directory',
    { email, directoryUrl: 'https://staging.example/dir' },
    'staging.example',
  ],
] as const)
  test(`a certificate stays, with a warning before its end, when ACME is ${mistake}`, async (t) => {
    const world = await issued();
    const first = world.served(app);
    await world.write((tx) => setAcme(tx, acme));
    await world.skip(80 * dayMs);
    t.is(world.served(app), first);
    t.regex(
      world.status(app).warning,
      /^the certificate of app.example.com expires on 2024-02-12 /,
    );
    await world.skip(10 * dayMs);
    t.is(world.status(app).issuer, issuer);
  });

test('a certificate from a staging directory is replaced at once, and any other by renew', async (t) => {
  const world = await CertificateWorld.with([app], { directoryUrl: 'https://staging.example/dir' });
  await world.clock.advance(5_000);
  t.is(world.status(app).issuer, 'staging.example');
  await world.write((tx) => setAcme(tx, { email, directoryUrl: directory }));
  await world.untilIssued(app);
  await world.write((tx) => setAcme(tx, { email, directoryUrl: 'https://other.example/dir' }));
  await retry(world, true);
  await world.clock.advance(5_000);
  t.is(world.status(app).issuer, 'other.example');
});

test('an outage and an unusable new certificate leave the current one served', async (t) => {
  const world = await issued();
  const first = world.served(app);
  world.intercept = () => problem(503, 'serverInternal', 'down');
  await world.skip(70 * dayMs);
  t.regex(world.status(app).warning, /expires on .*: down/);
  world.intercept = (path) =>
    path.startsWith('/certificate')
      ? { status: 200, headers: {}, text: 'ca.example 1 2 other' }
      : undefined;
  await world.skip(hourMs);
  t.regex(world.status(app).lastError, /unusable/);
  t.is(world.served(app), first);
});

test('an account that the authority has forgotten is registered again', async (t) => {
  const world = await issued();
  world.intercept = (path, payload) => {
    if (payload.includes('termsOfServiceAgreed')) world.intercept = () => undefined;
    return path === '/new-order' ? problem(400, 'accountDoesNotExist', 'unknown') : undefined;
  };
  await retry(world, true);
  await world.clock.until(() => world.orders.length === 2, hourMs);
  t.pass();
});

test("a secret's certificate is served, also if a revision is unusable, and until ACME has replaced it", async (t) => {
  const world = await CertificateWorld.with([]);
  const chain = `own 0 ${world.clock.now() + dayMs} k`;
  const setSecret = (id: string, text: string): Promise<void> =>
    world.write((tx) => {
      for (const old of [...tx.list('secret')]) tx.remove('secret', old.id);
      tx.create(
        'secret',
        Secret.create({ id, spec: SecretSpec.create({ name: 'tls' }), data: Buffer.from(text) }),
      );
    });
  const setRoute = async (certificateSecret: string): Promise<void> => {
    await world.write((tx) => {
      tx.remove('service', 'shop');
      addRoutes(tx, 'shop', [app]);
      const service = tx.get('service', 'shop');
      const routes = service?.spec?.routes.map((route) => ({ ...route, certificateSecret })) ?? [];
      if (service?.spec) tx.update('service', { ...service, spec: { ...service.spec, routes } });
    });
    await world.clock.advance(1_000);
  };
  await setSecret('one', `k\nold 0 ${world.clock.now() + dayMs} k`);
  await setRoute('tls');
  t.regex(world.status(app).warning, /rotate secret tls/);
  await setSecret('two', `k\n${chain}`);
  await world.clock.advance(100);
  await setSecret('three', 'garbage');
  await world.clock.advance(100);
  t.deepEqual(
    [world.served(app), world.status(app).state, world.orders],
    [chain, CertificateState.FAILING, []],
  );
  world.isInDns = () => false;
  await setRoute('');
  t.is(world.served(app), chain);
  world.isInDns = () => true;
  await world.untilIssued(app);
});

async function crowd(count: number, orderCountMax: number): Promise<CertificateWorld> {
  const world = await CertificateWorld.with(namesOf(count, 'example.com'), { orderCountMax });
  await world.clock.advance(60_000);
  await world.write((tx) => addRoutes(tx, 'blog', ['blog.example.org']));
  await world.untilIssued('blog.example.org', 2_000);
  return world;
}

test("one stack gets a quarter of the account's orders, and another does not wait for it", async (t) => {
  const world = await crowd(12, 20);
  t.is(world.orders.length, 5 + 1);
  t.regex(world.status('n9.example.com').message, /--acme-order-limit/);
  await world.skip(3 * hourMs);
  t.is(world.orders.length, 10 + 1);
});

test('many stacks together leave a third of the orders to renewals', async (t) => {
  const world = await CertificateWorld.with([app], { orderCountMax: 12 });
  await world.untilIssued(app);
  await world.write((tx) =>
    namesOf(20, 'example.org').forEach((host) => addRoutes(tx, host, [host])),
  );
  await world.clock.advance(60_000);
  t.is(world.orders.length, 8);
  await retry(world, true);
  await world.clock.advance(5_000);
  t.is(world.orders[8]?.host, app);
});

test('long: 1,000 names all get a certificate from one order each, within the limit', async (t) => {
  t.timeout(180_000);
  const world = await crowd(1_000, 300);
  for (let period = 0; period < 13; period++) await world.skip(3 * hourMs + 60_000);
  t.is(world.orders.length, 1_001);
  t.true(
    namesOf(1_000, 'example.com').every(
      (host) => world.status(host).source === CertificateSource.ACME,
    ),
  );
  const times = world.orders.filter(({ host }) => host.endsWith('.com')).map(({ atMs }) => atMs);
  t.true(times.every((atMs, at) => atMs - (times[at - 75] ?? 0) > 3 * hourMs - 1_000));
});
