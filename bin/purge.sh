# shellcheck shell=sh disable=SC2154
# Removes what Tessera has created on this host; sourced by 'tsctl leave --purge' and part of 'apt purge'. Callers set
# $data, $run, $socket, $namespace, $groups and $volumes ('keep' or 'delete').

note() { echo "tessera: $*" >&2; }

# deleted KIND NAMES: prints what was deleted, if anything.
deleted() { [ -z "$2" ] || echo "Deleted $1: $(echo $2)"; }

# stop_daemon PID
stop_daemon() {
  if [ -d /run/systemd/system ] &&
    [ "$(systemctl show --property MainPID --value tesserad.service)" = "$1" ]; then
    systemctl stop tesserad.service
  else
    kill "$1" 2>/dev/null || :
    tries=0
    while kill -0 "$1" 2>/dev/null && [ $((tries += 1)) -le 100 ]; do sleep 0.1; done
  fi
}

remove_containers() {
  ctr() { command ctr --address "$socket" --namespace "$namespace" "$@"; }
  if [ ! -S "$socket" ] || ! ctr version >/dev/null 2>&1; then
    note "containerd is not responding: images and container records in its namespace '$namespace' were not removed"
    return
  fi
  for id in $(ctr tasks ls -q); do ctr tasks rm --force "$id" >/dev/null 2>&1 || :; done
  containers=$(ctr containers ls -q)
  for id in $containers; do ctr containers rm "$id" >/dev/null 2>&1 || :; done
  deleted containers "$containers"
  for id in $(ctr leases ls -q); do ctr leases rm "$id" >/dev/null 2>&1 || :; done
  images=$(ctr images ls -q)
  # --sync waits until layers and snapshots are deleted.
  [ -z "$images" ] || ctr images rm --sync $images >/dev/null 2>&1 || :
  deleted images "$images"
  for id in $(ctr content ls -q); do ctr content rm "$id" >/dev/null 2>&1 || :; done
  # Containers stopped by a reboot leave empty directories.
  rmdir "/var/lib/containerd/io.containerd.runtime.v2.task/$namespace"/* 2>/dev/null || :
  # crun keeps compiled seccomp filters here.
  rm -rf "/run/containerd/runc/$namespace/.cache"
  rmdir "/run/containerd/runc/$namespace" "/run/containerd/io.containerd.runtime.v2.task/$namespace" \
    "/var/lib/containerd/io.containerd.runtime.v2.task/$namespace" 2>/dev/null || :
  ctr namespaces rm "$namespace" >/dev/null 2>&1 ||
    [ -z "$(ctr namespaces ls -q | grep -Fx "$namespace")" ] ||
    note "containerd's namespace '$namespace' is not empty: see 'ctr -n $namespace snapshots ls'"
}

remove_addresses() {
  [ -e "$run/addresses/floating.sh" ] || return 0
  if [ -d /run/systemd/system ] && [ "$run" = /run/tessera ]; then
    systemctl stop tessera-addresses.service 2>/dev/null || :
    systemctl reset-failed tessera-addresses.service 2>/dev/null || :
  fi
  bash "$run/addresses/floating.sh" stop || :
  bash "$run/addresses/floating.sh" route || :
}

remove_proxy() {
  [ -d "$run/proxy" ] || return 0
  if [ -d /run/systemd/system ] && [ "$run" = /run/tessera ]; then
    systemctl stop tessera-proxy.service 2>/dev/null || :
    # dpkg has deleted the unit's file by now, so systemd takes HAProxy's exit code for a failure.
    systemctl reset-failed tessera-proxy.service 2>/dev/null || :
  fi
  pid=$(cat "$run/proxy/haproxy.pid" 2>/dev/null) || :
  ! grep -qsF "$run/proxy/haproxy.cfg" "/proc/$pid/cmdline" || kill "$pid" || :
  umount --lazy "$run/proxy" 2>/dev/null || :
}

remove_networks() {
  if command -v ip >/dev/null; then
    found=
    for path in /run/netns/ts-*; do
      [ ! -e "$path" ] || { ip netns delete "${path##*/}" && found="$found ${path##*/}"; } || :
    done
    deleted 'network namespaces' "$found"
    found=
    for table in 24789 24790; do
      while ip -6 rule delete table "$table" 2>/dev/null; do :; done
      ip -6 route flush table "$table" 2>/dev/null || :
    done
    for link in $(ip -o link | sed 's/^[0-9]*: \([^:@]*\).*/\1/'); do
      case $link in
      tessera0 | tswg[01] | tsdisk0 | ts[bv]???????????? | te[0-9a-f]???????????? | ts????????????)
        # Deleting one end of a pair deletes the other one too.
        ! ip link delete dev "$link" 2>/dev/null || found="$found $link"
        ;;
      esac
    done
    deleted 'network interfaces' "$found"
  fi
  rm -f /run/wireguard/tswg[01].sock
  ! command -v nft >/dev/null || remove_rules
}

