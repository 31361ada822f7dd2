/** Single sign-on and the tokens of CI jobs: `tsctl`, a real daemon, and a real provider on loopback. */
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { UnsecuredJWT } from 'jose';
import { contextStore } from '#client/contexts-io';
import { tokenChannel } from '#client/token-channel-io';
import type { Clock } from '#lib';
import { systemClock } from '#lib/clock-io';
import { ProviderClient } from '#manager/access/auth/oidc/provider-client-io';
import { ControlService, ProviderSpec, Role, RoleNames, WatchRequest } from '#proto';
import { callServerStream, callUnary, grpc } from '#proto/rpc';
import { aGrant } from '#test/_support/callers';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { manualClock } from '#test/_support/manual-clock';
import { TestProvider, clientId, clientSecret } from '#test/_support/oidc-provider';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

const minuteMs = 60_000;
const deadline = { deadlineMs: 60_000 };
const system = systemClock();
/** Does not wait five seconds between the questions of a login. */
const impatient: Clock = {
  ...system,
  after: (delayMs, run) => system.after(Math.min(delayMs, 200), run),
};

async function aWorld(t: ExecutionContext) {
  const [lab, provider] = await Promise.all([SimulatedLab.up(1), TestProvider.start(t)]);
  const folder = await mkdtemp(join(tmpdir(), 'tessera-oidc-'));
  t.teardown(() => Promise.all([lab.close(), rm(folder, { recursive: true })]));
  const daemon = lab.daemon('host1');
  const contexts = contextStore(folder);
  const admin = (line: string): Promise<string> => lab.tsctl(line.split(' '));
  const connect = (token: string) => {
    const channel = tokenChannel(token);
    const client = new grpc.Client(daemon.address, channel.credentials, channel.options);
    t.teardown(() => client.close());
    return { client, channel };
  };
  return {
    lab,
    provider,
    folder,
    admin,
    address: (await admin('auth-provider address')).trim(),
    tokenOf: (context: string): string => contexts.login(context).read().token,
    connect,

    /** "NAME: ROLE PATTERN, ...", or the code of the refusal. */
    whoIs: async (token: string): Promise<string> => {
      const { client, channel } = connect(token);
      return callUnary(client, ControlService.whoAmI, {}, deadline).then(
        ({ name, grants }) =>
          `${name}: ${grants.map((one) => `${RoleNames[one.role]} ${one.stackPattern}`.trim()).join(', ')}`,
        (error: { readonly code: string }) => (channel.failure() ?? error).code,
      );
    },

    /** Runs `tsctl` on a laptop, whose owner opens the page that it shows. */
    asPerson: async (account: string, line: string) => {
      let err = '';
      let browser: Promise<void> | undefined;
      const show = (text: string | Uint8Array): void => {
        err += String(text);
        const url = /^ +(http:\S+)$/m.exec(String(text))?.[1];
        if (url !== undefined) browser = provider.confirm(url, account);
      };
      const terminal = {
        out: () => undefined,
        err: show,
        isTty: false,
        columns: 80,
        hasColour: false,
      };
      const { code } = await tsctl(new FakeDaemon(), line.split(' '), {
        parts: { clock: impatient, contexts, terminal },
      });
      await browser;
      return { code, err };
    },

    /** Restarts the manager with its clock this far ahead, and waits until it has asked the provider. */
    later: async (minutes: number, result: string): Promise<void> => {
      await daemon.stop();
      daemon.clockShiftMs = minutes * minuteMs;
      await daemon.start();
      await poll(
        result,
        async () => (await daemon.metric('tessera_login_refreshes_total', result)) === 1,
      );
    },
  };
}

