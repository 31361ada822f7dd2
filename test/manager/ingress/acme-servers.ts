/** The certificate loop with real keys, against Pebble, Knot and BIND on loopback. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { Resolver } from 'node:dns/promises';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawnSync } from 'node:child_process';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { AcmeCredentials, CertificateSource, DnsProvider, DnsZoneSpec } from '#proto';
import type { AcmeSpec } from '#proto';
import { CertificateLoop } from '#manager/ingress/certificates/certificate-loop';
import type { CertificatePort } from '#manager/ingress/certificates/port';
import { retryCertificate } from '#manager/ingress/certificates/retry';
import { acmeThumbprint } from '#manager/ingress/certificates/served';
import { certificateStatus } from '#manager/ingress/certificates/status';
import { systemPort } from '#manager/ingress/certificates/system-io';
import { DnsLoop } from '#manager/ingress/dns/dns-loop';
import { newZone } from '#manager/ingress/dns/write-zone';
import { storeVersion } from '#manager/store/stored-versions';
import { startBind } from '../../_support/bind.ts';
import { addIngressNode, addRoutes, setAcme } from '../../_support/certificate-world.ts';
import { addSecret } from '../../_support/dns-world.ts';
import { freePort } from '../../_support/free-port.ts';
import { aCluster } from '../../_support/objects.ts';
import { startPebble, startServer } from '../../_support/pebble.ts';
import type { PebbleOptions } from '../../_support/pebble.ts';
import { poll } from '../../_support/poll.ts';
import { makeTestStore } from '../../_support/test-store.ts';

const app = 'app.example.com';
const wildcard = '*.example.com';

async function setUp(t: ExecutionContext, options: Partial<PebbleOptions> = {}) {
  t.timeout(90_000);
  const folder = mkdtempSync(join(tmpdir(), 'tessera-acme-'));
  const clock = systemClock();
  const { store } = makeTestStore();
  const httpPort = await freePort();
  const proxy = createServer(({ url = '' }, response) =>
    response.end(`${url.split('/').at(-1)}.${store.view(acmeThumbprint)}`),
  );
  await once(proxy.listen(httpPort, '127.0.0.1'), 'listening');
  const pebble = await startPebble({ httpPort, ...options });
  const port: CertificatePort = {
    ...systemPort,
    addressesOf: async () => ['127.0.0.1'],
    send: (request) =>
      systemPort.send({
        ...request,
        url: request.url.replace('http://127.0.0.1/', `http://127.0.0.1:${httpPort}/`),
      }),
  };
  let loop: CertificateLoop | undefined;
  t.teardown(async () => {
    await loop?.stop();
    await pebble.stop();
    proxy.close();
    rmSync(folder, { recursive: true });
  });
  await store.update((tx) => {
    tx.create('cluster', { ...aCluster(), storeVersion });
    addIngressNode(tx, '127.0.0.1');
  });
  const status = (host: string) => store.view((tx) => certificateStatus(tx, host, clock.now()));
  const chainOf = (host: string): string =>
    Buffer.from(
      store.view((tx) => tx.get('certificate', host)?.fromAcme?.chainPem) ?? [],
    ).toString();
  return {
    folder,
    store,
    pebble,
    port,
    status,
    chainOf,
    async elect(own: Partial<CertificatePort> = {}): Promise<void> {
      await loop?.stop();
      loop = new CertificateLoop({
        store,
        clock,
        random: seededRandom(1),
        log: silentLogger,
        metrics: silentMetrics,
        port: { ...port, ...own },
      });
      loop.start();
    },
    configure: (acme: Partial<AcmeSpec> = {}, credentials: Partial<AcmeCredentials> = {}) =>
      store.update((tx) => {
        const { directoryUrl, caPem } = pebble;
        setAcme(
          tx,
          { email: 'a@example.com', directoryUrl, caPem, dnsWaitMs: 1, ...acme },
          AcmeCredentials.create(credentials),
        );
      }),
    route: (...hosts: string[]) => store.update((tx) => addRoutes(tx, 'shop', hosts)),
    untilError: (host: string) => poll('an error', () => status(host).lastError || undefined),
    /** What openssl says about the chain. */
    async verified(host: string): Promise<string> {
      const describe = (): string => status(host).lastError;
      await poll(host, () => status(host).source === CertificateSource.ACME, {
        describe,
        deadlineMs: 30_000,
      });
      writeFileSync(join(folder, 'root.pem'), pebble.rootPem);
      writeFileSync(join(folder, 'chain.pem'), chainOf(host));
      const args = [
        '-CAfile',
        'root.pem',
        '-untrusted',
        'chain.pem',
        '-verify_hostname',
        host.replace('*', 'x'),
      ];
      return spawnSync('openssl', ['verify', ...args, 'chain.pem'], {
        cwd: folder,
        encoding: 'utf8',
      }).stdout;
    },
  };
}

