#!/bin/sh
# Arguments: volume, folder of the layers, the layers in it, mount point, path in the image. Only a complete copy is
# moved into place, so that an interrupted one is repeated. Existing files in the volume are never replaced. No link
# in it is followed (Linux 5.10 and later): another task that uses the volume could plant one.
set -eu
mount --bind "$1" "$1"
mount -o remount,bind,nosymfollow "$1"
cd "$1"
# Opening it makes NFS look for the changes of other nodes.
true <.
if [ ! -e .tessera-whole ]; then
  rm -rf .tessera-part
  [ -z "$(ls -A)" ] || exit 0
  (cd "$2"; mount -t overlay overlay -o "ro,lowerdir=$3" "$4")
  [ -d "$4$5" ] || exit 0
  if [ "$(cd -P "$4$5"; pwd -P)" != "$4$5" ]; then echo "$5 is not a directory of the image" >&2; exit 1; fi
  cp -aT "$4$5" .tessera-part || { rm -rf .tessera-part; exit 1; }
  [ -z "$(ls -A .tessera-part)" ] || sync -f .tessera-part
  mv -T .tessera-part .tessera-whole
fi
find .tessera-whole -mindepth 1 -maxdepth 1 -exec mv -n -t . {} +
find .tessera-whole -mindepth 1 -delete
cp -aT .tessera-whole .
rm -rf .tessera-whole
