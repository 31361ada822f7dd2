/** bin/purge.sh in its own network and mount namespaces, where it cannot reach the machine's files and networks. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import test from 'ava';
import { hostFeatures } from '#agent/network/overlay/host-features';

const purge = join(import.meta.dirname, '../../bin/purge.sh');

/** Runs shell commands after loading the purge functions. */
function inside(commands: string): string {
  const script = `
mount -t tmpfs tmpfs /run; mount -t tmpfs tmpfs /var/cache; mount -t tmpfs tmpfs /var/lib
mount -t tmpfs tmpfs /sys/fs/cgroup
run=/run/tessera data=/var/lib/tessera socket=/run/none.sock namespace=tessera groups=/shared volumes=keep
. ${purge}
set -eu
${commands}`;
  const argv = ['--net', '--mount', '--propagation', 'private', 'sh', '-c', script];
  const { status, stdout, stderr } = spawnSync('unshare', argv, {
    encoding: 'utf8',
    env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' },
  });
  if (status !== 0) throw new Error(`exit code ${status}: ${stdout}${stderr}`);
  return stdout;
}

test('a purge deletes the networks, rules and files of Tessera, and nothing else', (t) => {
  const output = inside(`
ip link add tessera0 type bridge
ip link add tswg0 type bridge
ip link add eth7 type veth peer name eth8
nft 'add table inet tessera; add table inet other; add chain inet other TESSERA-INPUT; add chain inet other input
  add rule inet other input jump TESSERA-INPUT'
mkdir -p $run $data/volumes/db $data/raft /var/cache/tessera
echo 'ipv4/ip_forward 0' >$run/sysctls
echo 1 >/proc/sys/net/ipv4/ip_forward
remove_all >/dev/null
ip -o link | sed 's/^[0-9]*: \\([^:]*\\).*/\\1/'
nft list ruleset | grep -E 'table|chain'
cat /proc/sys/net/ipv4/ip_forward
find $run /var/lib /var/cache -mindepth 1 2>/dev/null || :
volumes=delete
remove_all >/dev/null
ls -A /var/lib`);
  t.deepEqual(
    output
      .trim()
      .split('\n')
      .map((line) => line.trim()),
    [
      'lo',
      'eth8@eth7',
      'eth7@eth8',
      'table inet other {',
      'chain input {',
      '0',
      '/var/lib/tessera',
      '/var/lib/tessera/volumes',
      '/var/lib/tessera/volumes/db',
    ],
  );
});

test('other files in a custom directory, and other groups below a shared cgroup, are kept', (t) => {
  const output = inside(`
data=/var/lib/shared run=/run
container=/sys/fs/cgroup/shared/0123456789012345678901234.main
mkdir -p $data/raft $data/photos $run/tessera.sock $run/other $container /sys/fs/cgroup/shared/other
remove_all >/dev/null
ls -A $data
ls -A $run | grep -v mount
ls -A /sys/fs/cgroup/shared`);
  t.is(output, 'photos\nother\nother\n');
});

test('a purge restores the kernel settings, also those that change along with ip_forward', (t) => {
  const save = join(import.meta.dirname, '../../packaging/save-sysctls');
  const output = inside(`
ip link add eth7 type veth peer name eth8
cd /proc/sys/net
echo 0 | tee ipv4/ip_forward ipv6/conf/all/forwarding ipv4/conf/all/accept_redirects >/dev/null
echo 1 | tee ipv4/conf/eth7/forwarding ipv6/conf/eth7/forwarding ipv4/conf/all/rp_filter >/dev/null
list() { grep -rs . ipv4/conf ipv6/conf || :; }
list >/run/before
${save}
${Object.values(hostFeatures).join('\n')}
list | cmp -s /run/before - || echo changed
remove_all >/dev/null
list | diff /run/before - || :`);
  t.is(output, 'changed\n');
});

/** A volume `db` with a size, mounted as tesserad does it, with one file. */
const mountedDisk = `
disk=$data/volumes/.cluster/db/_data
mkdir -p $disk.mount
truncate -s 16M $disk
mkfs.ext4 -q $disk
mount -o loop $disk $disk.mount
echo kept >$disk.mount/file
device=$(findmnt -n -o SOURCE -M $disk.mount)
await_free() {
  for _ in $(seq 100); do
    grep -qs /.cluster/db/ /sys/block/\${device##*/}/loop/backing_file || { echo free; return; }
    sleep 0.1
  done
}`;

test('long: a purge that keeps volumes unmounts their disks, and leaves the files in them', (t) => {
  const output = inside(`${mountedDisk}
remove_all >/dev/null
await_free
ls -A $data/volumes/.cluster/db
debugfs -R 'cat file' $disk 2>/dev/null`);
  t.is(output, 'free\n_data\nkept\n');
});

test('long: a purge deletes a disk that is in use, and nothing in a foreign mount', (t) => {
  const output = inside(`${mountedDisk}
server=$data/volumes/.cluster/nfs/_data
mkdir -p $server
mount -t tmpfs tmpfs $server
echo foreign >$server/file
exec 7<$disk.mount/file
volumes=delete
remove_all 2>&1 | grep -c 'still in use'
cat <&7
exec 7<&-
await_free
ls -A $data/volumes/.cluster
cat $server/file`);
  t.is(output, '1\nkept\nfree\nnfs\nforeign\n');
});
