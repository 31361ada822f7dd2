#!/bin/bash
# The file system in a volume's disk. Arguments: an action, btrfs or ext4, the file, and what the action needs.
# Nothing may discard blocks: the file would get holes, and a full host would turn the file system read-only.
set -eu
action=$1 type=$2 file=$3

case $action in
# Argument: the size in bytes.
create)
  (umask 077; : >"$file")
  # With copy-on-write, the host's btrfs would need new space for every write.
  [ "$(stat -f -c %T "$file")" != btrfs ] || chattr +C "$file"
  fallocate -l "$4" "$file"
  if [ "$type" = ext4 ]; then
    mkfs.ext4 -q -F -m 0 -b 4096 -T default -E nodiscard "$file"
  else
    # A small file system would have its space fixed to either data or metadata too early.
    mixed=()
    [ "$4" -gt $((1 << 30)) ] || mixed=(--mixed)
    mkfs.btrfs -q -K -m single -d single "${mixed[@]}" "$file"
  fi
  fallocate -l "$4" "$file"
  ;;
# Argument: the mount point. mount reuses the file's loop device if it has one, and the kernel frees it at the end.
mount)
  options=loop,noatime,nodiscard
  # Zeroing the tables of inodes would discard them. With checksums it is not needed.
  [ "$type" != ext4 ] || options+=,noinit_itable
  # By default ext4 goes on writing after an error, and nobody learns of the damage.
  [ "$type" != ext4 ] || options+=,errors=remount-ro
  mkdir -p "$4"
  mount -t "$type" -o "$options" "$file" "$4"
  # Otherwise every page is cached twice. Not every file system of a host can do it.
  losetup --direct-io=on "$(findmnt -n -o SOURCE -M "$4")" 2>/dev/null || :
  ;;
# Arguments: the mount point, the size in bytes.
grow)
  device=$(findmnt -n -o SOURCE -M "$4")
  before=$(stat -c %s "$file")
  # After a failure, fallocate keeps what it got.
  fallocate -l "$5" "$file" || { truncate -s "$before" "$file"; exit 1; }
  sync "$file"
  losetup --set-capacity "$device"
  if [ "$type" = ext4 ]; then resize2fs "$device"; else btrfs filesystem resize max "$4"; fi
  sync -f "$4"
  fallocate -l "$5" "$file"
  ;;
esac
