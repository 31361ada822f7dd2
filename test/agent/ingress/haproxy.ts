/** What the proxy serves, asked of the real HAProxy. */
import {
  existsSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
  renameSync,
} from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import test from 'ava';
import { poll } from '#test/_support/poll';
import { HaproxyProcess } from '#agent/ingress/haproxy-process';
import { deferred } from '#lib';
import { systemClock } from '#lib/clock-io';
import { ProxySettings, RoutedService, ServedCertificate } from '#proto';
import { run } from '../../_support/command.ts';
import { aCertificate, echo, post, RealProxy } from '../../_support/real-proxy.ts';

const never = new AbortController().signal;
const hashOf = async (password: string, flag: string): Promise<string> =>
  (await run(['htpasswd', `-ni${flag}`, 'u'], { input: password })).trim().slice(2);

test('names, paths, tasks and certificates change without a reload', async (t) => {
  const proxy = await RealProxy.create(t);
  await proxy.apply();
  t.deepEqual(proxy.problems, []);
  const pid = await proxy.workerPid();
  t.is(await proxy.who('http://a.test/'), 404);

  proxy.route('a', { host: 'a.test', isPlainHttp: false }, { host: '*.w.test' });
  proxy.route(
    'b',
    { host: 'a.test', path: '/api', isPlainHttp: false },
    { host: 'own.w.test', path: '/x' },
  );
  proxy.settings = ProxySettings.create({ ...proxy.settings, acmeThumbprint: 'thumb-print' });
  await Promise.all([
    proxy.addTask('a', 'a1'),
    proxy.addTask('b', 'b1'),
    proxy.certify('a.test', 'first'),
  ]);
  await proxy.apply();
  const expected = {
    'https://a.test/': 'a1',
    'https://a.test/apix': 'a1',
    'https://a.test/api': 'b1',
    'https://a.test/api/x?y=100%': 'b1',
    'https://a.test/%61pi/': 'b1',
    'https://a.test/x/%2e%2e/api': 'b1',
    'http://X.w.test.:80/': 'a1',
    'http://x.y.w.test/': 404,
    'http://w.test/': 404,
    'http://own.w.test/': 404,
    'http://own.w.test/x': 'b1',
  };
  for (const [url, who] of Object.entries(expected)) t.is(await proxy.who(url), who, url);
  t.like(await proxy.ask('http://a.test/p?q'), {
    status: 308,
    headers: { location: 'https://a.test/p?q' },
  });
  t.like(await proxy.ask('http://a.test/.well-known/acme-challenge/t-1'), {
    body: 't-1.thumb-print',
  });
  await t.throwsAsync(proxy.ask('https://unknown.test/'));
  const forged = {
    'x-forwarded-for': '1.2.3.4',
    'x-forwarded-proto': 'x',
    'x-forwarded-host': 'x',
    x_real_ip: 'x',
    forwarded: 'x',
    upgrade: 'h2c',
  };
  t.deepEqual((await proxy.ask('https://a.test/', { headers: forged })).seen?.headers, {
    host: 'a.test',
    'x-forwarded-for': '127.0.0.1',
    'x-forwarded-proto': 'https',
    'x-forwarded-host': 'a.test',
    'x-real-ip': '127.0.0.1',
  });

  await Promise.all([proxy.addTask('a', 'a2'), proxy.certify('a.test', 'renewed')]);
  proxy.stopServing('a1');
  proxy.services.delete('b');
  await proxy.apply();
  t.like(await proxy.ask('https://a.test/api'), { subject: 'renewed', seen: { task: 'a2' } });
  t.is(await proxy.workerPid(), pid);
  t.deepEqual(proxy.problems, []);

  const { directory, user } = proxy.host.setup;
  t.is(readdirSync(directory).filter((name) => name.endsWith('.pem')).length, 1);
  t.is(statSync(directory).mode & 0o077, 0);
  if (user !== undefined)
    t.regex(readFileSync(`/proc/${pid}/status`, 'utf8'), /^Uid:\t[1-9][^]*^CapEff:\t0+$/m);
  await proxy.agent.leave();
  t.false(existsSync(directory));
  await t.throwsAsync(proxy.ask('http://a.test/'), { code: 'ECONNREFUSED' });
});

