/** The host's certificate authorities, in a process that has made no other connection. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import test from 'ava';
import { SMTPServer } from 'smtp-server';
import { makeCertificate } from '#test/_support/certificates';
import { attempt } from '#test/_support/command';

const { key, cert, ca } = makeCertificate('IP:127.0.0.1');
const signal = 'new AbortController().signal';

const clients: Readonly<Record<string, readonly [() => Server, (at: string) => string]>> = {
  HTTPS: [
    () => createServer({ key, cert }, (_, response) => response.end()),
    (at) => `const { sendHttp } = await import('#lib/http-request-io');
      await sendHttp({ url: 'https://${at}', method: 'GET', deadlineMs: 60_000 });`,
  ],
  syslog: [
    () => createTlsServer({ key, cert }, (socket) => socket.resume()),
    (at) => `const { sendToDrain } = await import('#agent/logs/drain-io');
      await sendToDrain({ url: 'syslog+tls://${at}', caPem: '' }, [], ${signal});`,
  ],
  SMTP: [
    () => {
      const options = { key, cert, secure: true, authOptional: true, disableReverseLookup: true };
      return new SMTPServer(options).on('error', () => undefined).server;
    },
    (at) => `const { sendMail } = await import('#manager/monitoring/alerts/channels/mail-io');
      const spec = { address: 'smtps://${at}', caPem: '', sender: 'a@a.example', recipients: ['b@a.example'] };
      await sendMail(spec, { id: 'm', cluster: { id: 'c', name: 'c' }, alerts: [], atMs: 0 }, ${signal});`,
  ],
};

for (const [name, [serve, code]] of Object.entries(clients))
  test.serial(`long: ${name} trusts a company's CA once it is installed on the host`, async (t) => {
    const server = serve();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const store = mkdtempSync(join(tmpdir(), 'tessera-roots-'));
    t.teardown(() => {
      server.close();
      rmSync(store, { recursive: true });
    });
    const script = 'mount --bind "$0" /etc/ssl/certs && exec "$1" --input-type=module -e "$2"';
    const at = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const argv = ['unshare', '--mount', 'sh', '-c', script, store, process.execPath, code(at)];
    t.regex((await attempt(argv)).stderr, /unable.to.verify/i);
    writeFileSync(join(store, 'company.pem'), ca);
    const { code: exitCode, stderr } = await attempt(argv);
    t.is(exitCode, 0, stderr);
  });
