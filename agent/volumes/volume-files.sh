#!/bin/bash
# Reads and writes a volume's files, in a mount namespace of its own (pipe-io.ts). Arguments: an action, then the folder
# with the files unless noted otherwise.
set -eu
action=$1
shift

# Tasks may use the volume during a copy, and replace a folder with a link to a host folder. So the files are mounted in
# a way that follows no link and opens no device. No action runs without that. Arguments: ro or rw, folder, mount point.
guard() {
  mount -n --bind -o "$1,nodev,nosymfollow" "$2" "$3"
  findmnt -O nosymfollow -M "$3" >/dev/null ||
    { echo 'this host cannot mount with nosymfollow: it needs Linux 5.10 and util-linux 2.38' >&2; exit 1; }
}

enter() {
  set -o pipefail
  guard "$1" "$2" "$2"
  cd "$2"
}

archive() {
  tar --create --file=- --format=pax --pax-option=delete=atime,delete=ctime \
    --xattrs --xattrs-include='*' --acls --sparse --numeric-owner --warning=no-file-ignored .
}

# Makes a root with the files at /data, the host's programs read-only, and nothing else. It covers /sys, which every host
# has and which holds no volumes. Arguments: ro or rw, folder.
confine() {
  mount -n -t tmpfs root /sys
  mkdir /sys/{data,dev,proc,cache,tmp}; : >/sys/dev/null
  guard "$1" "$2" /sys/data
  links=()
  for path in /usr /bin /sbin /lib*; do
    if [ -L "$path" ]; then links+=("$path"); else mkdir "/sys$path"; mount -n --bind -o ro "$path" "/sys$path"; fi
  done
  [ ${#links[@]} = 0 ] || cp -P "${links[@]}" /sys
  mount -n -t proc -o ro,subset=pid proc /sys/proc
  mount -n -o remount,bind,ro /sys
}

case $action in
# Runs the other arguments as a command that sees only that root, whatever paths the other node names.
confined-ro | confined-rw)
  confine "${action#*-}" "$1"
  shift
  exec chroot /sys "$@" 3<&0 4>&1
  ;;
# Runs restic in that root. Arguments: ro or rw, folder, folders for its cache and its temporary files, and restic's own.
# The input has the repository's URL and its password, each followed by a zero byte.
restic)
  IFS= read -r -d '' RESTIC_REPOSITORY
  IFS= read -r -d '' RESTIC_PASSWORD
  confine "$1" "$2"
  mount -n --bind "$3" /sys/cache
  mount -n --bind "$4" /sys/tmp
  shift 4
  flags=(--cache-dir=/cache --cleanup-cache)
  wrapper=()
  case $1 in
  # It fills a cache of its own, which would stay if it is killed.
  check) flags=(--cache-dir=/tmp) ;;
  restore) [[ $(chroot /sys restic help restore) != *--sparse* ]] || flags+=(--sparse) ;;
  # It would take the lock of a user's restic on this host for stale, since it cannot see that process.
  unlock) wrapper=(unshare --uts sh -c 'hostname tessera-unlock && exec "$@"' -) ;;
  esac
  export RESTIC_REPOSITORY RESTIC_PASSWORD TZ=UTC
  exec "${wrapper[@]}" chroot /sys nice restic "$@" --quiet --option=rest.connections=3 "${flags[@]}"
  ;;
# Prints what `Survey` reads. The other arguments are tests of `find`.
list)
  enter ro "$1"
  shift
  find . "$@" -printf '%y %D:%i %n %b %s %C@ %p\0'
  ;;
# Prints the blocks of every file, and leaves each file only one of its names. rsync links the others again; it would
# never separate names that the source has separated, and would write through one into the other.
unlink)
  enter rw "$1"
  find . ! -type d -links +1 -delete -o -printf '%b\n'
  ;;
