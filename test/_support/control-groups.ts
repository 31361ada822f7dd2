/**
 * Lines of a shell script, run as root in a private mount namespace: if cgroup v1 and v2 are both mounted, only v1 remains
 * visible, as on lab hosts. crun refuses to work with both. The v2 folder must not exist either, but removing it here
 * would unmount it everywhere.
 */
export const hideCgroup2 = `
if mountpoint -q /sys/fs/cgroup/unified; then
  shown=$(mktemp -d) && mount -t tmpfs -o mode=755 tmpfs "$shown" || exit 1
  for group in /sys/fs/cgroup/*; do
    name=\${group##*/}
    if [ "$name" = unified ]; then continue; fi
    if [ -h "$group" ]; then cp -P "$group" "$shown/$name"; continue; fi
    mkdir "$shown/$name" && mount --bind "$group" "$shown/$name" || exit 1
  done
  mount --rbind "$shown" /sys/fs/cgroup && umount -R "$shown" && rmdir "$shown" || exit 1
fi
`;