# Tessera's tables, and its chains in the tables of other firewalls.
remove_rules() {
  nft list tables | while read -r _ family name; do
    case $name in
    tessera | tessera_overlay | tessera_mesh | tessera_fast | tessera_user | tessera_addresses | tessera_volumes)
      ! nft delete table "$family" "$name" || deleted 'nftables table' "$family $name"
      ;;
    esac
  done
  nft -a list ruleset 2>/dev/null | awk '
    $1 == "table" { table = $2 " " $3 }
    $1 == "chain" { chain = $2 }
    $1 == "chain" && $2 ~ /^TESSERA-/ { own[++count] = table " " chain }
    /jump TESSERA-/ { print "delete rule " table " " chain " handle " $NF }
    END {
      for (i = 1; i <= count; i++) print "flush chain " own[i] "\ndelete chain " own[i]
    }' | while read -r line; do nft "$line" || :; done
  for tool in iptables-legacy ip6tables-legacy; do
    command -v "$tool" >/dev/null || continue
    "$tool-save" 2>/dev/null | awk '
      /^\*/ { table = $0 "\n"; end = "" }
      /^:TESSERA-/ { name = substr($1, 2); end = end "-F " name "\n-X " name "\n" }
      /^-A .* TESSERA-/ && $2 !~ /^TESSERA-/ { sub(/^-A/, "-D"); table = table $0 "\n" }
      /^COMMIT/ && end != "" { print table end "COMMIT" }' | "$tool-restore" --noflush || :
  done
}

remove_groups() {
  for top in /sys/fs/cgroup /sys/fs/cgroup/*; do
    # Other programs may use the same parent group, so match only container groups (ID.main).
    for group in "$top${groups%/}"/?????????????????????????.* "$top/tessera-wireguard" \
      "$top/system.slice/tesserad.service"; do
      [ -d "$group" ] || continue
      # Containers are still running if containerd did not respond. PID 0 is a process in another PID namespace, and
      # 'kill 0' would signal this script's own process group.
      find "$group" -name cgroup.procs -exec cat {} + | grep -vx 0 | xargs -r kill -KILL 2>/dev/null || :
      # In version 1, a frozen process does not exit until it is thawed.
      [ ! -e "$group/freezer.state" ] || echo THAWED >"$group/freezer.state" || :
      # A group is busy until its processes have exited.
      for _ in 1 2 3 4 5 6 7 8 9 10; do
        find "$group" -depth -type d -exec rmdir {} + 2>/dev/null || :
        [ -d "$group" ] || break
        sleep 0.1
      done
    done
    [ "${groups%/}" = "" ] || ! rmdir "$top$groups" 2>/dev/null || deleted cgroup "$top$groups"
  done
}

# Restores the values saved by /usr/lib/tessera/bin/save-sysctls.
restore_sysctls() {
  [ -e "$run/sysctls" ] || return 0
  while read -r name value; do
    file=/proc/sys/net/$name
    [ -e "$file" ] && [ "$(cat "$file")" != "$value" ] || continue
    case $name in
    */ip_forward | */forwarding | */all/accept_redirects)
      # Docker and libvirt have bridges, need forwarding, and enable it only when they start.
      [ -z "$(ip -o link show type bridge 2>/dev/null)" ] || continue
      ;;
    esac
    ! echo "$value" >"$file" || echo "Restored $file: $value"
  done <"$run/sysctls"
}

remove_profile() {
  profiles=/sys/kernel/security/apparmor
  ! grep -qs '^tessera-default ' $profiles/profiles || printf tessera-default >$profiles/.remove || :
}

# remove_from DIRECTORY STANDARD NAMES...: removes everything from the standard directory, but only Tessera's files
# from a custom one.
remove_from() {
  directory=$1 standard=$2 spared=
  shift 2
  [ "$volumes" = delete ] || spared=volumes
  if [ "$directory" = "$standard" ]; then
    find "$directory" -mindepth 1 -maxdepth 1 ! -name "$spared" -exec rm -rf --one-file-system {} + || :
  else
    for name; do
      [ "$name" = "$spared" ] || rm -rf --one-file-system "${directory:?}/$name"
    done
  fi
  if rmdir "$directory" 2>/dev/null; then
    deleted directory "$directory"
  elif [ -d "$directory" ]; then
    echo "Kept in $directory: $(ls -A "$directory" | paste -sd ' ')"
  fi
}

