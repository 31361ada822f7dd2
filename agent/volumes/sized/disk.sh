#!/bin/bash
# The file system in a volume's disk. Arguments: an action, btrfs or ext4, the file, and what the action needs.
# Nothing may discard blocks: the file would get holes, and a full host would turn the file system read-only.
set -eu
action=$1 type=$2 file=$3

# Argument: the size in bytes.
format() {
  if [ "$type" = ext4 ]; then
    mkfs.ext4 -q -F -m 0 -b 4096 -T default -E nodiscard "$file"
  else
    # A small file system would have its space fixed to either data or metadata too early.
    mixed=()
    [ "$1" -gt $((1 << 30)) ] || mixed=(--mixed)
    mkfs.btrfs -q -f -K -m single -d single "${mixed[@]}" "$file"
  fi
}

# Argument: the size in bytes. A secondary grows its own file, when it is told to or before it connects.
grow_mirror() {
  local meta=${file%/*}/copy.meta minor=${device#/dev/drbd} flags=(--assume-clean=yes)
  fallocate -l $(((($1 >> 35) + 2) << 20)) "$meta"
  for loop in $(losetup -n -O NAME -j "$file"; losetup -n -O NAME -j "$meta"); do losetup --set-capacity "$loop"; done
  ! grep -qE "^ *$minor: cs:(StandAlone|WFConnection)" /proc/drbd || flags+=(--assume-peer-has-space=yes)
  for _ in {1..10}; do
    drbdsetup resize "$minor" "${flags[@]}"
    [ "$(blockdev --getsize64 "$device")" -lt $(($1 >> 12 << 12)) ] || return 0
    sleep 0.5
  done
  echo "the second copy has not grown: see 'tsctl volume inspect --pretty'" >&2
  return 1
}

case $action in
# Argument: the size in bytes.
create)
  (umask 077; : >"$file")
  # With copy-on-write, the host's btrfs would need new space for every write.
  [ "$(stat -f -c %T "$file")" != btrfs ] || chattr +C "$file"
  fallocate -l "$4" "$file"
  format "$4"
  fallocate -l "$4" "$file"
  ;;
# For a DRBD device, with the folder `data`. Argument: a mount point.
format)
  format "$(blockdev --getsize64 "$file")"
  mkdir -p "$4"
  make=(mkdir) options=nodiscard,noinit_itable
  [ "$type" = ext4 ] || make=(btrfs -q subvolume create) options=nodiscard
  unshare --mount bash -ec 'mount -t "$1" -o "$2" "$3" "$4"; "${@:5}" "$4/data"; umount "$4"' - \
    "$type" "$options" "$file" "$4" "${make[@]}"
  ;;
# Argument: the mount point. mount reuses the file's loop device if it has one, and the kernel frees it at the end.
mount)
  options=noatime,nodiscard
  [ -b "$file" ] || options+=,loop
  # Zeroing the tables of inodes would discard them. With checksums it is not needed.
  [ "$type" != ext4 ] || options+=,noinit_itable
  # By default ext4 goes on writing after an error, and nobody learns of the damage.
  [ "$type" != ext4 ] || options+=,errors=remount-ro
  mkdir -p "$4"
  mount -t "$type" -o "$options" "$file" "$4"
  # Otherwise every page is cached twice. Not every file system of a host can do it.
  [ -b "$file" ] || losetup --direct-io=on "$(findmnt -n -o SOURCE -M "$4")" 2>/dev/null || :
  ;;
# Arguments: the mount point, the size in bytes.
grow)
  device=$(findmnt -n -o SOURCE -M "$4")
  before=$(stat -c %s "$file")
  # After a failure, fallocate keeps what it got.
  fallocate -l "$5" "$file" || { truncate -s "$before" "$file"; exit 1; }
  sync "$file"
  if [[ $device == /dev/drbd* ]]; then grow_mirror "$5"; else losetup --set-capacity "$device"; fi
  if [ "$type" = ext4 ]; then resize2fs "$device"; else btrfs filesystem resize max "$4"; fi
  sync -f "$4"
  fallocate -l "$5" "$file"
  ;;
esac
