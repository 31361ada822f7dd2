/** Three workers with default settings, and a site behind one address. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { must, project } from '../../scripts/steps.ts';
import { RowWriter } from './database.ts';
import { floatingAddress } from './floating-address.ts';
import { inStateFolder, outside, retry } from './machines.ts';
import { onEach } from './scenario.ts';
import { awaitNodes } from './two-copies.ts';
import type { Cluster } from './two-copies.ts';

const socket = inStateFolder('manager/tessera.sock');

const tsctl = (...args: readonly string[]): Promise<string> =>
  must([join(project, 'bin/tsctl'), '--host', `unix://${socket}`, ...args], { timeoutMs: 600_000 });

export const clusterOf = (hosts: Cluster['hosts']): Cluster => ({
  hosts,
  tsctl,
  writer: new RowWriter(floatingAddress),
});

/** The manager runs on the machines' network, and ends with it. Three emulated ones would need a processor each. */
export async function formCluster(cluster: Cluster): Promise<void> {
  const folder = inStateFolder('manager');
  mkdirSync(folder, { recursive: true });
  const log = openSync(join(folder, 'log'), 'a');
  const [file = '', ...args] = outside(
    ...[join(project, 'bin/tesserad'), '--runtime', 'simulated', '--hostname', 'manager'],
    ...['--data-dir', join(folder, 'data'), '--run-dir', folder, '--metrics', 'none'],
  );
  await must(outside('ip', 'link', 'set', 'lo', 'up'));
  spawn(file, args, { stdio: ['ignore', log, log], detached: true }).unref();
  await retry(() => tsctl('init', '--advertise-addr', '192.168.77.1', '--availability', 'drain'));
  const command = /tsctl join --token .*/.exec(await tsctl('join-token', 'worker'))?.[0];
  assert.ok(command !== undefined);
  // An emulated machine may take longer than the command waits, and goes on joining.
  await onEach(cluster.hosts, (host) => host.run(`${command} 2>&1 | grep joined`));
  await awaitNodes(cluster);
  await retry(() => tsctl('image', 'load', join(project, 'build/busybox.tar')));
}

export const requestSite = (): Promise<string> =>
  retry(() =>
    must(
      outside(
        ...['curl', '--silent', '--show-error', '--fail', '--noproxy', '*', '--max-time', '10'],
        ...['--connect-to', `::${floatingAddress}:`, 'http://web.test/'],
      ),
    ),
  );

export const createSite = ({ tsctl }: Cluster): Promise<string> =>
  tsctl(
    ...['service', 'create', '--quiet', '--timeout', '8m', '--name', 'web', '--mode', 'global'],
    ...[
      '--route',
      'http://web.test=80',
      '--env',
      'ROLE=web',
      '--stop-signal',
      'SIGKILL',
      'web:latest',
    ],
  );
