/** Alerts of real hosts reach a receiver on this machine, while hosts lose power. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import test from 'ava';
import { SMTPServer } from 'smtp-server';
import { gatewayAddress } from '#cli/lab/names';
import { readLab } from '#cli/lab/state-io';
import { startReceiver } from '#test/_support/alert-receiver';
import { backupFolder, runAlertScenario } from '#test/_support/alert-scenario';
import { Lab, labsRoot, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';

let lab: Lab;
/** Each host has a loopback of its own, so receivers listen on the lab's bridge. */
let bridge = '';

test.before('three managers and a worker', async () => {
  lab = await Lab.up('alerts', 4, 3);
  bridge = gatewayAddress(readLab(labsRoot, lab.name)?.index ?? 0);
});

registerLabCleanup(test, () => lab);

test.serial('the bundled daemon sends mail', async (t) => {
  const mails: string[] = [];
  const server = new SMTPServer({
    disabledCommands: ['STARTTLS', 'AUTH'],
    disableReverseLookup: true,
    closeTimeout: 1,
    onData: (stream, _session, done) =>
      void text(stream)
        .then((data) => mails.push(data))
        .then(() => done(), done),
  });
  server.on('error', () => undefined);
  await once(server.listen(0, bridge), 'listening');
  t.teardown(() => server.close());
  const url = `smtp://${bridge}:${(server.server.address() as AddressInfo).port}`;
  const flags = ['--smtp', '-', '--from', 'cluster@example.com', '--to', 'ops@example.com'];
  await lab.tsctl(['alert', 'channel', 'create', 'mail', ...flags], { input: `${url}\n` });
  await lab.tsctl(['alert', 'channel', 'test', 'mail']);
  await lab.tsctl(['alert', 'channel', 'rm', 'mail']);
  t.regex(mails[0] ?? '', /^Subject: .*this is a test of alert channel mail/m);
});

test.serial('a task that the kernel kills for its memory fires an alert', async (t) => {
  const greedy = ['--limit-memory', '16m', 'busybox', 'sh', '-c', 'a=x; while :; do a=$a$a; done'];
  await lab.tsctl(['service', 'create', '--detach', '--name', 'greedy', ...greedy]);
  const text = await poll('the alert fires', async () => {
    const listed = await lab.tsctl(['alert', 'ls', '--verbose']);
    return listed.includes('firing') && listed;
  });
  t.regex(text, /Cause: +task greedy\.1 was killed at its limit of 16MiB/);
  await lab.tsctl(['service', 'rm', 'greedy']);
  await poll('it is resolved', async () => (await lab.tsctl(['alert', 'ls', '--quiet'])) === '');
});

test.serial('each alert and its resolution arrive, and a repetition has the same id', async (t) => {
  const faults = new LabFaults(lab);
  const receiver = await startReceiver(t, bridge);
  await runAlertScenario(
    t,
    {
      tsctl: (host, args) => lab.exec(host, ['tsctl', ...args]),
      kill: (host) => Promise.resolve(faults.cutPower(host)),
      start: (host) => faults.boot(host),
      // A file is in the way of the folder.
      breakBackups: (host, isBroken) => lab.exec(host, [isBroken ? 'touch' : 'rm', backupFolder]),
    },
    receiver,
  );
});