test('a login holds for every kind of hash, and for every spelling of name and path', async (t) => {
  const proxy = await RealProxy.create(t);
  const password = 'pä$$: a password of more than 16 bytes';
  const users: Record<string, string> = {};
  for (const flag of ['m', 'B', 's', '5']) users[`ü "${flag}`] = await hashOf(password, flag);
  proxy.route(
    'a',
    { host: 'a.test' },
    { host: 'a.test', path: '/admin', basicAuthSecret: 's', users },
    { host: 'nobody.test', basicAuthSecret: 's', isPlainHttp: false },
    { host: 'open.test', isPlainHttp: false },
    { host: 'b.test', basicAuthSecret: 's', users },
    { host: 'b.test', path: '/public' },
  );
  await Promise.all([proxy.addTask('a', 'a1'), proxy.certify('open.test')]);
  await proxy.apply();
  t.deepEqual(proxy.problems, []);
  for (const user of Object.keys(users)) {
    t.is(await proxy.who('http://a.test/admin', { auth: `${user}:wrong` }), 401, user);
    t.is(await proxy.who('http://a.test/admin', { auth: `${user}:${password}` }), 'a1', user);
  }
  for (const path of ['/admin/', '/%61dmin', '/x/../admin', '/./admin', '/../admin'])
    t.is(await proxy.who(`http://a.test${path}`), 401, path);
  for (const path of [
    '//admin',
    '/ADMIN',
    '/admin;x',
    '/admin%2fx',
    '/x/..%2Fadmin',
    '/x/..;/admin',
    '/x\\..\\admin',
    '/%zz',
  ])
    t.is(await proxy.who(`http://a.test${path}`), 400, path);
  for (const path of ['/a%2Fb;c//D', '/administrator'])
    t.is((await proxy.ask(`http://a.test${path}`)).seen?.url, path);
  t.is(await proxy.who('http://b.test/public/x'), 'a1');
  t.is(await proxy.who('http://b.test/x', { headers: { host: 'b.test/public' } }), 400);
  t.is(
    await proxy.who('https://open.test/', {
      headers: { host: 'nobody.test' },
      auth: `ü "m:${password}`,
    }),
    401,
  );
  t.is(await proxy.who('https://open.test/', { headers: { host: 'a.test' } }), 404);

  const guesses = [];
  for (let i = 0; i < 30; i++)
    guesses.push(await proxy.who('http://a.test/admin', { auth: `x:${i}` }));
  t.true(guesses.includes(429));
  t.is(await proxy.who('http://a.test/admin', { auth: `ü "B:${password}` }), 'a1');
});

test("each option of a route works, and users' text stays text", async (t) => {
  const proxy = await RealProxy.create(t);
  const odd = `a "b" 'c' %[env(PATH)] \${HOME} \\ # ; if FALSE`;
  proxy.route(
    'a',
    { host: 'strip.test', stripPrefix: '/a.p$i' },
    {
      host: 'headers.test',
      requestHeaders: { "x-'#$%": odd, cookie: '' },
      responseHeaders: { if: odd, server: '' },
    },
    {
      host: 'moved.test',
      targetPort: 0,
      redirect: { location: 'https://b.test/%[src]/', keepsPath: true, isPermanent: true },
    },
    { host: 'allowed.test', allowedAddresses: ['127.0.0.8/30', '::1'] },
    { host: 'rate.test', rateLimit: { requests: 2, periodMs: 3_600_000 } },
    { host: 'size.test', bodyBytesMax: 10 },
    { host: 'large.test', bodyBytesMax: 50_000 },
    { host: 'sticky.test', stickyCookie: 'task' },
  );
  await proxy.addTask('a', 'a1');
  await proxy.apply();
  t.deepEqual(proxy.problems, []);
  for (const [path, url] of [
    ['/a.p$i/x?y', '/x?y'],
    ['/a.p$i', '/'],
    ['/a.p$ix', '/a.p$ix'],
  ])
    t.is((await proxy.ask(`http://strip.test${path}`)).seen?.url, url);
  t.like(await proxy.ask('http://headers.test/', { headers: { cookie: 'x' } }), {
    headers: { if: odd, server: undefined },
    seen: { headers: { "x-'#$%": odd, cookie: undefined } },
  });
  t.like(await proxy.ask('http://moved.test/p?q'), {
    status: 301,
    headers: { location: 'https://b.test/%[src]/p?q' },
  });
  t.is(await proxy.who('http://moved.test/', post('x')), 308);
  t.is(
    await proxy.who('http://allowed.test/', { headers: { 'x-forwarded-for': '127.0.0.9' } }),
    403,
  );
  t.is(await proxy.who('http://allowed.test/', { localAddress: '127.0.0.9' }), 'a1');
  for (const who of ['a1', 'a1', 429]) t.is(await proxy.who('http://rate.test/'), who);
  t.is(await proxy.who('http://rate.test/', { localAddress: '127.0.0.9' }), 'a1');
  const chunked = { 'transfer-encoding': 'chunked' };
  for (const headers of [{}, chunked]) {
    t.is(await proxy.who('http://size.test/', post('x'.repeat(10), headers)), 'a1');
    t.is(await proxy.who('http://size.test/', post('x'.repeat(11), headers)), 413);
  }
  t.is(await proxy.who('http://large.test/', post('x'.repeat(9_000))), 'a1');
  t.is(await proxy.who('http://large.test/', post('x'.repeat(9_000), chunked)), 411);

  await proxy.addTask('a', 'a2');
  await proxy.apply();
  const firsts = [await proxy.ask('http://sticky.test/'), await proxy.ask('http://sticky.test/')];
  t.deepEqual(new Set(firsts.map(({ seen }) => seen?.task)), new Set(['a1', 'a2']));
  for (const { headers, seen } of firsts) {
    const cookie = headers['set-cookie']?.[0]?.split(';')[0] ?? '';
    for (let i = 0; i < 3; i++)
      t.is(await proxy.who('http://sticky.test/', { headers: { cookie } }), seen?.task ?? '');
  }
});