const ok = 'chain.pem: OK\n';

test.serial('long: HTTP-01 with external account binding, and a renewal', async (t) => {
  const eabKey = 'c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0LXNlY3JldA';
  const world = await setUp(t, { eabKeys: { team: eabKey } });
  await world.configure();
  await world.route(app);
  await world.elect();
  t.regex(await world.untilError(app), /needs --acme-eab-id/);
  await world.configure({ eabKeyId: 'team' }, { eabKey });
  t.is(await world.verified(app), ok);
  const first = world.chainOf(app);
  const renewalId = world.store.view((tx) => tx.get('certificate', app)?.fromAcme?.renewalId ?? '');
  const serial = Buffer.from(renewalId.split('.')[1] ?? '', 'base64url').toString('hex');
  t.is(BigInt(`0x${serial}`), BigInt(`0x${new X509Certificate(first).serialNumber}`));
  await world.configure({ eabKeyId: 'team', email: 'b@example.com' });
  await world.store.update((tx) => retryCertificate(tx, app, true, Date.now()));
  await poll('a renewal', () => world.chainOf(app) !== first);
  t.is(world.pebble.orderCount(), 2);
});

test.serial(
  'long: one order, although the leader loses the answer to each step once',
  async (t) => {
    const world = await setUp(t);
    await world.configure();
    await world.route(app);
    for (const step of ['/sign-me-up', '/order-plz', '/chalZ/', '/finalize-order/', '/certZ/']) {
      const lost = Promise.withResolvers<void>();
      await world.elect({
        async send(request) {
          const answer = await world.port.send(request);
          if (!request.url.includes(step) || answer.status >= 300) return answer;
          lost.resolve();
          if (request.signal) await once(request.signal, 'abort');
          throw new Error('the leader is gone');
        },
      });
      await lost.promise;
    }
    await world.elect();
    t.is(await world.verified(app), ok);
    t.is(world.pebble.orderCount(), 1);
  },
);

test.serial(
  "long: an untrusted directory and a failed validation are the name's last error",
  async (t) => {
    const world = await setUp(t, { httpPort: await freePort() });
    await world.configure({ caPem: '' });
    await world.route(app);
    await world.elect();
    t.regex(await world.untilError(app), /^cannot reach 127.0.0.1:\d+: .*certificate/);
    await world.configure();
    await poll('a failed validation', () => world.status(app).lastError.endsWith('(connection)'));
    t.is(world.status(app).source, CertificateSource.CLUSTER);
  },
);

test.serial('long: DNS-01 by a hook, whose credentials stay in its environment', async (t) => {
  const world = await setUp(t);
  const [dnsHook, calls] = [join(world.folder, 'hook'), join(world.folder, 'calls')];
  const script = `#!/bin/sh
echo "$1 $2" >>${calls}
echo "token $TOKEN" >&2
[ "$TOKEN" = right=1 ] || exit 3
[ "$1" = cleanup ] || curl -s --noproxy '*' -d "{\\"host\\":\\"$2\\",\\"value\\":\\"$3\\"}" ${world.pebble.dnsApiUrl}/set-txt
`;
  writeFileSync(dnsHook, script, { mode: 0o755 });
  await world.configure({ dnsHook }, { hookEnvironment: 'TOKEN=wrong' });
  await world.route(wildcard);
  await world.elect();
  t.is(await world.untilError(wildcard), `the DNS hook ${dnsHook} has failed with exit code 3`);
  await world.configure({ dnsHook }, { hookEnvironment: '# Ours\nTOKEN=right=1\n' });
  t.is(await world.verified(wildcard), ok);
  t.regex(
    readFileSync(calls, 'utf8'),
    /present _acme-challenge.example.com.\ncleanup _acme-challenge.example.com.\n$/,
  );
  t.is(world.pebble.orderCount(), 1);
});