# Lets the group with the id $2 read and write all files, as Kubernetes' fsGroup does. The top folder is changed last: it
# shows that the rest is done. PostgreSQL refuses data and keys that a group may write, so its folders keep their modes.
group)
  enter rw "$1"
  shopt -s nullglob
  kept=(-false)
  for file in {.,./*,./*/*,./*/*/*}/PG_VERSION*; do
    [ "${file##*/}" != PG_VERSION ] || [ -e "${file%/*}/../../PG_VERSION" ] || kept+=(-o -samefile "${file%/*}")
  done
  # Other tasks may remove files, or replace them with links, meanwhile.
  below() { { find . -xdev "$@" 2>&1 || :; } | { ! grep -v -e 'No such file or directory$' -e 'symbolic links$' >&2; }; }
  below -mindepth 1 ! -gid "$2" -exec chgrp -h "+$2" {} +
  below \( "${kept[@]}" \) -prune -o -path . -o -type d ! -perm -2770 -exec chmod ug+rwx,g+s {} + \
    -o ! -type d ! -type l ! -perm -660 -exec chmod ug+rw {} +
  [ -e PG_VERSION ] || chmod ug+rwx .
  chgrp "+$2" .
  [ -e PG_VERSION ] || chmod g+s .
  ;;
# A tar archive of all files. It fails if one cannot be read, or changes.
archive)
  enter ro "$1"
  archive
  ;;
# Prints what follows `tarCopyStart` in a copy for agents without rsync.
send-tar)
  enter ro "$1"
  sockets() { find . -type s -printf '%m %U %G %T@ %P\0'; }
  sockets | wc -c
  sockets
  archive
  ;;
# Replaces all files with such a copy.
receive-tar)
  enter rw "$1"
  head -c 36 >/dev/null
  read -r size; head -c "$size" >/dev/null
  find . -mindepth 1 -delete
  # Before tar, which restores the times of the directories.
  read -r size
  head -c "$size" | perl -MSocket -0 -ne 'chomp; my ($mode, $user, $group, $time, $path) = split / /, $_, 5;
    next if $path =~ m{(?:^|/)\.\.(?:/|$)}s;
    my ($dir, $name) = $path =~ m{^(?:(.*)/)?([^/]+)$}s;
    if (defined $dir) { system "mkdir", "-p", "--", "./$dir" }
    my $pid = fork; if (!$pid) { if (defined $dir) { chdir "./$dir" or exit 1 } unlink $name;
      socket(S, AF_UNIX, SOCK_STREAM, 0) and bind(S, pack_sockaddr_un($name)) or exit 1;
      chown $user, $group, $name; chmod oct($mode), $name; utime $time, $time, $name; exit 0 }
    waitpid $pid, 0;'
  tar --extract --file=- --xattrs --xattrs-include='*' --acls --numeric-owner --same-owner --same-permissions
  # tar stops at the end mark; the sender counts as failed if its pipe closes before it has ended.
  cat >/dev/null
  ;;
# Writes an archive's files into the empty folder.
extract)
  set -o pipefail
  cd "$1"
  # tar succeeds with an archive that is cut off between two files; only its last line tells whether it met the end mark.
  last=$(tar --extract --file=- --xattrs --xattrs-include='*' --acls --numeric-owner --same-owner --same-permissions \
    --verbose --block-number | tail -n 1)
  [ "${last#*: }" = '** Block of NULs **' ] || { echo 'the archive is incomplete, and the volume is unchanged' >&2; exit 1; }
  cat >/dev/null
  ;;
# Writes an archive that only root can read, since the volume may hold secrets. First removes partial backups of the
# same volume that have not been written to for an hour: their host went down. Arguments: path, volume name.
backup)
  umask 077
  find "${1%/*}" -maxdepth 1 -name "$2-????????T??????Z*.tar.part" -mmin +60 -delete
  cat >"$1.part"; sync "$1.part"; mv "$1.part" "$1"; sync "${1%/*}/"
  ;;
esac