test('forward auth admits only what its server admits', async (t) => {
  const proxy = await RealProxy.create(t);
  let asked: IncomingMessage | undefined;
  await proxy.addTask('auth', 'auth1', (incoming, response) => {
    asked = incoming;
    if (incoming.headers.cookie === 'ok')
      response.writeHead(200, { 'remote-user': '%[src]' }).end();
    else
      response.writeHead(302, { location: '/login', 'set-cookie': ['a=1', 'b=2'] }).end('log in');
  });
  const responseHeaders = ['Remote-User', 'Remote-Groups'];
  const at = (host: string) => ({
    url: `http://${host}:${proxy.taskPort}/verify?x`,
    responseHeaders,
  });
  proxy.route('auth');
  proxy.route(
    'a',
    { host: 'a.test', forwardAuth: at('auth'), forwardAuthServiceId: 'auth' },
    { host: 'outside.test', forwardAuth: at(proxy.endpoints.get('auth1')?.address ?? '') },
    { host: 'gone.test', forwardAuth: at('gone'), forwardAuthServiceId: 'gone' },
  );
  await proxy.addTask('a', 'a1');
  await proxy.apply();
  t.deepEqual(proxy.problems, []);
  t.like(await proxy.ask('http://a.test/'), {
    status: 302,
    body: 'log in',
    headers: { location: '/login', 'set-cookie': ['a=1', 'b=2'] },
  });
  const headers = {
    cookie: 'ok',
    'remote-user': 'root',
    'remote-groups': 'x',
    remote_user: 'root',
    'x-tessera-backend': 'x',
  };
  t.like((await proxy.ask('http://a.test/p?q', post('body', headers))).seen, {
    body: 'body',
    headers: { 'remote-user': '%[src]', 'remote-groups': undefined, remote_user: undefined },
  });
  t.like(asked, {
    url: '/verify?x',
    headers: {
      host: `auth:${proxy.taskPort}`,
      'x-forwarded-method': 'POST',
      'x-forwarded-uri': '/p?q',
      'x-forwarded-host': 'a.test',
      'x-forwarded-for': '127.0.0.1',
    },
  });
  t.is(await proxy.who('http://outside.test/', { headers }), 'a1');
  t.is(await proxy.who('http://gone.test/', { headers }), 503);
});

