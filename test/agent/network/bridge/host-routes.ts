import test from 'ava';
import { routesMax, routesOf, withoutCounters } from '#agent/network/bridge/host-routes';

const text = (...routes: readonly object[]): string => JSON.stringify(routes);

test('routes of a host are sorted, without those that every host has', (t) => {
  const four = text(
    { dst: 'default', gateway: '192.0.2.1', dev: 'eth0' },
    { dst: '192.0.2.0/24', dev: 'eth0' },
    { dst: '10.200.0.0/16', dev: 'tessera0' },
    { dst: '10.9.0.7', dev: 'tun0' },
    { dst: '169.254.0.0/16', dev: 'eth0' },
    { type: 'blackhole', dst: '10.66.0.0/16' },
  );
  const six = text(
    { dst: 'fe80::/64', dev: 'eth0' },
    { dst: 'fd12:3400::/48', dev: 'eth0' },
    { dst: 'ff00::/8', dev: 'eth0' },
  );
  t.deepEqual(routesOf(four, six), [
    '10.200.0.0/16',
    '10.66.0.0/16',
    '10.9.0.7/32',
    '192.0.2.0/24',
    'fd12:3400::/48',
  ]);
});

test("routes to the cluster's own networks are ignored", (t) => {
  const own = text(
    { dst: '10.0.1.0/24', dev: 'tsb0a1b2c3d' },
    { dst: '10.0.2.0/24', dev: 'tsv0a1b2c3d' },
  );
  t.deepEqual(routesOf(own), []);
});

test('empty output means no routes, and their number is limited', (t) => {
  t.deepEqual(routesOf('', '[]'), []);
  const many = Array.from({ length: 500 }, (_, at) => ({ dst: `10.${at >> 8}.${at & 255}.0/24` }));
  t.is(routesOf(text(...many)).length, routesMax);
});

test('kernel route listings are compared without counters', (t) => {
  const listing = (references: string, device: string): string =>
    [
      'eth0\t000200C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0',
      `fd00${'0'.repeat(28)} 40 ${'0'.repeat(32)} 00 ${'0'.repeat(32)} 00000100 ${references} 00000007 00000001     ${device}`,
      `fe80${'0'.repeat(28)} 40 ${'0'.repeat(32)} 00 ${'0'.repeat(32)} 00000100 ${references} 00000000 00000001     eth0`,
    ].join('\n');
  const before = withoutCounters(listing('00000001', 'eth0'));
  t.is(withoutCounters(listing('0000000c', 'eth0')), before);
  t.not(withoutCounters(listing('00000001', 'tun0')), before);
});
