#!/bin/sh
# The init process of a lab host. It mounts /run, /sys, cgroups and data directories, configures the network, and then
# supervises containerd and tesserad. Killing it is equivalent to a power failure: the kernel kills all processes in
# its PID namespace, and the mounts and the network are removed with their namespaces.
#
# Arguments: marker, host name, directory of the host, hosts file, address with prefix length, gateway, IPv6 address
# with prefix length, path of tesserad (empty = none), arguments of tesserad.
set -eu
name=$2 dir=$3 hosts=$4 address=$5 gateway=$6 address6=$7 tesserad=$8
shift 8
mount --make-rprivate /
hostname "$name"
mount -t proc proc /proc
# tesserad ignores PATH: it searches the system's folders, and this one first.
[ -z "$TESSERA_LAB_PATH" ] || mount --bind "$TESSERA_LAB_PATH" /usr/local/sbin
unset TESSERA_LAB_PATH

# Mount /sys for this network namespace, and the cgroup hierarchies for this cgroup namespace.
cgroups=$(while read -r _ _ _ _ at _ rest; do
  case $at in /sys/fs/cgroup*) echo "$at ${rest#*- }" ;; esac
done </proc/self/mountinfo)
mount -t sysfs sysfs /sys
echo "$cgroups" | while read -r at type _ options; do
  case $type in
  tmpfs)
    mount -t tmpfs -o mode=755 tmpfs "$at"
    ;;
  cgroup)
    mkdir -p "$at"
    mount -t cgroup -o "$(echo ",$options," | sed 's/,rw,/,/; s/^,//; s/,$//')" cgroup "$at"
    base=${at##*/}
    for one in $(echo "$base" | tr , ' '); do
      [ -e "/sys/fs/cgroup/$one" ] || ln -s "$base" "/sys/fs/cgroup/$one"
    done
    ;;
  cgroup2)
    # Only one version: crun fails if both are mounted.
    [ "$at" = /sys/fs/cgroup ] || continue
    mkdir -p "$at"
    mount -t cgroup2 cgroup2 "$at"
    # A group that delegates controllers must not contain processes.
    mkdir -p "$at/init"
    for pid in $(cat "$at/cgroup.procs"); do echo "$pid" >"$at/init/cgroup.procs" || :; done
    for one in $(cat "$at/cgroup.controllers"); do
      echo "+$one" >"$at/cgroup.subtree_control" || :
    done
    ;;
  esac
done

mkdir -p /var/lib/containerd /var/lib/tessera
mount --bind "$dir/containerd" /var/lib/containerd
mount --bind "$dir/tessera" /var/lib/tessera
mount --bind "$hosts" /etc/hosts
mount --bind "$dir/run" /run
mkdir -p /run/lock /run/lab /run/tessera
mount --bind /run/lock /var/lock 2>/dev/null || :

ip link set lo up
tries=0
until ip link show eth0 >/dev/null 2>&1; do
  tries=$((tries + 1))
  [ $tries -lt 1000 ] || { echo "timed out waiting for eth0"; exit 1; }
  sleep 0.02
done
ip address add "$address" dev eth0
ip link set eth0 up
ip route add default via "$gateway"
sysctl -q -w net.ipv4.ip_forward=1 net.ipv6.conf.all.disable_ipv6=0 2>/dev/null || :
ip -6 address add "$address6" dev eth0 nodad || :

cat >/run/lab/containerd.toml <<'END'
version = 2
oom_score = 0
disabled_plugins = [
  "io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt",
  "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs",
  "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.devmapper",
]
END

# As the package's units do, give the daemons ten times the share of all containers, and protected memory. The proxy is
# a child of tesserad. Each machine has only some of these files.
protect() {
  for top in /sys/fs/cgroup /sys/fs/cgroup/cpu /sys/fs/cgroup/blkio; do
    [ -e "$top/cgroup.procs" ] || continue
    mkdir -p "$top/$1"
    for setting in cpu.weight=1000 cpu.shares=10240 io.weight=1000 io.bfq.weight=1000 blkio.bfq.weight=1000 "memory.min=$2"; do
      [ ! -e "$top/$1/${setting%=*}" ] || echo "${setting#*=}" >"$top/$1/${setting%=*}" || :
    done
    echo 0 >"$top/$1/cgroup.procs" || :
  done
}

# Restarts a daemon when it exits.
keep() {
  daemon=$1
  protect "$daemon" "$2"
  shift 2
  while :; do
    "$@" &
    echo $! >"/run/lab/$daemon.pid"
    wait $! || :
    sleep 0.5
  done
}
# The logs pass through pipes, so that a busy disk does not block the daemons.
keep containerd 96M containerd --config /run/lab/containerd.toml 2>&1 | cat >>"$dir/containerd.log" &
[ -z "$tesserad" ] || keep tesserad 288M "$tesserad" "$@" 2>&1 | cat >>"$dir/tesserad.log" &
: >/run/lab/booted
while :; do wait || :; done
