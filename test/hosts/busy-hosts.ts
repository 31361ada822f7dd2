/** On stock hosts, systemd protects the daemons, and tasks that exhaust the hosts disturb neither cluster nor other services. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { hogScripts } from '../_support/hogs.ts';
import { inStateFolder, retry } from './machines.ts';
import type { Machine } from './machines.ts';

interface Cluster {
  readonly hosts: readonly Machine[];
  readonly tsctl: (...args: readonly string[]) => Promise<string>;
}

/** Needs a route, so that the proxy runs. */
export async function assertProtected({ hosts }: Cluster): Promise<void> {
  for (const host of hosts) {
    const valuesOf = async (...paths: readonly string[]): Promise<number[]> =>
      (await host.run(`cd /sys/fs/cgroup/system.slice; cat ${paths.join(' ')}`))
        .split('\n')
        .map(Number);
    const units = ['tesserad', 'containerd', 'tessera-proxy'].map((name) => `${name}.service`);
    assert.deepEqual(
      await valuesOf(...units.map((unit) => `${unit}/cpu.weight`)),
      [1000, 1000, 1000],
    );
    const [slice = 0, ...own] = await valuesOf(
      'memory.min',
      ...units.map((unit) => `${unit}/memory.min`),
    );
    const isCovered = own.every((bytes) => bytes > 0) && own.reduce((a, b) => a + b) <= slice;
    assert.ok(isCovered, `${host.name} protects ${own.join(', ')} of ${slice} bytes`);
  }
}

/** The losses in the manager's log, and the containers of other services, which have ROLE in their environment. */
const stableFacts = async ({ hosts }: Cluster): Promise<readonly string[]> => [
  ...(readFileSync(inStateFolder('manager/log'), 'utf8').match(/.*node is down.*/g) ?? []),
  ...(await Promise.all(
    hosts.map((host) =>
      host.run(`for pid in $(grep -lsz ^ROLE= /proc/[0-9]*/environ | cut -d/ -f3); do
        cat /proc/$pid/cgroup || :; done 2>/dev/null | sort -u`),
    ),
  )),
];

/** Runs the hogs on every host. */
export async function surviveHogs(cluster: Cluster, seconds = 600): Promise<void> {
  const { hosts, tsctl } = cluster;
  const scripts = hogScripts(seconds);
  const before = await stableFacts(cluster);
  for (const [name, script] of Object.entries(scripts))
    await tsctl(
      ...['service', 'create', '--detach', '--name', name, '--mode', 'global'],
      ...[
        '--restart-condition',
        'none',
        '--stop-signal',
        'SIGKILL',
        'busybox:latest',
        'sh',
        '-c',
        script,
      ],
    );
  const isLoaded = `[ "$(cut -d. -f1 /proc/loadavg)" -ge 25 ] || { cat /proc/loadavg; exit 1; }`;
  const loaded = hosts.map((host) => retry(() => host.run(isLoaded), 1000 * seconds));
  await Promise.all([...loaded, sleep(1000 * seconds)]);
  await tsctl('service', 'rm', ...Object.keys(scripts));
  assert.deepEqual(await stableFacts(cluster), before);
}