# Arguments: a command, which gets the folder and the minor of each copy of a volume that DRBD has.
each_copy() {
  for file in "$run"/copies/*/minor; do
    [ ! -e "$file" ] || "$1" "${file%/*}" "$(cat "$file")" 2>/dev/null || :
  done
}

# No container can exit while its writes are frozen. They succeed when the freeze ends, so the containers are killed first.
thaw_copy() {
  grep -qE "^ *$2: cs:.* [C ] s" /proc/drbd || return 0
  read -r _ own other <"$1/peer" && drbdsetup disconnect "$own" "$other" --force=yes
  for path in $(grep -lsF " /dev/drbd$2 " /proc/[0-9]*/mountinfo); do
    ! grep -qsE '/[a-z0-9]{25}\.' "${path%/*}/cgroup" || kill -KILL "$(echo "$path" | tr -dc 0-9)"
  done
  drbdsetup resume-io "$2"
}

remove_copy() {
  umount --all-targets "/dev/drbd$2"
  drbdsetup down "tessera-${1##*/}" && deleted 'DRBD device' "drbd$2"
  rm -f "/run/drbd/drbd-minor-$2.conf" "/run/drbd/drbd-resource-tessera-${1##*/}.conf"
}

# The clients of this host's NFS servers get no more answers, before any freeze ends.
cut_shares() {
  for folder in /run/tessera/shares/*; do
    ip link delete dev "tsdisk$(printf %.9s "${folder##*/}")" || :
    nft delete table netdev "tessera_share_${folder##*/}" || :
  done 2>/dev/null
}

# No container can exit while it has unwritten data for a server that is gone. This makes such requests fail.
abort_mounts() {
  for point in $(grep -o '/run/tessera/shares/[a-z0-9]*/mount\.[0-9]*' /proc/self/mountinfo); do
    mkdir -p "${point%/*}/abort"
    timeout -s KILL 5 mount --internal-only --no-canonicalize --bind "$point" "${point%/*}/abort" || continue
    umount --internal-only --no-canonicalize --force --lazy "${point%/*}/abort" || :
  done
}

# Never recursive: what is still mounted is a volume's data.
remove_shares() {
  for folder in /run/tessera/shares/*; do
    [ ! -e "$folder/nfsd/threads" ] || echo 0 >"$folder/nfsd/threads" || :
    for path in "$folder"/*; do
      timeout -s KILL 10 umount --internal-only --no-canonicalize --force --lazy "$path" || :
      rmdir "$path" || :
    done
    rm -f "$folder/net" "$folder/served" || :
    rmdir "$folder" /run/tessera/shares || :
  done 2>/dev/null
}

# The file systems of volumes with a size, also of those that are kept. The kernel frees their loop devices.
unmount_disks() {
  for path in "$data"/volumes/.cluster/*/*.mount; do
    if mountpoint -q "$path" && ! umount "$path" 2>/dev/null; then
      note "$path is still in use: its loop device is freed when the last program has closed its files"
      sync -f "$path" || :
      umount --lazy "$path" || :
    fi
    rmdir "$path" 2>/dev/null || :
  done
}

remove_files() {
  umount "$data/image" "$run/secrets" 2>/dev/null || :
  # Subpaths lead into volumes: they are unmounted, and never deleted recursively.
  for path in "$run"/subpaths/*/* "$data"/tasks/*/scratch/*; do
    umount --lazy --internal-only "$path" 2>/dev/null || :
  done
  rm -df "$run"/subpaths/*/* "$run"/subpaths/* "$run/subpaths" 2>/dev/null || :
  unmount_disks
  [ ! -d "$data" ] || remove_from "$data" /var/lib/tessera agent agent.key certificates first.bin image join.json keys.json logs node.json \
    pid raft tasks volumes
  [ ! -d "$run" ] || remove_from "$run" /run/tessera addresses copies networks.json proxy secrets sysctls tessera.sock
  rm -rf --one-file-system /var/cache/tessera
}

remove_all() {
  remove_addresses
  remove_proxy
  cut_shares
  each_copy thaw_copy
  while [ -d /run/tessera/shares ] && kill -0 $$; do abort_mounts; sleep 0.5; done 2>/dev/null &
  aborting=$!
  remove_containers
  kill "$aborting" 2>/dev/null || :
  remove_shares
  each_copy remove_copy
  remove_networks
  remove_groups
  restore_sysctls
  remove_profile
  remove_files
}
