#!/bin/bash
# The file of one copy, and the mounts of its DRBD device. Arguments: an action, the volume's folder, the device, and what
# the action needs. No action waits for a frozen device.
set -eu
action=$1 folder=$2 device=$3
shift 3
file=$folder/_copy

# Argument: a process's file mountinfo.
has_mount() { grep -qsF " $device " "$1"; }

# The last unmount writes the file system, so it runs in the background. Arguments: options of umount.
unmount() {
  local target
  while IFS= read -r target; do
    setsid umount --no-canonicalize --internal-only "$@" "$(printf %b "$target")" </dev/null &>/dev/null &
  done < <(awk -v device="$device" '{ for (i = 7; i < NF; i++) if ($i == "-" && $(i + 2) == device) print $5 }' \
    /proc/self/mountinfo | sed 's/\\/\\0/g')
}

# Arguments: a condition. Fails unless it holds within 3 s.
await() {
  for _ in {1..150}; do
    ! "$@" || return 0
    sleep 0.02
  done
  return 1
}
is_unmounted() { ! has_mount /proc/self/mountinfo; }
is_idle() { [ -z "$(jobs -r)" ]; }

case $action in
# Argument: the size in bytes.
create)
  rm -f "$file"
  (umask 077; : >"$file")
  [ "$(stat -f -c %T "$file")" != btrfs ] || chattr +C "$file"
  fallocate -l "$1" "$file" || { rm -f "$file"; exit 1; }
  sync "$file"
  ;;
# Argument: the size in bytes.
reserve)
  before=$(stat -c %s "$file")
  # After a failure, fallocate keeps what it got.
  fallocate -l "$1" "$file" || { truncate -s "$before" "$file"; exit 1; }
  fallocate -l $(((($1 >> 35) + 2) << 20)) "$folder/copy.meta"
  [ "$1" -gt "$before" ] || exit 0
  sync "$file" "$folder/copy.meta"
  for part in "$file" "$folder/copy.meta"; do
    for loop in $(losetup --noheadings --output NAME --associated "$part"); do losetup --set-capacity "$loop"; done
  done
  ;;
close)
  unmount
  await is_idle || :
  ;;
# Argument: the parent of the containers' cgroups.
kill)
  # First, so that no container can start with it any more.
  unmount --lazy
  await is_unmounted || { echo "$device is still mounted" >&2; exit 1; }
  # The clients of its NFS server get no more answers, and repeat their writes with the next one.
  link=${folder##*/}
  link=tsdisk${link:0:9}
  [ ! -e "/sys/class/net/$link" ] || ip link delete dev "$link"
  # A killed process that waits for a frozen write stays in the list, but it never returns to its program.
  killed=' '
  while :; do
    found=
    for path in $(grep -lsF " $device " /proc/[0-9]*/mountinfo); do
      pid=${path//[^0-9]/}
      [[ $killed != *" $pid "* ]] && grep -qsE ":${1%/}/[a-z0-9]{25}\." "/proc/$pid/cgroup" || continue
      kill -KILL "$pid" 2>/dev/null || :
      killed+="$pid " found=yes
    done
    [ -n "$found" ] || break
  done
  ;;
esac