test('people log in, have the roles of their groups, and lose them at the provider', async (t) => {
  const world = await aWorld(t);
  const { lab, provider, admin, address, asPerson, whoIs, later } = world;
  const create = (name: string): string => `context create ${name} --sso ${address}`;
  t.regex((await asPerson('ann', create('prod'))).err, /this cluster has no single sign-on/);

  const secretFile = join(world.folder, 'secret');
  await writeFile(secretFile, 'wrong\n');
  const flags = `--client-id ${clientId} --client-secret-file ${secretFile}`;
  await t.throwsAsync(admin(`auth-provider create sso --issuer ${provider.issuer}/ ${flags}`), {
    message: /calls itself/,
  });
  await t.throwsAsync(admin(`auth-provider create sso --issuer http://example.com ${flags}`), {
    message: /expected an https/,
  });
  await admin(`auth-provider create sso --issuer ${provider.issuer} ${flags}`);
  t.regex((await asPerson('ann', create('prod'))).err, /refuses this cluster with .invalid_client/);
  await writeFile(secretFile, `${clientSecret}\n`);
  await admin(`auth-provider update sso ${flags}`);
  await admin(
    `auth-provider update sso --dashboard-client-id web --dashboard-secret-file ${secretFile}`,
  );
  await admin('auth-provider update sso --groups-claim groups');
  t.regex(await admin('auth-provider ls --format json'), /"dashboardClientId": ?"web"/);
  await admin('auth-rule create shop --group shop-team --role deployer --stack shop');
  await admin('auth-rule create all --group staff --role viewer');

  provider.accounts.set('eve', ['guests']).set('ann', ['shop-team', 'staff']);
  const stranger = await asPerson('eve', create('prod'));
  t.is(stranger.code, 1);
  t.regex(stranger.err, /no rule of this cluster gives a role to your groups \(.guests.\)/);
  t.regex(await admin('audit --user sso:eve@example.com'), /PollLogin .* PERMISSION_DENIED/);
  t.regex(
    await admin('audit'),
    /CreateLoginRule .* provider sso, group shop-team: deployer of shop/,
  );
  t.regex((await asPerson('ann', create('prod'))).err, /Logged in as sso:ann@example.com/);
  t.is(await admin('user ls -q'), 'sso:ann@example.com\n');
  t.regex(await admin('user ls'), /deployer, viewer/);
  const token = world.tokenOf('prod');
  t.is(await whoIs(token), 'sso:ann@example.com: DEPLOYER shop, VIEWER');
  const { createToken } = ControlService;
  const grants = [aGrant(Role.VIEWER)];
  const own = await callUnary(
    world.connect(token).client,
    createToken,
    createToken.request.create({ name: 'own', grants }),
    deadline,
  );

  provider.accounts.set('ann', ['staff']);
  await later(11, 'confirmed');
  t.is(await whoIs(token), 'sso:ann@example.com: VIEWER');

  provider.isDown = true;
  await later(22, 'failed');
  t.is(await whoIs(own.token), 'own: VIEWER', 'a short outage locks nobody out');
  await later(80, 'failed');
  t.deepEqual([await whoIs(token), await whoIs(own.token)], ['UNAUTHENTICATED', 'UNAUTHENTICATED']);
  provider.isDown = false;
  await later(82, 'confirmed');
  t.is(await whoIs(token), 'sso:ann@example.com: VIEWER', 'the rotated refresh token was stored');

  provider.accounts.delete('ann');
  await later(95, 'ended');
  t.deepEqual([await whoIs(token), await whoIs(own.token)], ['UNAUTHENTICATED', 'UNAUTHENTICATED']);

  provider.accounts.set('ann', ['shop-team']);
  await asPerson('ann', 'context use prod');
  t.is((await asPerson('ann', 'auth login')).code, 0);
  const next = world.tokenOf('prod');
  t.is(await whoIs(next), 'sso:ann@example.com: DEPLOYER shop');

  const shown = await Promise.all(
    [
      'auth-provider ls --format json',
      'user inspect sso:ann@example.com',
      'audit --format json',
    ].map(admin),
  );
  t.regex(shown[2] ?? '', /PollLogin/);
  const everything = [...shown, ...lab.daemon('host1').lines].join('\n');
  for (const secret of [clientSecret, 'refreshToken', next.slice(-64)])
    t.false(everything.includes(secret), secret);

  await admin('auth-provider rm sso');
  await admin(`auth-provider create sso --issuer ${provider.issuer} ${flags}`);
  t.is(
    await whoIs(next),
    'UNAUTHENTICATED',
    'a new provider does not revive the logins of the old one',
  );
});

