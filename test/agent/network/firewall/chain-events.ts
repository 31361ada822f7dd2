import test from 'ava';
import { ChainEvents } from '#agent/network/firewall/chain-events';

test('changes to other firewalls are detected regardless of chunk boundaries', (t) => {
  const line = 'add chain inet firewalld filter_FORWARD\n';
  for (let at = 0; at <= line.length; at++) {
    const events = new ChainEvents();
    t.deepEqual(
      [events.read(line.slice(0, at)), events.read(line.slice(at))].filter((one) => one).length,
      1,
      `cut at ${at}`,
    );
  }
});

test('events missed by nft count as a change', (t) => {
  t.true(new ChainEvents().read('# ERROR: We lost some netlink events!\n'));
});

test('changes to our own chains are ignored, except for deleted user chains', (t) => {
  const events = new ChainEvents();
  t.false(events.read('add chain inet tessera_mesh backends\n'));
  t.true(events.read('delete chain inet tessera_user published\n'));
});
