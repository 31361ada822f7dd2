/**
 * DRBD's makers warn of deadlocks on loop devices. Two machines write to each other's copies, one through btrfs and one
 * through ext4, while nearly all of their memory is taken. So each is a primary and a secondary that reclaims pages.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { CopyLink, CopyState } from '#proto';
import { retry } from './machines.ts';
import type { Machine } from './machines.ts';
import { connectTunnels, directory, drbdOf } from './remote-drbd.ts';

const filesystems = ['btrfs', 'ext4'] as const;
const availableMib = 32;
/** More than the free memory, so that its dirty pages have to be written to get more. */
const fileMib = 40;

/** Buffered writes, then small synced ones. The pause leaves the processors to other work, and the memory stays taken. */
const writer = (pauseSeconds: number): string => `while [ ! -e /run/stop ]; do
  dd if=/root/noise of=/mnt/large bs=1M conv=fsync status=none
  dd if=/root/noise of=/mnt/small bs=8k count=50 oflag=dsync conv=notrunc status=none
  sleep ${pauseSeconds}; done; touch /run/stopped`;

async function awaitSync(host: Machine, id: string): Promise<void> {
  await retry(async () => {
    const { link, peerState, isComparing } = (await drbdOf(host).status(id)) ?? {};
    assert.deepEqual(
      [link, peerState, isComparing],
      [CopyLink.CONNECTED, CopyState.UP_TO_DATE, false],
    );
  }, 900_000);
}

async function serve(primary: Machine, secondary: Machine, id: string): Promise<void> {
  for (const host of [primary, secondary]) {
    await host.run(`mkdir -p ${directory}/${id}; fallocate -l 320M ${directory}/${id}/_copy`);
    await drbdOf(host).createMetadata(id, 1);
    await drbdOf(host).up(id);
  }
  const drbd = drbdOf(primary);
  await drbd.setFencing(id, false);
  await drbd.promote(id);
  const mkfs = id === 'ext4' ? 'mkfs.ext4 -q -E nodiscard' : 'mkfs.btrfs -qK -m single --mixed';
  await primary.run(`device=/dev/drbd$(cat /run/copies/${id}/minor)
    ${mkfs} $device; mount -o noatime,nodiscard${id === 'ext4' ? ',noinit_itable' : ''} $device /mnt
    head -c ${fileMib}M /dev/urandom >/root/noise`);
  await drbd.connect(id, secondary.name, false);
  await drbdOf(secondary).connect(id, primary.name, true);
  await awaitSync(primary, id);
  await drbd.setFencing(id, true);
}

export async function writeWithLittleMemory(
  hosts: readonly [Machine, Machine],
  minutes: number,
  pauseSeconds: number,
): Promise<void> {
  const [first, second] = hosts;
  await connectTunnels(hosts, filesystems);
  await serve(first, second, filesystems[0]);
  await serve(second, first, filesystems[1]);
  const available = "$(awk '/MemAvailable/ { print int($2 / 1024) }' /proc/meminfo)";
  for (const host of hosts)
    await host.run(`mkdir /hog; mount -t ramfs hog /hog
      for n in 1 2; do fill=$((${available} - ${availableMib})); ((fill <= 0)) || head -c \${fill}M /dev/zero >/hog/$n; done
      setsid bash -ec '${writer(pauseSeconds)}' </dev/null &>/run/writer.log &`);
  const written = [0, 0];
  for (let minute = 0; minute < minutes; minute += 5) {
    await sleep(Math.min(5, minutes - minute) * 60_000);
    for (const [at, host] of hosts.entries()) {
      const text = await host.run(`cat /run/writer.log
        echo $(grep -A 1 ro:Primary /proc/drbd | grep -oP ' ns:\\K\\d+') ${available}`);
      const [count = 0, mib] = text.split(' ').map(Number);
      console.log(`      ${host.name}: ${count >> 10} MiB replicated, ${mib} MiB available`);
      assert.ok(
        count > (written[at] ?? 0),
        `${host.name} hangs: ${text}\n${host.console().slice(-4000)}`,
      );
      written[at] = count;
    }
  }
  for (const [at, host] of hosts.entries()) {
    const id = filesystems[at] ?? '';
    await host.run(`touch /run/stop; until [ -e /run/stopped ]; do sleep 1; done; umount /hog
      cmp /root/noise /mnt/large; umount /mnt
      if dmesg | grep -E 'blocked for more than|Out of memory|susp\\( 0 -> 1'; then exit 1; fi`);
    await drbdOf(host).compare(id);
    await awaitSync(host, id);
    assert.equal((await drbdOf(host).status(id))?.differentBytes, 0);
  }
}