test('a bad route or certificate is named, and the others are served', async (t) => {
  const proxy = await RealProxy.create(t);
  const [good, other] = await Promise.all([aCertificate('good.test'), aCertificate('x')]);
  proxy.certificates.set('good.test', good);
  proxy.certificates.set('mixed.test', { ...good, host: 'mixed.test', keyPem: other.keyPem });
  proxy.certificates.set(
    'text.test',
    ServedCertificate.create({ host: 'text.test', chainPem: Buffer.from('\n\nhelp\n') }),
  );
  proxy.route(
    'a',
    { host: 'good.test', isPlainHttp: false },
    { host: 'a.test' },
    { host: 'a.test', path: '/header', requestHeaders: { x: 'a\r\nb: c' } },
    { host: 'a.test', path: '/hash', basicAuthSecret: 's', users: { u: 'plain text' } },
    { host: 'b.test\nbackend x' },
    { host: 'c.test' },
    { host: 'c.test', path: '/a b', basicAuthSecret: 's' },
  );
  await proxy.addTask('a', 'a1');
  await proxy.apply();
  t.deepEqual(
    proxy.problems.map((what) => /^the (?:route|certificate for) (\S+)/.exec(what)?.[1]),
    ['a.test/header', 'a.test/hash', 'b.test?backend', 'c.test/a', 'text.test', 'mixed.test'],
  );
  t.notRegex(proxy.problems.join(), /plain text|\.pem/);
  for (const url of ['a.test/header', 'a.test/hash', 'c.test/a%20b'])
    t.is(await proxy.who(`http://${url}`), 503, url);
  t.is(await proxy.who('http://a.test/'), 'a1');

  proxy.certificates.set('good.test', { ...good, keyPem: other.keyPem });
  await proxy.apply();
  t.like(await proxy.ask('https://good.test/'), { subject: 'good.test', status: 200 });
  t.regex(proxy.problems.join(), /certificate for good\.test/);
});

test('a certificate is added again after a refusal that does not concern its content', async (t) => {
  const proxy = await RealProxy.create(t);
  await proxy.addTask('a', 'a1');
  await proxy.apply();
  const ask = proxy.host.ask.bind(proxy.host);
  const faults: Record<string, (command: string) => Promise<string>> = {
    // The same command of an earlier attempt, which had timed out, arrives first.
    'late.test': (command) => ask('runtime', command).then(() => ask('runtime', command)),
    'closed.test': () => Promise.resolve(''),
  };
  for (const [host, fault] of Object.entries(faults)) {
    Object.assign(proxy.host, {
      ask: (to: 'runtime' | 'master', command: string) => {
        if (!command.startsWith('new ssl cert')) return ask(to, command);
        Object.assign(proxy.host, { ask });
        return fault(command);
      },
    });
    proxy.route('a', { host, isPlainHttp: false });
    await proxy.certify(host);
    await proxy.apply();
    t.deepEqual(proxy.problems, []);
    t.is(await proxy.who(`https://${host}/`), 'a1');
  }
});

test('a task is drained when its last request ends, also in a process from before a reload', async (t) => {
  const proxy = await RealProxy.create(t);
  for (const isReloaded of [false, true]) {
    const held = deferred<ServerResponse>();
    const task = `a${Number(isReloaded)}`;
    proxy.route('a', { host: 'a.test' });
    await proxy.addTask('a', task, (_, response) => held.resolve(response));
    await proxy.apply();
    const answer = proxy.ask('http://a.test/');
    const response = await held.promise;
    let isDrained = false;
    const drained = proxy.agent.drained(task, never).then(() => (isDrained = true));
    if (isReloaded) proxy.route('b', { host: 'b.test', stripPrefix: '/x' });
    proxy.stopServing(task);
    await proxy.apply();
    await proxy.agent.stats();
    t.false(isDrained, task);
    t.is(await proxy.who('http://a.test/'), 503);
    response.end('late');
    t.is((await answer).body, 'late');
    await drained;
  }
});

test('a new agent changes nothing before its first state, and then mends without a reload', async (t) => {
  const proxy = await RealProxy.create(t);
  await proxy.apply();
  proxy.route('a', { host: 'a.test', isPlainHttp: false });
  await Promise.all([proxy.addTask('a', 'a1'), proxy.certify('a.test')]);
  await proxy.apply();
  const pid = await proxy.workerPid();
  await proxy.restartAgent();
  await proxy.agent.stats();
  t.is(await proxy.who('https://a.test/'), 'a1');

  // As an agent leaves it that was killed while it added a certificate.
  const half = join(proxy.host.setup.directory, 'abc.pem');
  await proxy.host.ask('runtime', `new ssl cert ${half}`);
  await proxy.host.ask(
    'runtime',
    `set ssl cert ${half} <<\n${Buffer.from((await aCertificate('x')).keyPem).toString()}`,
  );
  proxy.route('b', { host: 'b.test', isPlainHttp: false });
  proxy.stopServing('a1');
  await Promise.all([proxy.addTask('a', 'a2'), proxy.addTask('b', 'b1'), proxy.certify('b.test')]);
  await proxy.apply();
  for (const task of ['a2', 'a2', 'b1'])
    t.like(await proxy.ask(`https://${task[0]}.test/`), {
      subject: `${task[0]}.test`,
      seen: { task },
    });
  t.is((await proxy.agent.stats()).services.get('a')?.requests, 2);
  t.is(await proxy.workerPid(), pid);
  t.deepEqual(proxy.problems, []);
});

