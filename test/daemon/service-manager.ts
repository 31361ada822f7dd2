import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { hasRestartJob, unitOf } from '#daemon/api/service-manager-io';
import { DaemonProcess } from '#test/_support/daemon-process';
import { poll } from '#test/_support/poll';

test('systemd is notified when the daemon is ready and when it stops', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'tessera-notify-'));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  const received = join(folder, 'received');
  const script = `#!/bin/sh\necho "$NOTIFY_SOCKET $*" >>${received}\n`;
  await writeFile(join(folder, 'systemd-notify'), script, { mode: 0o755 });
  process.env['PATH'] = `${folder}:${process.env['PATH']}`;
  process.env['NOTIFY_SOCKET'] = '@example';
  const daemon = await DaemonProcess.start(t, 'one');
  const isReceived = async (text: string) => (await readFile(received, 'utf8')) === text;
  await poll('it is ready', () => isReceived('@example READY=1\n'));
  process.kill(daemon.pid, 'SIGTERM');
  await poll('it stops', () => isReceived('@example READY=1\n@example STOPPING=1\n'));
  t.pass();
});

test('the systemd unit is read from the cgroups of the daemon', (t) => {
  t.is(unitOf('0::/system.slice/tesserad.service\n'), 'tesserad.service');
  t.is(unitOf('8:pids:/\n1:name=systemd:/system.slice/mine@a.service/main\n'), 'mine@a.service');
  t.is(unitOf('0::/user.slice/session-1.scope\n'), 'tesserad.service');
});

test('a restart by systemd differs from a stop', (t) => {
  t.true(hasRestartJob('31 tesserad.service restart running\n'));
  t.false(hasRestartJob('46 tesserad.service stop running\n'));
  t.false(hasRestartJob(''));
});