test.serial('long: DNS-01 by RFC 2136, for a wildcard and its domain at once', async (t) => {
  const dnsPort = await freePort();
  const dnsServer = `127.0.0.1:${dnsPort}`;
  const world = await setUp(t, { dnsServer });
  const { folder } = world;
  const secret = Buffer.alloc(32, 7).toString('base64');
  writeFileSync(
    join(folder, 'example.com.zone'),
    '@ 60 SOA ns admin 1 60 60 60 60\n@ 60 NS ns\nns 60 A 127.0.0.1\n* 60 CNAME example.com.\n',
  );
  writeFileSync(
    join(folder, 'knot.conf'),
    `server:\n  listen: 127.0.0.1@${dnsPort}\n  rundir: ${folder}\ndatabase:\n  storage: ${folder}\n` +
      `key:\n  - id: acme\n    algorithm: hmac-sha256\n    secret: ${secret}\n` +
      'acl:\n  - id: acme\n    key: acme\n    action: update\n' +
      `zone:\n  - domain: example.com\n    storage: ${folder}\n    acl: acme\n`,
  );
  const knot = startServer('knotd', ['-c', join(folder, 'knot.conf')]);
  t.teardown(() => knot.stop());
  const resolver = new Resolver({ timeout: 500, tries: 1 });
  resolver.setServers([dnsServer]);
  await poll('knot answers', () => resolver.resolveSoa('example.com'), {
    describe: () => knot.output(),
  });
  await world.configure(
    { dnsServer, prefersDns: true },
    { tsigKey: `hmac-sha256:acme:${btoa('wrong')}` },
  );
  await world.route('*.shop.example.com', 'shop.example.com', 'example.org');
  await world.elect();
  t.regex(await world.untilError('shop.example.com'), /NOTAUTH: check --acme-dns-key/);
  const tsigKey = `key "acme" {\n\talgorithm hmac-sha256;\n\tsecret "${secret}";\n};\n`;
  await world.configure({ dnsServer, prefersDns: true }, { tsigKey });
  t.is(await world.verified('*.shop.example.com'), ok);
  t.is(await world.verified('shop.example.com'), ok);
  t.deepEqual(await resolver.resolveTxt('_acme-challenge.shop.example.com').catch(() => []), []);
  t.not(world.status('example.org').lastError, '');
});

test.serial('long: a wildcard under a DNS zone needs no settings for DNS-01', async (t) => {
  const bind = await startBind([]);
  t.teardown(() => bind.stop());
  const world = await setUp(t, { dnsServer: bind.server });
  await world.configure();
  await world.route(wildcard);
  await world.elect();
  await poll('the cluster signs', () => world.status(wildcard).message.includes('needs DNS-01'));
  const parts = { random: seededRandom(1), log: silentLogger, metrics: silentMetrics };
  const { store, port } = world;
  const records = new DnsLoop({ ...parts, store, clock: systemClock(), open: port.openZone });
  records.start();
  t.teardown(() => records.stop());
  await world.store.update((tx) => {
    addSecret(tx, 'tsig', bind.key);
    const access = { provider: DnsProvider.RFC2136, server: bind.server, secret: 'tsig' };
    const spec = DnsZoneSpec.create({ name: 'example.com', targets: ['192.0.2.1'], ...access });
    tx.create('dnsZone', newZone(tx, spec, 1, seededRandom(1)));
  });
  t.is(await world.verified(wildcard), ok);
  t.deepEqual(await bind.dig('any.example.com'), ['192.0.2.1']);
  t.deepEqual(await bind.dig('_acme-challenge.example.com', 'TXT'), []);
});
