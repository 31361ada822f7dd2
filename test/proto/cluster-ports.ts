/** Defaults, checks and documentation use one list of ports. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { clusterPorts, portText, volumePort } from '#proto';

test('the documentation lists every port between hosts', (t) => {
  const page = readFileSync(join(import.meta.dirname, '../../docs/guides/firewalls.md'), 'utf8');
  const rows = page.split('\n').filter((line) => /^\| \d/.test(line));
  const wanted = [...clusterPorts(), volumePort].map(
    (port) => `| ${portText(port)} | ${port.from} | ${port.to} | ${port.purpose} |`,
  );
  t.deepEqual(rows, wanted);
});

test('configured ports are listed', (t) => {
  const ports = clusterPorts({ managerPort: 8377, dataPathPort: 7789, hasEncrypted: false });
  t.deepEqual(ports.map(portText), ['8377/tcp', '7789/udp']);
});
