#!/bin/sh
# Installs the dependencies of Tessera on Debian 12: Debian packages and the npm packages of the lock file, including the
# pinned Node. Idempotent. Usage: setup.sh [tests|check|browser|hosts|site], where 'tests' adds what tests, demo and benchmarks
# need, 'check' what 'make check' needs, 'browser' what the long tests and the benchmark of the dashboard need, 'hosts' what 'make test-hosts' needs,
# and 'site' the generator of 'make site'.
set -eu
cd "$(dirname "$0")/.."

mode=${1-}
started=$(date +%s)
say() { echo "setup: $*"; }

to_run="
containerd containerd
runc runc
ip iproute2
nft nftables
conntrack conntrack
rsync rsync
btrfs btrfs-progs
mkfs.ext4 e2fsprogs
haproxy haproxy
keepalived keepalived
arping iputils-arping
ping iputils-ping"
to_test="
crun crun
restic restic
patchelf patchelf
etcd etcd-server
etcdctl etcd-client
busybox busybox-static
unshare util-linux
tini-static tini
sysctl procps
systemd-analyze systemd
docker-registry docker-registry
buildah buildah
promtool prometheus
htpasswd apache2-utils
openssl openssl
redis-server redis-server
redis-cli redis-tools
prometheus-redis-exporter prometheus-redis-exporter
pg_lsclusters postgresql
nginx nginx
h2load nghttp2-client
pebble pebble
knotd knot
named bind9
dig bind9-dnsutils
wg wireguard-tools
wireguard-go wireguard-go
tcpdump tcpdump
networkctl systemd
shellcheck shellcheck
ssh openssh-client
sshd openssh-server
curl curl
dockerd docker.io"
[ "${1-}" = tests ] || to_test=
[ "${1-}" != check ] || to_run="$to_run
shellcheck shellcheck"
[ "${1-}" != browser ] || to_run="$to_run
chromium chromium"
[ "${1-}" != hosts ] || to_run="$to_run
qemu-system-x86_64 qemu-system-x86
qemu-img qemu-utils
mmdebstrap mmdebstrap
ssh openssh-client
curl curl
busybox busybox-static"

missing() {
  echo "$to_run$to_test" | while read -r command package; do
    [ -z "$command" ] || command -v "$command" >/dev/null 2>&1 || echo "$package"
  done
  # For Node.
  /sbin/ldconfig -p | grep -Fq libatomic.so.1 || echo libatomic1
  # For screenshots.
  [ "$mode" != browser ] || for package in fonts-inter fonts-jetbrains-mono; do
    dpkg -s "$package" >/dev/null 2>&1 || echo "$package"
  done
  [ -n "$to_test" ] || return 0
  # The demo's image needs a statically linked busybox, and the counter chart's image needs Flask and the Redis client.
  for package in busybox-static python3-flask python3-redis; do
    dpkg -s "$package" >/dev/null 2>&1 || echo "$package"
  done
}

# Services that start at boot.
enabled() {
  systemctl --root=/ list-unit-files --state=enabled --type=service,socket --no-legend 2>/dev/null |
    cut -d' ' -f1
}

# Keep Debian from starting the services of the installed packages.
guard=/usr/sbin/policy-rc.d
made_guard=
unguard() { [ -z "$made_guard" ] || rm -f "$guard"; }
trap unguard EXIT INT TERM

packages=$(missing | sort -u | tr '\n' ' ')
if [ -z "${packages% }" ]; then
  say "Debian packages: up to date"
else
  say "Debian packages: installing $packages"
  if [ "$(id -u)" -ne 0 ]; then
    echo "setup: installing Debian packages requires root: run 'make setup' as root" >&2
    exit 1
  fi
  if [ ! -e "$guard" ]; then
    printf '#!/bin/sh\nexit 101\n' >"$guard"
    chmod 755 "$guard"
    made_guard=yes
  fi
  DEBIAN_FRONTEND=noninteractive
  export DEBIAN_FRONTEND
  before=$(enabled)
  log=$(mktemp)
  install() {
    apt-get update -qq >"$log" 2>&1 &&
      apt-get install -y -qq -o DPkg::Lock::Timeout=120 --no-install-recommends $packages >>"$log" 2>&1
  }
  # Retry once, in case of a mirror problem.
  if ! install </dev/null && ! install </dev/null; then
    tail -20 "$log" >&2
    echo "setup: apt-get failed: see $log" >&2
    exit 1
  fi
  rm -f "$log"
  unguard
  made_guard=
  # Do not start them at boot either.
  for unit in $(enabled); do
    echo "$before" | grep -Fqx "$unit" || systemctl --root=/ disable "$unit" >/dev/null 2>&1 || :
  done
  say "Debian packages: installed in $(($(date +%s) - started)) s"
fi

# Installs the packages of FOLDER's lock file, unless they are current and PROGRAM is among them. Usage: NAME FOLDER PROGRAM.
npm_packages() (
  cd "$2"
  stamp=node_modules/.lock-of-this-tree
  now=$(date +%s)
  wanted=$(sha256sum <package-lock.json | cut -d' ' -f1)
  if [ "$(cat "$stamp" 2>/dev/null || :)" = "$wanted" ] && [ -x "node_modules/.bin/$3" ]; then
    say "$1: up to date"
  else
    say "$1: installing"
    npm ci --no-audit --no-fund --loglevel=error </dev/null ||
      npm ci --no-audit --no-fund --loglevel=error </dev/null
    echo "$wanted" >"$stamp"
    say "$1: installed in $(($(date +%s) - now)) s"
  fi
)
npm_packages 'npm packages' . node
[ "$mode" != site ] || npm_packages 'npm packages of the site' site rspress

node_modules/.bin/node -e '
  const major = Number(process.versions.node.split(".")[0]);
  if (major >= 26) process.exit(0);
  console.error(`setup: node_modules/.bin/node is ${process.version}, not 26: remove node_modules and try again`);
  process.exit(1);'
[ ! -d /run/systemd/system ] || systemctl is-active --quiet containerd ||
  say "containerd is not running: tesserad needs 'systemctl enable --now containerd'"
say "done in $(($(date +%s) - started)) s: $(node_modules/.bin/node --version) in node_modules"
