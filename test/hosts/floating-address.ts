/**
 * A floating address on stock machines: keepalived works within the limits of its unit, and systemd stops and restarts
 * it in the right order. Every step needs two or more ready nodes, and a route whose task survives the step.
 */
import assert from 'node:assert/strict';
import { must } from '../../scripts/steps.ts';
import { outside, retry } from './machines.ts';
import type { Machine } from './machines.ts';

interface Cluster {
  readonly hosts: readonly Machine[];
  readonly tsctl: (...args: readonly string[]) => Promise<string>;
}

export const floatingAddress = '192.168.77.100';
const unit = 'tessera-addresses';
const script = '/run/tessera/addresses/floating.sh';

/** The only one of these machines that has the address, once a proxy answers there. */
export const awaitHolder = (hosts: readonly Machine[]): Promise<Machine> =>
  retry(async () => {
    const shown = await Promise.all(
      hosts.map((host) => host.run(`ip -o address show to ${floatingAddress}`)),
    );
    const [holder, ...others] = hosts.filter((_, at) => shown[at] !== '');
    assert.ok(holder !== undefined && others.length === 0, shown.join('\n'));
    await must(outside('curl', '-sS', '--noproxy', '*', '--max-time', '30', floatingAddress));
    return holder;
  });

const moveTo = ({ tsctl }: Cluster, host: Machine): Promise<string> =>
  retry(() => tsctl('address', 'move', floatingAddress, host.name));

export async function createAddress({ hosts, tsctl }: Cluster): Promise<void> {
  await assert.rejects(tsctl('address', 'create', '192.168.77.1'), /is in use by /);
  await tsctl('address', 'create', '--detach', floatingAddress);
  await awaitHolder(hosts);
  for (const host of hosts)
    await retry(() =>
      host.run(`grep -qx "$(systemctl show --property MainPID --value ${unit})" /run/tessera/addresses/keepalived.pid
        systemctl show --property NRestarts ${unit} | grep -qx NRestarts=0
        journalctl --output cat --unit ${unit} | grep 'VRRP_Script(proxy) succeeded'
        ! systemctl --quiet is-active keepalived`),
    );
}

/** Each node can hold it, also after a reload within the limits of the unit. */
export async function moveAddress(cluster: Cluster): Promise<void> {
  for (const host of cluster.hosts) {
    await moveTo(cluster, host);
    assert.equal(await awaitHolder(cluster.hosts), host);
  }
}

/** Without tesserad, systemd removes the address of a killed keepalived and starts it again, and a dead proxy loses it. */
export async function failWithoutDaemon(cluster: Cluster, host: Machine): Promise<void> {
  const others = cluster.hosts.filter((one) => one !== host);
  await moveTo(cluster, host);
  await host.run('systemctl kill --kill-who main --signal STOP tesserad');
  try {
    await host.run(`systemctl kill --signal KILL ${unit}`);
    await retry(() =>
      host.run(`systemctl show --property NRestarts ${unit} | grep -q '=[1-9]'
        systemctl is-active ${unit}; [ -s /run/tessera/addresses/vrrp.pid ]`),
    );
    await awaitHolder(cluster.hosts);
    await host.run('systemctl stop tessera-proxy');
    await retry(() =>
      host.run(`journalctl --output cat --unit ${unit} --lines 5 | grep 'Entering FAULT STATE'`),
    );
    await retry(async () => assert.ok(others.includes(await awaitHolder(cluster.hosts))));
  } finally {
    await host.run('systemctl kill --kill-who main --signal CONT tesserad');
  }
  await moveTo(cluster, host);
}

/** What the package does before an upgrade. */
export async function handOverForUpgrade(cluster: Cluster, host: Machine): Promise<void> {
  await moveTo(cluster, host);
  await host.run(`[ -e ${script} ]; /var/lib/dpkg/info/tessera.prerm upgrade 99`);
  assert.notEqual(await awaitHolder(cluster.hosts), host);
}

/** At a shutdown the unit hands the address over before tesserad and the proxy stop. After the boot the node takes part again. */
export async function rebootHolder(cluster: Cluster, host: Machine): Promise<void> {
  await moveTo(cluster, host);
  await host.reboot();
  assert.notEqual(await awaitHolder(cluster.hosts), host);
  const units = `--unit ${unit} --unit tessera-proxy --unit tesserad`;
  const log = await host.run(
    `journalctl --boot -1 --output cat ${units} | tac | sed '/Entering MASTER STATE/q' | tac`,
  );
  assert.match(
    log,
    /Stopping [^\n]*floating addresses.*Entering FAULT STATE.*Stopping [^\n]*proxy for routes/s,
  );
  assert.doesNotMatch(log, /floating\.sh: line|Operation not permitted/);
  await moveTo(cluster, host);
}

export async function removeAddress({ hosts, tsctl }: Cluster): Promise<void> {
  await tsctl('address', 'rm', floatingAddress);
  for (const host of hosts)
    await retry(() =>
      host.run(`[ "$(systemctl is-active ${unit})" = inactive ]; [ ! -e ${script} ]
        [ -z "$(ip -o address show to ${floatingAddress})" ]`),
    );
}