test('a master without its pid file, as in the middle of a reload, is not started again', async (t) => {
  const proxy = await RealProxy.create(t);
  proxy.route('a', { host: 'a.test' });
  await proxy.apply();
  const pid = await proxy.workerPid();
  const file = `${proxy.host.setup.directory}/haproxy.pid`;
  await proxy.apply();
  renameSync(file, `${file}.away`);
  const isRunning = proxy.host.isRunning();
  renameSync(`${file}.away`, file);
  t.true(isRunning);
  process.kill(proxy.masterPid, 'SIGKILL');
  await poll('it is started again', async () => (await proxy.workerPid()) !== pid);
});

for (const [what, lost] of Object.entries({
  'does not answer': ['master.sock', 'runtime.sock'],
  'no file names': ['master.sock', 'runtime.sock', 'haproxy.pid', 'master.seen'],
}))
  test(`a HAProxy that ${what} is replaced, and its old routes end`, async (t) => {
    const proxy = await RealProxy.create(t);
    proxy.route('a', { host: 'old.test' });
    await proxy.addTask('a', 'a1');
    await proxy.apply();
    await proxy.agent.close();
    const { directory } = proxy.host.setup;
    for (const name of lost.filter((one) => existsSync(join(directory, one))))
      renameSync(join(directory, name), join(directory, `${name}.away`));
    t.is(await proxy.who('http://old.test/'), 'a1');
    if (proxy.host.isRunning()) {
      let nowMs = 0;
      const hasty = Object.assign(systemClock(), { now: () => (nowMs += 40_000) });
      await t.throwsAsync(new HaproxyProcess(proxy.host, hasty).readBack(), {
        message: /is started again/,
      });
    }
    await proxy.restartAgent();
    proxy.route('a', { host: 'new.test' });
    await proxy.apply();
    await poll(
      'the new route is served',
      async () => (await proxy.who('http://new.test/')) === 'a1',
    );
    t.is(await proxy.who('http://old.test/'), 404);
  });

test('canaries get their share, and requests and errors are counted across a reload', async (t) => {
  const proxy = await RealProxy.create(t);
  proxy.route('a', { host: 'a.test' });
  await Promise.all(
    ['a1', 'a2', 'new'].map((task) =>
      proxy.addTask(
        'a',
        task,
        task === 'new' ? (_, response) => response.writeHead(500).end() : echo,
      ),
    ),
  );
  await proxy.apply();
  proxy.services.set(
    'a',
    RoutedService.create({ ...proxy.services.get('a'), canaryTaskIds: ['new'], canaryPercent: 10 }),
  );
  await proxy.apply();
  let errors = 0;
  for (let i = 0; i < 100; i++) {
    if ((await proxy.who('http://a.test/')) === 500) errors++;
    if (i !== 49) continue;
    proxy.route('b', { host: 'b.test', stripPrefix: '/x' });
    await proxy.apply();
  }
  t.true(errors >= 8 && errors <= 12, String(errors));
  const { services, tasks } = await proxy.agent.stats();
  t.like(services.get('a'), { requests: 100, errors });
  t.deepEqual(tasks.get('new'), { requests: errors, errors, answered: 0 });
  t.is(tasks.get('a1')?.answered, tasks.get('a1')?.requests);
  t.is(tasks.get('a1')?.errors, 0);
  t.regex(await proxy.metrics.render(), /^tessera_proxy_requests_total\{service="a"\} 100$/m);
});

test('a missing or old haproxy is a problem with a remedy', async (t) => {
  const missing = await RealProxy.create(t, 'no-such-haproxy');
  await missing.apply();
  t.like(missing.agent.problems(), [
    { code: 'proxy', what: 'this node serves no routes: haproxy is not installed' },
  ]);
  const script = join(missing.host.setup.directory, 'old');
  writeFileSync(script, '#!/bin/sh\necho HAProxy version 2.4.24 +LUA +OPENSSL\n', { mode: 0o755 });
  const old = await RealProxy.create(t, script);
  await old.apply();
  t.regex(old.problems.join(), /haproxy 2\.4 is too old/);
  t.regex(old.agent.problems()[0]?.remedy ?? '', /2\.6 or later/);
});
