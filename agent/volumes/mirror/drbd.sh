#!/bin/bash
# Steers the DRBD 8.4 device of one copy. Arguments: an action, the volume's folder, a folder that ends with the boot, and
# what the action needs. The second folder has `minor`, `fencing`, `peer`, `attachment` and `drbd.conf`.
set -eu
action=$1 folder=$2 run=$3
shift 3
name=tessera-${run##*/}
minor=
[ ! -e "$run/minor" ] || minor=$(<"$run/minor")

# The program of that name only starts this one, after it has asked the kernel for its version.
setup=drbdsetup
for path in /lib/drbd/drbdsetup-84 /usr/lib/drbd/drbdsetup-84; do [ ! -x "$path" ] || setup=$path; done

is_up() { [ -n "$minor" ] && [[ $(</proc/drbd) == *[$'\n ']"$minor: cs:"* ]]; }

# Forced, so that neither side takes the other for outdated, and a primary that is fencing freezes.
disconnect() {
  [[ $(</proc/drbd) != *[$'\n ']"$minor: cs:"@(StandAlone|Unconfigured)* ]] || return 0
  read -r _ own other <"$run/peer"
  "$setup" disconnect "$own" "$other" --force=yes
}

down() {
  if is_up; then
    disconnect
    "$setup" down "$name"
  fi
  rm -f "$run"/{minor,fencing,peer,attachment,drbd.conf} "/run/drbd/drbd-minor-$minor.conf" "/run/drbd/drbd-resource-$name.conf"
}

# Argument: a file. Prints its loop device. Direct I/O keeps pages from being cached twice; not every host can do it.
loop_for() {
  local device
  device=$(losetup --find --show --nooverlap --sector-size 512 "$1")
  losetup --direct-io=on "$device" 2>/dev/null || :
  echo "$device"
}

case $action in
# Argument: the current UUID in 16 hexadecimal digits, if the file is complete.
metadata)
  meta=$folder/copy.meta
  rm -f "$meta"
  (umask 077; : >"$meta")
  [ "$(stat -f -c %T "$meta")" != btrfs ] || chattr +C "$meta"
  fallocate -l $(((($(stat -c %s "$folder/_copy") >> 35) + 2) << 20)) "$meta"
  device=$(loop_for "$meta")
  trap 'losetup --detach "$device"' EXIT
  # No device has this minor. drbdmeta takes it for the name of its lock.
  drbdmeta --force 1048575 v08 "$device" flex-external create-md >/dev/null
  [ $# = 0 ] || drbdmeta --force 1048575 v08 "$device" flex-external set-gi "$1:0:0:0:1:1" >/dev/null
  # The first field is the last agreed size in sectors, which drbdmeta cannot set. All blocks past it count as changed.
  [ $# = 0 ] || printf %b "$(printf %016x $(($(stat -c %s "$folder/_copy") >> 9)) | sed 's/../\\x&/g')" |
    dd of="$device" conv=notrunc,fsync status=none
  sync "$meta"
  ;;
up)
  mkdir -p "$run"
  down
  # Other programs' devices usually have low numbers. The lock lasts until the kernel has this one.
  exec 9>"${run%/*}/lock"
  flock 9
  minor=2000
  while is_up || grep -qsx "$minor" "${run%/*}"/*/minor; do minor=$((minor + 1)); done
  # drbdadm is what the kernel calls at some events, and it refuses a device that no configuration names. It remembers
  # this file. The addresses are never used. There is no handler for fence-peer, so a freeze lasts until it is ended.
  cat >"$run/drbd.conf" <<END
global { usage-count no; }
resource $name {
  device minor $minor; disk /dev/null; meta-disk internal;
  handlers { before-resync-target "rm -f '$run/attachment'"; }
  floating 127.0.0.1:$minor;
  floating 192.0.2.1:$minor;
}
END
  echo "$minor" >"$run/minor"
  data='' meta=''
  # The loop devices are freed when DRBD closes them.
  trap '[ $? = 0 ] || down; for device in $data $meta; do losetup --detach "$device"; done' EXIT
  drbdadm -c "$run/drbd.conf" new-resource "$name"
  drbdadm -c "$run/drbd.conf" new-minor "$name/0"
  exec 9>&-
  data=$(loop_for "$folder/_copy")
  meta=$(loop_for "$folder/copy.meta")
  drbdmeta "$minor" v08 "$meta" flex-external apply-al
  # After an error the disk stays detached, so a copy never becomes up to date again unnoticed. A resynchronization sends
  # no zeros, takes at most 100 MB/s, and no more than 10 while tasks write.
  "$setup" attach "$minor" "$data" "$meta" flexible --fencing=resource-and-stonith --on-io-error=detach \
    --rs-discard-granularity=1048576 --c-plan-ahead=10 --c-fill-target=4M --c-max-rate=100M --c-min-rate=10M
  echo on >"$run/fencing"
  ;;
down) down ;;
# Arguments: the peer's id, both addresses, yes or no for discarding.
connect)
  echo "$1 $2 $3" >"$run/peer"
  "$setup" connect "$name" "$2" "$3" --protocol=C --discard-my-data="$4" --verify-alg=sha256 --max-buffers=8000 \
    --ping-int=3 --ping-timeout=30 --timeout=25 --ko-count=12 --connect-int=3
  ;;
disconnect)
  disconnect
  sync "$folder/_copy" || :
  ;;
promote) "$setup" primary "$minor" ;;
demote) "$setup" secondary "$minor" ;;
resume)
  rm -f "$run/attachment"
  "$setup" resume-io "$minor"
  ;;
# Argument: on or off.
fencing)
  rm -f "$run/fencing"
  policy=dont-care
  [ "$1" = off ] || policy=resource-and-stonith
  "$setup" disk-options "$minor" --fencing=$policy
  echo "$1" >"$run/fencing"
  ;;
attachment) echo "$1" >"$run/attachment" ;;
compare) "$setup" verify "$minor" --start=0 ;;
esac
