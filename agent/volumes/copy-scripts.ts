/**
 * Shell scripts that copy a volume's files with tar: owners, modes, times, extended attributes, ACLs, hard
 * links, holes, devices and sockets. They need only tools that every Linux distribution has.
 *
 * A copy is a stream of two lists, each length-prefixed, and a tar archive. The first list has every path with its type, so
 * that the receiver can delete removed files; the second has the sockets, which tar skips.
 *
 * The sender remembers the change time (ctime) of every file in a list named after the copy. The next copy has only files
 * that differ from it. Files that changed while the list was made are always copied again: their times are not exact enough.
 * Syncing the file system first ensures that later changes through memory maps get a new time.
 *
 * Tasks may use the volume during the copy, and replace a folder with a link to a host folder. So no link in it is
 * followed, if the kernel supports that (5.10 and later).
 */
const guard = `
mount --bind _data _data && mount -o remount,bind,nosymfollow _data || true
`;

/** Arguments: volume folder, new copy, copy that the receiver has or "", "ahead" or "final". */
export const sendScript = `
set -euo pipefail
cd "$1"; new=$2 base=$3 mode=$4
mkdir -p _data copies${guard}began=$(($(date +%s) - 2))
[ "$mode" = final ] || sync -f .
find copies -type f ! -name "$base.list" -delete
list=copies/$new.list
cd _data
find . \\( -type d -o -newerct "@$began" \\) -printf '%P\\t%y !'"$new"'\\0' -o -printf '%P\\t%y %i %C@\\0' |
  sort -z -T ../copies >"../$list"
find . -type s -printf '%m %U %G %T@ %P\\0' >../copies/sockets
cd ..
sed -z 's/ [^\\t]*$//' "$list" | sort -z -T copies >copies/paths
for part in paths sockets; do stat -c %s copies/$part; cat copies/$part; done
if [ -n "$base" ] && [ -e "copies/$base.list" ]; then comm -z -13 "copies/$base.list" "$list"; else cat "$list"; fi |
  sed -z '/\\ts [^\\t]*$/d; s/\\t[^\\t]*$//; s/^/.\\//' >copies/changed
cd _data
options=; [ "$mode" = final ] || options=--ignore-failed-read
code=0
tar --create --file=- --null --no-recursion --files-from=../copies/changed --format=pax \\
  --pax-option=delete=atime,delete=ctime --xattrs --xattrs-include='*' --acls --sparse --numeric-owner $options || code=$?
# 1: a file changed while it was read. The next copy has it again.
[ "$code" = 0 ] || { [ "$code" = 1 ] && [ "$mode" = ahead ]; }
`;

/** Arguments: volume folder. */
export const receiveScript = `
set -euo pipefail
cd "$1"
mkdir -p _data copies${guard}for part in paths sockets; do read -r size; head -c "$size" >copies/$part; done
cd _data
find . -printf '%P\\t%y\\0' | sort -z -T ../copies | comm -z -23 - ../copies/paths | sed -z 's/\\t.$//; s/^/.\\//' |
  xargs -0 -r rm -rf --
# A program that needs its socket creates it again; the file is for those that look for it. Before tar, which restores the
# times of the directories.
if command -v perl >/dev/null; then
  perl -MSocket -0 -ne 'chomp; my ($mode, $user, $group, $time, $path) = split / /, $_, 5;
    next if $path =~ m{(?:^|/)\\.\\.(?:/|$)}s;
    my ($dir, $name) = $path =~ m{^(?:(.*)/)?([^/]+)$}s;
    if (defined $dir) { system "mkdir", "-p", "--", "./$dir" }
    my $pid = fork; if (!$pid) { if (defined $dir) { chdir "./$dir" or exit 1 } unlink $name;
      socket(S, AF_UNIX, SOCK_STREAM, 0) and bind(S, pack_sockaddr_un($name)) or exit 1;
      chown $user, $group, $name; chmod oct($mode), $name; utime $time, $time, $name; exit 0 }
    waitpid $pid, 0;' ../copies/sockets
fi
tar --extract --file=- --xattrs --xattrs-include='*' --acls --numeric-owner --same-owner --same-permissions
# tar stops at the end mark; the sender counts as failed if its pipe closes before it has ended.
cat >/dev/null
sync -f .
`;

/** A tar archive of all files. Arguments: folder with the files. */
export const archiveScript = `
set -euo pipefail
cd "$1"
code=0
tar --create --file=- --format=pax --pax-option=delete=atime,delete=ctime --xattrs --xattrs-include='*' --acls --sparse \\
  --numeric-owner --ignore-failed-read --warning=no-file-ignored . || code=$?
[ "$code" -le 1 ]
`;

/** Replaces all files with an archive's files, once it is complete. Arguments: volume folder. */
export const restoreScript = `
set -euo pipefail
cd "$1"
rm -rf _new _old; mkdir _new; cd _new
tar --extract --file=- --xattrs --xattrs-include='*' --acls --numeric-owner --same-owner --same-permissions
cat >/dev/null
cd ..
sync -f .
[ ! -e _data ] || mv _data _old
mv _new _data
sync -f .
rm -rf _old
`;

/**
 * Writes an archive that only root can read, since the volume may hold secrets. First removes partial backups of the same
 * volume that have not been written to for an hour: their host went down. Arguments: path, volume name.
 */
export const backupScript = `
set -eu; umask 077
find "\${1%/*}" -maxdepth 1 -name "$2-????????T??????Z.tar.part" -mmin +60 -delete
cat >"$1.part"; sync "$1.part"; mv "$1.part" "$1"
`;
