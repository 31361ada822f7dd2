/** Packets that only the kernel can create, in a separate network namespace. */
import { spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import test from 'ava';
import { Listener } from '#agent/network/dns/listener-io';
import { runsInOwnNamespaces } from '#test/_support/own-namespaces';
import { poll } from '#test/_support/poll';

if (runsInOwnNamespaces(test, import.meta.url, { config: 'ava.config.js' }))
  test('a query from port 0 is ignored', async (t) => {
    const rules = `table ip t {
      chain c {
        type filter hook output priority 300;
        udp dport 5353 udp sport 1000 udp sport set 0
      }
    }`;
    const env = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' };
    const { stderr } = spawnSync('nft', ['-f', '-'], { input: rules, encoding: 'utf8', env });
    t.is(stderr, '');
    const asked: string[] = [];
    const listener = await Listener.open(
      '127.0.0.1',
      5353,
      (bytes, _source, _isUdp, answer) => {
        asked.push(Buffer.from(bytes).toString());
        answer(bytes);
      },
      (error) => t.fail(error.message),
    );
    t.teardown(() => listener.close());
    for (const [port, text] of [
      [1_000, 'from port 0'],
      [1_001, 'from another'],
    ] as const) {
      const socket = createSocket('udp4').bind(port, '127.0.0.1');
      await once(socket, 'listening');
      t.teardown(() => socket.close());
      socket.send(text, 5353, '127.0.0.1');
    }
    await poll('the second one has arrived', () => asked.length > 0);
    t.deepEqual(asked, ['from another']);
  });
