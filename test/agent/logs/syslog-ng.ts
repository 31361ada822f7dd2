/** Log drains against the real syslog-ng, with its default limits. */
import test from 'ava';
import { LogDrain, LogOrigin, LogStream } from '#proto';
import type { ShippedLine } from '#agent/logs/drain-formats';
import { sendToDrain } from '#agent/logs/drain-io';
import { lineBytesMax } from '#agent/runtime/containerd/logs/log-lines-io';
import { makeCertificate } from '#test/_support/certificates';
import { startServer } from '#test/_support/debian-server';
import { freePort } from '#test/_support/free-port';
import { poll } from '#test/_support/poll';

const aLine = (line: Uint8Array, position: number): ShippedLine => ({
  ...{ stream: LogStream.STDOUT, atMs: Date.now(), isContinued: false, hasNoNewline: false },
  ...{ line, position, node: 'host1', taskId: 't1', containerName: 'main' },
  origin: LogOrigin.create({ serviceName: 'web' }),
});

for (const [format, source] of [
  ['', 'syslog('],
  ['syslog-lines', 'network(flags(syslog-protocol)'],
] as const)
  for (const transport of ['tcp', 'tls'])
    test.serial(
      `long: syslog-ng gets every byte, also after the longest lines: ${format || 'syslog'} over ${transport}`,
      async (t) => {
        const { key, cert, ca } = makeCertificate('IP:127.0.0.1');
        const port = await freePort();
        const tls = 'tls(key-file("/srv/key") cert-file("/srv/cert") peer-verify(no))';
        const config = `@version: 3.38
          options { use-dns(no); keep-hostname(yes); };
          log {
            source { ${source} ip(127.0.0.1) port(${port}) transport(${transport}) ${transport === 'tls' ? tls : ''}); };
            destination { file("/srv/out" template("$HOST $PROGRAM $PID $MSGID|$MESSAGE\\n")); };
            flags(flow-control);
          };`;
        const state = ['-R', '/srv/persist', '-p', '/srv/pid', '-c', '/srv/control'];
        const read = await startServer(t, {
          package: 'syslog-ng-core',
          files: { key, cert, config },
          argv: ['/usr/sbin/syslog-ng', '-F', '--no-caps', '-f', '/srv/config', ...state],
          port,
        });
        const short = Array.from({ length: 1_500 }, (_, at) => `line ${at} é`);
        const sent = [
          Buffer.alloc(lineBytesMax, 'x'),
          // Each byte becomes three.
          Buffer.alloc(lineBytesMax, 0xff),
          ...short.map((text) => Buffer.from(text)),
        ];
        const url = `syslog+${transport}://127.0.0.1:${port}`;
        const drain = LogDrain.create({ url, format, caPem: ca });
        await sendToDrain(drain, sent.map(aLine), new AbortController().signal);
        await poll('the last line', () => read('out').endsWith(`${short.at(-1)}\n`));
        const messages = read('out').split('\n').slice(0, -1);
        t.true(messages.every((one) => one.startsWith('host1 web t1 main|')));
        const texts = messages.map((one) => one.slice(one.indexOf('|') + 1));
        t.deepEqual(texts.slice(-short.length), short);
        t.true(texts.join('') === sent.join(''));
      },
    );
