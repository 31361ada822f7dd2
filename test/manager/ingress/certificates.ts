/** `tsctl`, the API and real keys together. No route here is ordered by ACME. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import {
  ClusterSpec,
  ControlService,
  CreateSecretRequest,
  CreateServiceRequest,
  DeployStackRequest,
  IngressSpec,
} from '#proto';
import {
  Role,
  RotateSecretRequest,
  Route,
  SecretSpec,
  StackSpec,
  UpdateClusterRequest,
} from '#proto';
import type { Caller, ServiceSpec } from '#proto';
import { CertificateLoop } from '#manager/ingress/certificates/certificate-loop';
import { issueFromRoot } from '#manager/ingress/certificates/keys-io';
import { readCertificate } from '#manager/ingress/certificates/pem-io';
import { servedCertificate } from '#manager/ingress/certificates/served';
import { systemPort } from '#manager/ingress/certificates/system-io';
import { clusterOf } from '#manager/base/objects/refs';
import { aCaller, aGrant } from '../../_support/callers.ts';
import { addRoutes } from '../../_support/certificate-world.ts';
import { makeCertificate } from '../../_support/certificates.ts';
import { aCall, aSpec, makeTestControl, refusal } from '../../_support/control.ts';
import { FakeDaemon, tsctl } from '../../_support/fake-cli.ts';
import { poll } from '../../_support/poll.ts';

async function setUp(t: ExecutionContext, hasLoop = true) {
  const { control, store } = await makeTestControl();
  await store.update((tx) => tx.update('cluster', { ...clusterOf(tx), storeVersion: 4 }));
  const clock = systemClock();
  const loop = new CertificateLoop({
    store,
    clock,
    random: seededRandom(1),
    log: silentLogger,
    metrics: silentMetrics,
    port: systemPort,
  });
  if (hasLoop) loop.start();
  const folder = mkdtempSync(join(tmpdir(), 'tessera-certificates-'));
  t.teardown(async () => {
    await loop.stop();
    rmSync(folder, { recursive: true });
  });
  const names = [
    'listCertificates',
    'getRouteRoots',
    'retryCertificate',
    'getCluster',
    'updateCluster',
  ] as const;
  return {
    control,
    store,
    file: (name: string, content: string | Uint8Array): string => {
      writeFileSync(join(folder, name), content);
      return join(folder, name);
    },
    served: (host: string) =>
      poll(host, () => store.view((tx) => servedCertificate(tx, host)), { everyMs: 5 }).then(
        ({ chainPem }) => Buffer.from(chainPem).toString(),
      ),
    run: (line: string, caller?: Caller) => {
      const daemon = new FakeDaemon();
      for (const name of names)
        daemon.on(ControlService[name] as never, (request: never) =>
          control[name](request, aCall(caller)),
        );
      return tsctl(daemon, line.split(' '), { parts: { clock } });
    },
  };
}

const own = makeCertificate('DNS:*.example.com');
const next = makeCertificate('DNS:app.example.com');
const bundleOf = ({ cert, key }: typeof own): Buffer => Buffer.from(cert + key);

test('openssl accepts the certificates under the printed roots, and no public name under the private one', async (t) => {
  const { store, file, served, run } = await setUp(t);
  t.regex((await run('certificate ca')).err, /no CA for routes yet/);
  await store.update((tx) => addRoutes(tx, 'shop', ['app.internal', 'app.example.com']));
  const [inside, outside] = [await served('app.internal'), await served('app.example.com')];
  const verify = (roots: string, chain: string | Uint8Array): string => {
    const args = [
      '-x509_strict',
      '-purpose',
      'sslserver',
      '-CAfile',
      file('roots', roots),
      file('chain', chain),
    ];
    const { status, stdout, stderr } = spawnSync('openssl', ['verify', ...args], {
      encoding: 'utf8',
    });
    return status === 0 ? 'OK' : stdout + stderr;
  };
  const [both, first] = [await run('certificate ca'), await run('certificate ca --private')];
  t.deepEqual(
    [verify(both.out, inside), verify(both.out, outside), verify(first.out, inside)],
    ['OK', 'OK', 'OK'],
  );
  t.regex(both.err, /valid for any name/);
  const root = store.view((tx) => tx.get('issuer', 'private-names'));
  const forged = root && (await issueFromRoot(root, 'bank.example.com', Date.now()));
  t.regex(verify(first.out, forged?.chainPem ?? ''), /permitted subtree violation/);
});

test('a caller sees and retries only the names of its stacks, and no key', async (t) => {
  const { store, served, run } = await setUp(t);
  await store.update((tx) => {
    addRoutes(tx, 'shop', ['shop.example.com']);
    addRoutes(tx, 'blog', ['blog.test']);
  });
  await Promise.all([served('shop.example.com'), served('blog.test')]);
  const { caller } = await aCaller(store, [aGrant(Role.OPERATOR, 'shop')]);
  const all = await run('certificate ls');
  t.regex(
    all.out,
    /^blog.test +valid +Tessera private names cluster +in 3 months +in \d \w+ +from the cluster's CA/m,
  );
  t.is((await run('certificate ls -q', caller)).out, 'shop.example.com\n');
  t.notRegex((await run('certificate ls --format json')).out, /pem|key/i);
  t.regex((await run('certificate retry blog.test', caller)).err, /no HTTPS route has the name/);
  t.regex((await run('certificate retry shop.example.com', caller)).err, /has no ACME account/);
  t.is((await run('certificate ca --private', caller)).code, 0);
});

test('an operator can retry a name of its stack', async (t) => {
  const { store, served, run } = await setUp(t);
  await store.update((tx) => addRoutes(tx, 'shop', ['shop.example.com']));
  await served('shop.example.com');
  const idle = await setUp(t, false);
  const record = store.view((tx) => tx.get('certificate', 'shop.example.com'));
  await idle.store.update((tx) => record && tx.create('certificate', record));
  await idle.run('cluster update --acme-email a@example.com');
  const { caller } = await aCaller(idle.store, [aGrant(Role.OPERATOR, 'shop')]);
  t.regex((await idle.run('certificate retry shop.example.com', caller)).out, /ordering now/);
  t.is((await run('certificate retry nothing.example.com')).code, 1);
});

test('unusable certificates are told apart', (t) => {
  const reasonOf = (pem: string, host = 'app.example.com', nowMs = Date.now()): string => {
    const read = readCertificate(Buffer.from(pem), host, nowMs);
    return typeof read === 'string' ? read : 'usable';
  };
  const good = own.cert + own.key;
  t.is(reasonOf(`${own.ca}\r\ncomment\n${own.key}${own.cert}`), 'usable');
  t.is(reasonOf(good, '*.example.com'), 'usable');
  t.regex(reasonOf(good, 'a.b.example.com'), /is for \*.example.com/);
  t.regex(reasonOf(good, 'example.com'), /is for/);
  t.regex(reasonOf(next.cert + next.key, '*.example.com'), /is for app.example.com/);
  t.regex(reasonOf(good, undefined, Date.now() + 1e9), /expired on/);
  t.regex(reasonOf(good, undefined, Date.now() - 1e9), /not valid before/);
  t.regex(reasonOf(own.cert), /no private key/);
  t.regex(reasonOf(own.key), /no certificate/);
  t.regex(reasonOf(own.cert + next.key), /does not belong/);
  t.regex(reasonOf(good.replace(/\n.{8}/, '\n')), /damaged/);
  t.regex(reasonOf(good + own.ca.repeat(40)), /larger than/);
});

const routed = (host: string, certificateSecret: string, name = 'web'): ServiceSpec =>
  aSpec({ name, routes: [Route.create({ host, targetPort: 80, certificateSecret })] });

test("a secret's certificate is checked when the route is written and when it is rotated, and then served", async (t) => {
  const { control, served } = await setUp(t);
  const spec = SecretSpec.create({ name: 'tls' });
  await control.createSecret(CreateSecretRequest.create({ spec, data: bundleOf(own) }), aCall());
  const create = (host: string) =>
    control.createService(CreateServiceRequest.create({ spec: routed(host, 'tls') }), aCall());
  const rotate = (data: Uint8Array) =>
    control.rotateSecret(RotateSecretRequest.create({ ref: 'tls', data }), aCall());
  t.is(
    await refusal(create('app.example.org')),
    'INVALID_SPEC: secret tls cannot be the certificate of app.example.org: the certificate is for *.example.com',
  );
  await create('app.example.com');
  t.is(await served('app.example.com'), own.cert);
  t.regex(
    await refusal(rotate(Buffer.from(next.cert + own.key))),
    /app.example.com: its key does not belong/,
  );
  await rotate(bundleOf(next));
  await poll('the new certificate', async () => (await served('app.example.com')) === next.cert);
});

test('a deployment that changes only the secret is checked too', async (t) => {
  const { control } = await setUp(t, false);
  const deploy = (data: Uint8Array) => {
    const secrets = [{ spec: SecretSpec.create({ name: 'shop_tls' }), data, isKept: false }];
    const spec = StackSpec.create({
      name: 'shop',
      secrets,
      services: [routed('app.example.com', 'shop_tls', 'shop_web')],
    });
    return refusal(control.deployStack(DeployStackRequest.create({ spec }), aCall()));
  };
  t.is(await deploy(bundleOf(own)), 'accepted');
  t.regex(
    await deploy(Buffer.from(own.cert)),
    /secret shop_tls cannot be the certificate of app.example.com/,
  );
});

test("ACME settings survive other clients' updates, their credentials are never returned, and --acme-off removes both", async (t) => {
  const { control, store, file, run } = await setUp(t, false);
  const acme = () => store.view((tx) => clusterOf(tx).spec?.ingress?.acme);
  const credentials = () => store.view((tx) => tx.get('issuer', 'credentials')?.credentials);
  const key = `hmac-sha256:acme:${btoa('very secret')}`;
  const flags = `--acme-dns-server ns.example.com --acme-dns-key ${file('key', key)} --acme-name-check=false`;
  t.like(await run(`cluster update --acme-email a@example.com ${flags}`), { code: 0, err: '' });
  const first = acme();
  t.like(first, { email: 'a@example.com', dnsServer: 'ns.example.com', skipsNameCheck: true });
  for (const ingress of [undefined, IngressSpec.create()]) {
    const version = store.view((tx) => clusterOf(tx).meta?.version ?? 0);
    const request = UpdateClusterRequest.create({ version, spec: ClusterSpec.create({ ingress }) });
    t.false(
      JSON.stringify(await control.updateCluster(request, aCall())).includes(btoa('very secret')),
    );
  }
  t.deepEqual(acme(), first);
  await run('cluster update --acme-order-limit 50');
  t.deepEqual([acme()?.orderCountMax, credentials()?.tsigKey], [50, key]);
  await run('cluster update --acme-off');
  t.deepEqual([acme()?.email, credentials()?.tsigKey], ['', '']);
  for (const [given, expected] of [
    ['--acme-directory https://ca.example/dir', /needs --acme-email/],
    ['--acme-email nobody', /invalid --acme-email/],
    ['--acme-email a@example.com --acme-directory http://ca.example', /https:/],
    ['--acme-email a@example.com --acme-eab-id team', /needs --acme-eab-key/],
    ['--acme-email a@example.com --acme-dns-hook hook', /absolute path/],
    [
      `--acme-email a@example.com --acme-dns-server ns --acme-dns-key ${key}`,
      /^(?!.*hmac).*cannot read the file/,
    ],
  ] as const)
    t.regex((await run(`cluster update ${given}`)).err, expected);
});
