/** What each type of channel sends, to servers on loopback. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { SMTPServer } from 'smtp-server';
import type { SMTPServerOptions } from 'smtp-server';
import { Alert, AlertChannel, AlertChannelSpec, AlertChannelType, AlertState } from '#proto';
import { greetingName } from '#manager/monitoring/alerts/channels/mail-io';
import type { Message } from '#manager/monitoring/alerts/channels/outbox';
import { networkSender } from '#manager/monitoring/alerts/channels/sender-io';
import { signatureHeaders } from '#manager/monitoring/alerts/channels/webhook';
import { plainLine } from '#manager/monitoring/alerts/plain-text';
import { documentedCheck, startReceiver } from '#test/_support/alert-receiver';
import { makeCertificate } from '#test/_support/certificates';
import { freePort } from '#test/_support/free-port';

const { WEBHOOK, SLACK, DISCORD, NTFY, SMTP, HEARTBEAT } = AlertChannelType;
const signingSecret = `whsec_${Buffer.alloc(32, 7).toString('base64')}`;
const markup = '<!channel> <@U1> @everyone *b* `c` [x](https://e.example) & \\';

function aMessage(count = 1, summary = 'node host2 is down', cause = markup): Message {
  const alert = Alert.create({ kind: 'node-down', state: AlertState.FIRING, summary, cause });
  const alerts = Array.from({ length: count }, (_, at) => ({ ...alert, id: `a${at}` }));
  return { id: 'm1', cluster: { id: 'c1', name: 'prod' }, alerts, atMs: Date.now() };
}

async function send(spec: Partial<AlertChannelSpec>, message = aMessage(), deadlineMs = 60_000) {
  const channel = AlertChannel.create({ spec: AlertChannelSpec.create(spec), signingSecret });
  return await networkSender(deadlineMs)(channel, message, new AbortController().signal);
}

async function post(
  t: ExecutionContext,
  type: AlertChannelType,
  message = aMessage(),
  path = '/hook',
) {
  const receiver = await startReceiver(t);
  const address = receiver.url.replace('//', '//ann:p%40ss@') + path;
  t.is(await send({ type, address }, message), undefined);
  const [request = { method: '', url: '', headers: {}, body: '' }] = receiver.requests;
  return { ...request, json: JSON.parse(request.body || '{}') as Record<string, string> };
}

test('signatures match the example that Svix publishes for the same scheme', (t) => {
  const headers = signatureHeaders(
    'whsec_plJ3nmyCDGBKInavdOK15jsl',
    { id: 'msg_loFOjxBNrRLzqYUf', atMs: 1_731_705_121_000 },
    '{"event_type":"ping","data":{"success":true}}',
  );
  t.is(headers['webhook-signature'], 'v1,rAvfW3dJ/X/qxhsaXPOyyCGmRKsaKWcsNccKXlIktD0=');
});

test("the manual's check accepts a webhook, but not a changed or an old one", async (t) => {
  const isAuthentic = await documentedCheck();
  const { headers, body, json } = await post(t, WEBHOOK, aMessage(1, 'größe 💥'));
  t.like(json, {
    type: 'alerts',
    id: 'm1',
    alerts: [{ id: 'a0', state: 'firing', cause: markup }],
  });
  t.true(isAuthentic(signingSecret, headers, body));
  t.false(isAuthentic(signingSecret, headers, body.replace('firing', 'resolved')));
  t.false(isAuthentic(signingSecret, {}, body));
  const old = await post(t, WEBHOOK, { ...aMessage(), atMs: Date.now() - 600_000 });
  t.false(isAuthentic(signingSecret, old.headers, old.body));
});

test('mentions and markup stay text in Slack and Discord', async (t) => {
  const slack = await post(t, SLACK, aMessage(1, markup));
  t.like(slack.json, { mrkdwn: false, link_names: false });
  t.notRegex(slack.json['text'] ?? '', /[<>]|&(?!amp;|lt;|gt;)/);
  const discord = await post(t, DISCORD, aMessage(1, markup), '/hook?thread_id=1');
  t.is(discord.url, '/hook?thread_id=1&wait=true');
  t.deepEqual(discord.json['allowed_mentions'] as unknown, { parse: [] });
  const content = (discord.json['content'] ?? '').replace(/^\*\*(.*)\*\*/, '$1');
  t.notRegex(content.replace(/\\./g, ''), /[<@*`[\\]|:\//);
  t.true(content.replace(/\\(.)/g, '$1').includes(`Cause: ${markup}\n`));
});

test('ntfy gets JSON at its root, with the login of the URL', async (t) => {
  const { url, headers, json } = await post(t, NTFY, aMessage(), '/ntfy/ops-1?auth=x');
  t.is(url, '/ntfy/?auth=x');
  t.is(headers['authorization'], `Basic ${btoa('ann:p@ss')}`);
  t.like(json, { topic: 'ops-1', title: '[prod] WARNING: node host2 is down', priority: 3 });
  t.is((await post(t, HEARTBEAT)).method, 'GET');
});

test('the longest texts and a hundred alerts fit the limits of each service', async (t) => {
  for (const count of [1, 2, 100])
    for (const letter of ['*', '&', '€']) {
      const message = aMessage(count, letter.repeat(200), letter.repeat(500));
      const { content = '' } = (await post(t, DISCORD, message)).json;
      t.true(content.length <= 2_000);
      if (count === 100) t.regex(content, /\nand \d+ more\n/);
      t.true(((await post(t, SLACK, message)).json['text'] ?? '').length <= 4_000);
      t.true(Buffer.byteLength((await post(t, NTFY, message)).json['message'] ?? '') <= 4_096);
    }
});

test('output becomes one line without control characters or half a character', (t) => {
  t.is(plainLine('a\r\nBcc: b\u001b[2J\u202ec\u2028', 50), 'a Bcc: b [2J c');
  t.true(plainLine('💥'.repeat(10), 6).isWellFormed());
});

test('redirects are not followed, and no error has a part of the address', async (t) => {
  const receiver = await startReceiver(t);
  const address = `${receiver.url}/s3cret`;
  receiver.answer = (response) => void response.writeHead(307, { location: '/other' }).end();
  t.regex((await send({ address }))?.error ?? '', /status 307: redirects are not followed/);
  t.is(receiver.requests.length, 1);
  receiver.answer = (response) => void response.writeHead(429, { 'retry-after': '7' }).end(address);
  const error = 'the receiver answered with status 429';
  t.deepEqual(await send({ address }), { error, retryAfterMs: 7_000 });
  receiver.answer = () => undefined;
  t.deepEqual(await send({ address }, aMessage(), 50), { error: 'no answer within 0.05 s' });
  const closed = `127.0.0.1:${await freePort()}`;
  const refused = { error: 'the connection was refused' };
  t.deepEqual(await send({ address: `https://${closed}/s3cret` }), refused);
  t.deepEqual(await send({ type: SMTP, address: `smtp://${closed}` }), refused);
});

