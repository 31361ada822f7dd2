# shellcheck shell=bash
# Functions for scripts that run on a machine. They ask the kernel and not Tessera.
export LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive

# pid_of ROLE: the oldest process of a container with ROLE in its environment.
pid_of() {
  grep -lsxz "ROLE=$1" /proc/[0-9]*/environ | cut -d/ -f3 | sort -n | head -n 1 | grep . ||
    { echo "no container has ROLE=$1" >&2; return 1; }
}

# in_network ROLE COMMAND...: runs a program of the host in the container's network namespace.
in_network() { nsenter --target "$(pid_of "$1")" --net "${@:2}"; }

# resolve ROLE NAME: the IPv4 address that the container gets for a name.
resolve() {
  local answer
  answer=$(nsenter --target "$(pid_of "$1")" --net --mount /bin/nslookup -type=a -timeout=60 "$2." 2>&1) || :
  sed -n 's/^Address: \([0-9.]*\)$/\1/p' <<<"$answer" | grep . || { echo "$answer" >&2; return 1; }
}

# cgroup_file ROLE FILE
cgroup_file() { cat "/sys/fs/cgroup$(cut -d: -f3 "/proc/$(pid_of "$1")/cgroup")/$2"; }

# Files, rules, devices, mounts, control groups and kernel settings. Left out are the records of apt, systemd and
# containerd, root's tsctl files, and what a reboot changes by itself.
list_state() {
  find /etc /opt /root /srv /usr /var -xdev \( -path /var/log -o -path /var/lib/apt -o -path /var/cache/apt \
    -o -path /var/lib/dpkg -o -path /var/lib/systemd -o -path /var/lib/containerd -o -path /var/tmp \
    -o -path /var/backups -o -path /var/cache/debconf -o -path /root/.cache -o -path /root/.config \) -prune -o -print
  find /run -xdev -ipath '*tessera*' -o -path '/run/netns/*' -o -path '/run/containerd/s/*'
  nft list ruleset
  ls /sys/class/net
  ip -4 rule
  ip -6 rule
  findmnt --list --noheadings --output TARGET | grep -v '^/run/\(netns$\|user/\|credentials/\)'
  find /sys/fs/cgroup -type d -ipath '*tessera*'
  grep tessera /sys/kernel/security/apparmor/profiles || :
  grep -rs . /proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv[46]/conf || :
}
