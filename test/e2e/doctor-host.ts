/** `tsctl doctor host` on a real host, whose own mount namespace lets the tests hide parts of it. */
import test from 'ava';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { poll } from '#test/_support/poll';

interface Check {
  readonly name: string;
  readonly result: string;
}

let lab: Lab;
const onHost = (line: string) => lab.tryExec('host1', ['sh', '-c', line]);
const mustRun = (line: string) => lab.exec('host1', ['sh', '-ec', line]);

test.before(async () => {
  lab = await Lab.up('doctorhost', 1, 1);
  await lab.setHeartbeat('long');
  await mustRun('tsctl leave --force');
});
registerLabCleanup(test, () => lab);

/** The checks that are not ok. WireGuard is left out: it is optional. */
async function findings(): Promise<readonly string[]> {
  const { stdout } = await onHost('tsctl doctor host --format json');
  const { checks } = JSON.parse(stdout) as { readonly checks: readonly Check[] };
  return checks
    .filter(({ name, result }) => result !== 'ok' && result !== 'note' && name !== 'wireguard')
    .map(({ name, result }) => `${name} ${result}`);
}

test.serial('a healthy host outside a cluster passes, and is left as it was', async (t) => {
  const state =
    'ip -br link; nft list tables; cat /proc/mounts; ls /var/lib/containerd/*overlayfs | grep doctor';
  const before = (await onHost(state)).stdout;
  t.deepEqual(await findings(), []);
  t.log(await mustRun('tsctl doctor host'));
  t.is((await onHost(state)).stdout, before);
});

test.serial('each broken part is found, and checks that depend on it are skipped', async (t) => {
  const hidden = '/proc/sys/net/bridge /sys/fs/cgroup';
  await mustRun(`for path in ${hidden}; do mount -t tmpfs none $path; done`);
  await mustRun('mount --bind /bin/false /usr/sbin/nft');
  const found = await findings();
  const { code, stdout } = await onHost('tsctl doctor host');
  await mustRun(`umount ${hidden} /usr/sbin/nft`);
  t.log(stdout);
  t.is(code, 1);
  t.deepEqual(found, [
    'cgroups failed',
    'bridge-filter failed',
    'nft failed',
    'nft-tables skipped',
    'fast-path skipped',
  ]);
});

test.serial('missing bridge filtering is reported everywhere, until it is back', async (t) => {
  await mustRun('mount -t tmpfs none /proc/sys/net/bridge');
  const init = await onHost('tsctl init');
  t.log(init.stdout + init.stderr);
  t.is(init.code, 0);
  t.regex(init.stderr, /'modprobe br_netfilter'/);
  const isListed = async () => /br_netfilter|bridged/.test((await onHost('tsctl node ls')).stdout);
  await poll('node ls shows the problem', isListed);
  t.regex(await mustRun('tsctl info 2>&1'), /'modprobe br_netfilter'/);
  const network = await onHost('tsctl doctor network');
  t.log(network.stdout);
  t.regex(network.stdout, /on host1: .*'modprobe br_netfilter'/);
  await mustRun('umount /proc/sys/net/bridge');
  t.deepEqual(await findings(), []);
  await poll('the problem is gone', async () => !(await isListed()));
});

test.serial('tesserad loads a missing module when it starts', async (t) => {
  // The kernel is shared with this machine, so modprobe is replaced by a script that uncovers the module.
  await mustRun(`mount -t tmpfs none /proc/sys/net/bridge
    mount -t tmpfs none /usr/local/sbin
    printf '#!/bin/sh\\n[ "$1" = br_netfilter ] && umount /proc/sys/net/bridge\\n' >/usr/local/sbin/modprobe
    chmod +x /usr/local/sbin/modprobe
    kill "$(cat /run/lab/tesserad.pid)"`);
  await poll('the module is loaded', () =>
    mustRun('cat /proc/sys/net/bridge/bridge-nf-call-iptables'),
  );
  t.pass();
});