const mail = { type: SMTP, sender: 'cluster@example.com', recipients: ['ops@example.com'] };

async function mailServer(t: ExecutionContext, options: SMTPServerOptions) {
  const mails: { to: readonly string[]; isSecure: boolean; data: string }[] = [];
  const logins: string[] = [];
  const server = new SMTPServer({
    ...options,
    disableReverseLookup: true,
    closeTimeout: 1,
    onAuth({ username, password }, _session, done) {
      logins.push(`${username}:${password}`);
      if (password === 'p@ss') done(null, { user: username });
      else done(new Error(`wrong password ${password}`));
    },
    onData(stream, { envelope, secure }, done) {
      text(stream).then((data) => {
        mails.push({ to: envelope.rcptTo.map(({ address }) => address), isSecure: secure, data });
        done();
      }, done);
    },
  });
  server.on('error', () => undefined);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close());
  return { mails, logins, at: `127.0.0.1:${(server.server.address() as AddressInfo).port}` };
}

test('mail is plain text whose content adds no header, and a password needs TLS', async (t) => {
  const plain = { disabledCommands: ['STARTTLS'], authOptional: true, allowInsecureAuth: true };
  const { at, mails, logins } = await mailServer(t, plain);
  const message = aMessage(1, 'a\r\nBcc: other@example.com', 'b\r\n.\r\nQUIT');
  t.is(await send({ ...mail, address: `smtp://${at}` }, message), undefined);
  const [head = '', body = ''] = mails[0]?.data.split('\r\n\r\n') ?? [];
  t.deepEqual(mails[0]?.to, ['ops@example.com']);
  t.regex(head, /^Subject: \[prod\] WARNING: a Bcc: other@example.com\r$/m);
  t.regex(head, /^Content-Type: text\/plain/m);
  t.regex(head, /^Message-ID: <m1@/m);
  t.regex(body, /QUIT\r\nRemedy/);
  t.regex((await send({ ...mail, address: `smtp://ann:p%40ss@${at}` }))?.error ?? '', /STARTTLS/);
  t.deepEqual(logins, []);
});

test('mail goes over TLS and STARTTLS, only to a trusted server', async (t) => {
  const { key, cert, ca: caPem } = makeCertificate('IP:127.0.0.1');
  for (const scheme of ['smtp', 'smtps']) {
    const { at, mails, logins } = await mailServer(t, { key, cert, secure: scheme === 'smtps' });
    const address = `${scheme}://ann:p%40ss@${at}`;
    t.regex((await send({ ...mail, address }))?.error ?? '', /--ca-file/);
    t.deepEqual(logins, []);
    t.is(await send({ ...mail, address, caPem }), undefined);
    t.like(mails, [{ isSecure: true }]);
    t.deepEqual(await send({ ...mail, address: `${scheme}://ann:s3cret@${at}`, caPem }), {
      error: 'the mail server refused the user or password (535)',
    });
  }
});

test('without a password, any certificate serves for STARTTLS unless a CA is named', async (t) => {
  const { key, cert } = makeCertificate('DNS:other.example');
  const { at, mails } = await mailServer(t, { key, cert, authOptional: true });
  t.is(await send({ ...mail, address: `smtp://${at}` }), undefined);
  const caPem = makeCertificate('IP:127.0.0.1').ca;
  t.truthy(await send({ ...mail, address: `smtp://${at}`, caPem }));
  t.like(mails, [{ isSecure: true }]);
  const tls = await mailServer(t, { key, cert, authOptional: true, secure: true });
  t.truthy(await send({ ...mail, address: `smtps://${tls.at}` }));
  t.deepEqual([mails.length, tls.mails.length], [1, 0]);
});

test('the greeting is a domain name, if the host or the sender has one', (t) => {
  t.is(greetingName('host1.example.org', 'a@example.com'), 'host1.example.org');
  t.is(greetingName('host1', 'a.b@example.com'), 'example.com');
  t.is(greetingName('host1', 'a.b@localhost'), undefined);
});

test('a mail server that says nothing is left at the deadline', async (t) => {
  const server = createServer((socket) => socket.resume());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `smtp://127.0.0.1:${(server.address() as AddressInfo).port}`;
  t.deepEqual(await send({ ...mail, address }, aMessage(), 200), {
    error: 'no answer within 0.2 s',
  });
  // Waits for the connection to end.
  await once(server.close(), 'close');
});
