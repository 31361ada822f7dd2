/** Which UDP flows are deleted when a port gets its first backend, based on conntrack output. */
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { nftHost } from '#agent/network/load-balancer/index';
import { deletionLines, staleUdpPort } from '#agent/network/load-balancer/stale-udp-flows';

const line = (
  original: string,
  reply: string,
  { mark = '[UNREPLIED] ', protocol = 'udp      17' } = {},
): string => `${protocol} 29 ${original} ${mark}${reply} mark=0 use=1`;
const stale = line(
  'src=192.168.0.3 dst=192.168.0.1 sport=40000 dport=8080',
  'src=192.168.0.1 dst=192.168.0.3 sport=8080 dport=40000',
);
const v6 = line(
  'src=fd01::3 dst=fd01::1 sport=40000 dport=8080',
  'src=fd01::1 dst=fd01::3 sport=8080 dport=40000',
);

test('frontend keys of UDP ports are parsed, others are ignored', (t) => {
  t.deepEqual(staleUdpPort('17 . 53'), { address: undefined, port: 53 });
  t.deepEqual(staleUdpPort('192.168.0.1 . 17 . 53'), { address: '192.168.0.1', port: 53 });
  t.deepEqual(staleUdpPort('fd01::1 . 17 . 53'), { address: 'fd01::1', port: 53 });
  t.is(staleUdpPort('6 . 53'), undefined);
  t.is(staleUdpPort('10.0.1.2'), undefined);
});

test('unreplied flows to the host are deleted for both address families', (t) => {
  const expected = [
    '-D -f ipv4 -p udp -s 192.168.0.3 -d 192.168.0.1 --sport 40000 --dport 8080',
    '-D -f ipv6 -p udp -s fd01::3 -d fd01::1 --sport 40000 --dport 8080',
  ];
  const listing = `${stale}\n${v6}\n`;
  t.deepEqual(deletionLines(listing, [{ address: undefined, port: 8080 }]), expected);
  t.deepEqual(deletionLines(listing, [{ address: 'fd01::1', port: 8080 }]), expected.slice(1));
});

test('other flows are kept', (t) => {
  const ports = [
    { address: undefined, port: 8080 },
    { address: '192.168.0.9', port: 8081 },
  ];
  const original = 'src=192.168.0.3 dst=192.168.0.1 sport=40000 dport=8080';
  const others = [
    line(original, 'src=10.0.1.11 dst=192.168.0.3 sport=80 dport=40000'),
    line(original, 'src=192.168.0.1 dst=192.168.0.3 sport=8080 dport=40000', {
      mark: '[ASSURED] ',
    }),
    stale.replace('udp', 'tcp'),
    stale.replaceAll('8080', '80'),
    stale.replaceAll('8080', '8081'),
    line(
      'src=10.0.1.20 dst=192.168.0.7 sport=40000 dport=8080',
      'src=192.168.0.7 dst=192.168.0.1 sport=8080 dport=40000',
    ),
    'udp 17 nonsense [UNREPLIED]',
    '',
  ];
  t.deepEqual(deletionLines(others.join('\n'), ports), []);
});

test('stale flows are found among 50,000 others', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'conntrack-'));
  t.teardown(() => rm(directory, { recursive: true }));
  const answered = line('src=10.0.0.1 dst=10.0.0.2 sport=1 dport=53', 'src=10.0.0.2', { mark: '' });
  const conntrack = `#!/bin/sh
case $1 in
  -L) yes '${answered}' | head -n 50000; echo '${stale}'; echo '50001 flow entries' >&2 ;;
  *) cat >${directory}/deleted ;;
esac
`;
  await writeFile(join(directory, 'conntrack'), conntrack);
  await chmod(join(directory, 'conntrack'), 0o755);
  const host = nftHost(['env', `PATH=${directory}:/usr/bin:/bin`]);
  const ports = [8080, 8081].map((port) => ({ address: undefined, port }));
  await host.deleteStaleUdpFlows(ports);
  const deleted = await readFile(join(directory, 'deleted'), 'utf8');
  t.regex(deleted, /^-D .*--dport 8080\n$/);
});