test('a job exchanges its ID token if a rule matches it', async (t) => {
  const { provider, admin, address, whoIs, connect } = await aWorld(t);
  const gitlab = await TestProvider.start(t);
  const aud = (await admin('auth-provider address --audience')).trim();
  await admin(`auth-provider create github --type github --issuer ${provider.issuer}`);
  const rule = 'auth-rule create shop --role deployer --stack shop';
  for (const [flags, message] of [
    ['--ref refs/heads/main', /needs the repository's number/],
    ['--repository-id * --ref refs/heads/main', /needs the repository's number/],
    ['--repository-id 7', /needs an environment or a whole ref/],
    ['--repository-id 7 --ref main', /needs an environment or a whole ref/],
    ['--repository-id 7 --ref * --expires 2d', /12 hours at most/],
    ['--repository-id 7 --ref * --claim ref=refs/heads/main', /given twice/],
  ] as const)
    await t.throwsAsync(admin(`${rule} ${flags}`), { message });
  await admin(`${rule} --repository-id 7 --ref refs/heads/main`);
  await admin(`auth-provider create gitlab --type gitlab --issuer ${gitlab.issuer}`);
  await admin(
    `${rule} --provider gitlab --repository-id 7 --ref refs/tags/v* --claim ref_protected=true`,
  );
  t.regex(await admin('auth-rule ls'), /shop +github +.*repository_id=7.* +deployer +shop/);

  const exchange = (env: Readonly<Record<string, string>>) =>
    tsctl(new FakeDaemon(), ['auth', 'exchange', address], { env });
  const job = { aud, repository_id: '7', ref: 'refs/heads/main', run_id: '42', event_name: 'push' };
  const release = { aud, project_id: '7', ref_path: 'refs/tags/v1', ref_protected: 'true' };
  for (const [idToken, message] of [
    [await provider.sign({ ...job, aud: 'tessera:another' }), /its audience must be tessera:/],
    [await provider.sign({ ...job, exp: 1_000_000_000 }), /"exp" claim/],
    [await gitlab.sign({ ...job, iss: provider.issuer }), /no applicable key/],
    [new UnsecuredJWT({ ...job, iss: provider.issuer }).encode(), /the ID token is not valid/],
    [
      await provider.sign({ ...job, iss: 'https://example.com' }),
      /no provider for CI with the issuer/,
    ],
    ['text', /not a JWT/],
    [await provider.sign({ ...job, repository_id: '70' }), /no rule .* repository_id .70./],
    [await provider.sign({ ...job, ref: 'refs/heads/main2' }), /no rule/],
    [await provider.sign({ ...job, event_name: 'pull_request_target' }), /no rule/],
    [await provider.sign(release), /no rule/],
    [await gitlab.sign({ ...release, ref_protected: 'false' }), /no rule .* ref_protected .false./],
    [await gitlab.sign({ ...release, ref_path: 'refs/heads/v1' }), /no rule/],
    ['', /id-token: write/],
  ] as const) {
    const { code, out, err } = await exchange({ TESSERA_ID_TOKEN: idToken });
    t.deepEqual({ code, out }, { code: 1, out: '' });
    t.regex(err, message);
  }
  const fromGitlab = await exchange({ TESSERA_ID_TOKEN: await gitlab.sign(release) });
  t.regex(await whoIs(fromGitlab.out), /^gitlab:shop:\w+: DEPLOYER shop$/);

  const actions = createServer((request, response) => {
    const audience = new URL(request.url ?? '', 'http://host').searchParams.get('audience') ?? '';
    if (request.headers.authorization !== 'Bearer runner')
      return void response.writeHead(401).end();
    void provider
      .sign({ ...job, aud: audience })
      .then((value) => response.end(JSON.stringify({ value })));
  }).listen(0, '127.0.0.1');
  await once(actions, 'listening');
  t.teardown(() => actions.close().closeAllConnections());
  const { out: token } = await exchange({
    ACTIONS_ID_TOKEN_REQUEST_URL: `http://127.0.0.1:${(actions.address() as AddressInfo).port}/?api-version=2.0`,
    ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'runner',
  });
  t.regex(await whoIs(token), /^github:shop:42:\w+: DEPLOYER shop$/);
  t.regex(await admin('token ls'), /github:shop:42:\w+ +deployer +shop +github +in 1\d minutes/);

  const watch = callServerStream(
    connect(token).client,
    ControlService.watch,
    WatchRequest.create(),
    deadline,
  );
  await watch.next();
  await admin('auth-rule rm --provider github shop');
  await t.throwsAsync(Array.fromAsync(watch), { code: 'UNAUTHENTICATED' });
  t.is(await whoIs(token), 'UNAUTHENTICATED');
  t.regex(await whoIs(fromGitlab.out), /DEPLOYER/);
  const ofGitlab = await admin('audit --user gitlab');
  t.regex(ofGitlab, /gitlab:7 .* ExchangeToken .* PERMISSION_DENIED +refs\/heads\/v1/);
  t.regex(ofGitlab, /token:gitlab:shop:\w+ .* ExchangeToken .* OK/);
  t.regex(
    await admin('audit'),
    /RemoveLoginRule .* provider github, repository 7: deployer of shop/,
  );
  const again = await gitlab.sign(release);
  for (const _ of [1, 2]) t.is((await exchange({ TESSERA_ID_TOKEN: again })).code, 0);
});

test('a new key is fetched when a token needs it, and a withdrawn one is forgotten', async (t) => {
  const provider = await TestProvider.start(t);
  const clock = manualClock();
  clock.at = Date.now();
  const client = new ProviderClient(ProviderSpec.create({ issuer: provider.issuer }), clock);
  const refused = { code: 'UNAUTHENTICATED', message: /no applicable key/ };
  const first = await provider.sign({ aud: 'a' });
  t.is((await client.verify(first, 'a')).sub, 'job');

  await provider.rotateKey();
  const second = await provider.sign({ aud: 'a' });
  const { requests } = provider;
  await t.throwsAsync(client.verify(second, 'a'), refused);
  t.is(provider.requests, requests, 'unknown keys cannot make the manager flood the provider');
  clock.at += 5_000;
  t.is((await client.verify(second, 'a')).sub, 'job');
  await t.throwsAsync(client.verify(first, 'a'), refused);

  await provider.rotateKey();
  await t.notThrowsAsync(client.verify(second, 'a'));
  clock.at += 10 * minuteMs;
  await t.throwsAsync(client.verify(second, 'a'), refused);
});
