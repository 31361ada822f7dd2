#!/bin/bash
# Tests the Debian package as a user would, on three Debian hosts with systemd: install, 'tsctl init' and 'join', a service,
# a reboot of all hosts, and a purge, after which the first host is compared with its initial state. Needs root and
# debootstrap: scripts/try-package.sh [PACKAGE]
# Each host is a Debian root in /var/tmp/tessera-package, started in the namespaces of a lab host.
set -eu
cd "$(dirname "$0")/.."
package=$(realpath "${1:-$(ls -t build/tessera_*_amd64.deb | head -n 1)}")
work=/var/tmp/tessera-package
hosts='1 2 3'
node_modules/.bin/node scripts/make-image.ts
mkdir -p "$work"

say() { echo "== $*"; }
lab() { bin/tsctl lab "$1" --name package "${@:2}"; }
child_of() { pgrep -P "$1" | head -n 1; }
# The first process of the lab's host $1.
lab_host() { child_of "$(pgrep -o -f "tessera-lab:package/host$1 ")"; }

# Runs a command on Debian host $1.
on() {
  nsenter --target "$(cat "$work/$1.pid")" --all env -C / -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
    LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive "${@:2}"
}

# Repeats a command for up to two minutes until it succeeds.
wait_for() {
  for _ in $(seq 240); do
    if "$@" >/dev/null 2>&1; then return; fi
    sleep 0.5
  done
  echo "failed for two minutes: $*" >&2
  return 1
}

# The first process of a Debian host. /dev is a new file system, so that systemd leaves this machine's alone.
cat >"$work/init" <<'END'
set -eu
root=$1
mount --make-rprivate /
mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
mount -t sysfs sysfs "$root/sys"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
mkdir "$root/dev/pts" "$root/dev/shm" "$root/dev/net"
for node in null:1:3 zero:1:5 full:1:7 random:1:8 urandom:1:9 tty:5:0 fuse:10:229 net/tun:10:200; do
  IFS=: read -r name major minor <<<"$node"
  mknod -m 666 "$root/dev/$name" c "$major" "$minor"
done
mount -t devpts -o newinstance,ptmxmode=0666 devpts "$root/dev/pts"
ln -s pts/ptmx "$root/dev/ptmx"
ln -s /proc/self/fd "$root/dev/fd"
cd "$root"
mkdir -p .old
pivot_root . .old
umount -l /.old
rmdir /.old
exec env -i container=other PATH=/usr/sbin:/usr/bin:/sbin:/bin /sbin/init
END

# Starts Debian host $1 in the cgroups and namespaces of the lab's host.
boot() {
  lab exec "host$1" -- unshare --mount --uts --ipc --pid --cgroup --fork --kill-child \
    bash "$work/init" "$work/$1" >>"$work/$1.console" 2>&1 </dev/null &
  disown
  wait_for pgrep -o -f "^unshare .*init $work/$1$"
  sleep 1
  child_of "$(pgrep -o -f "^unshare .*init $work/$1$")" >"$work/$1.pid"
  # Degraded: some Debian units need hardware.
  wait_for on "$1" sh -c 'systemctl is-system-running | grep -E "running|degraded"'
}

# Resets the network sysctls as a reboot would; they belong to the lab host and so survive it.
reset_settings() {
  nsenter --target "$(lab_host "$1")" --all sh -c '
    echo 0 >/proc/sys/net/ipv6/conf/all/forwarding
    echo 1 >/proc/sys/net/ipv6/conf/all/accept_ra'
}

# Stops tesserad on lab host $1; the packaged one replaces it.
clear_host() {
  nsenter --target "$(lab_host "$1")" --all sh -c '
    daemon=$(cat /run/lab/tesserad.pid)
    kill "$(awk "/^PPid/ {print \$2}" "/proc/$daemon/status")" "$daemon"'
}

# What the package could leave on host $1: files, rules, links, mounts, control groups and kernel settings. Not listed are
# containerd's records, the empty folder /run/netns, and root's tsctl files.
list_state() {
  on "$1" sh -c '
    find / -xdev \( -path /proc -o -path /sys -o -path /var/log -o -path /var/lib/apt -o -path /var/cache \
      -o -path /var/lib/dpkg -o -path /var/lib/systemd -o -path /var/lib/containerd -o -path /tmp \
      -o -path /root/.cache -o -path /root/.config -o -path /run/netns \
      -o -path "/var/tmp/systemd-*" \) -prune -o -print
    nft list ruleset
    ip -brief link | sed "s/@.*//" | awk "{print \$1}"
    awk "{print \$5}" /proc/self/mountinfo
    find /sys/fs/cgroup -type d | grep -v "\.service\|\.scope\|\.slice\|\.mount\|\.socket"
    grep -r . /proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv4/conf/all /proc/sys/net/ipv4/conf/default \
      /proc/sys/net/ipv6/conf/all /proc/sys/net/bridge /proc/sys/fs/inotify 2>/dev/null' | sort -u
}

show_answers() {
  wait_for on 1 sh -c 'tsctl service ls | grep 3/3'
  on 1 tsctl service ps web
  for n in $hosts; do
    say "host $n: $(on "$n" bash -c 'exec 3<>/dev/tcp/127.0.0.1/8080; printf "GET / HTTP/1.0\r\n\r\n" >&3; head -n 1 <&3')"
  done
}

stop() {
  lab down >/dev/null 2>&1 || :
  for n in $hosts; do rm -rf "${work:?}/$n"; done
}
trap stop EXIT

if [ ! -e "$work/base.done" ]; then
  say 'Debian: bootstrap'
  depends=$(dpkg-deb -f "$package" Depends | sed 's/([^)]*)//g; s/ | [a-z]*//g; s/ //g')
  debootstrap --variant=minbase --include="systemd-sysv,dbus,$depends" bookworm "$work/base" >/dev/null
  touch "$work/base.done"
fi
lab up --hosts 3 --no-cluster >/dev/null
for n in $hosts; do
  cp -a "$work/base" "$work/$n"
  cp "$package" build/busybox.tar "$work/$n/root/"
  echo "deb$n" >"$work/$n/etc/hostname"
  clear_host "$n"
  boot "$n"
done
list_state 1 >"$work/before"

say 'apt install, init, join'
for n in $hosts; do
  on "$n" sh -c "apt-get install -y --no-install-recommends /root/$(basename "$package")" | tail -n 1
  wait_for on "$n" systemctl is-active tesserad
done
address=$(on 1 ip -4 -brief address show eth0 | awk '{ sub("/.*", "", $3); print $3 }')
on 1 tsctl init --advertise-addr "$address" >/dev/null
for n in 2 3; do
  on "$n" tsctl join --token "$(on 1 tsctl join-token worker -q)" "$address:7377"
done
on 1 tsctl image load -i /root/busybox.tar >/dev/null
on 1 tsctl service create -q --name web --replicas 3 --publish 8080:80 web:latest
show_answers

say 'reboot'
for n in $hosts; do on "$n" systemctl reboot || :; done
is_off() { ! kill -0 "$(cat "$work/$1.pid")"; }
for n in $hosts; do
  wait_for is_off "$n"
  # unshare re-raises the reboot signal, which may be ignored here.
  pkill -KILL -f "^unshare .*init $work/$n$" || :
done
for n in $hosts; do
  reset_settings "$n"
  boot "$n"
done
show_answers

say 'purge'
on 1 apt-get purge -y tessera | tail -n 2
list_state 1 >"$work/after"
if diff "$work/before" "$work/after"; then say 'nothing is left'; fi
