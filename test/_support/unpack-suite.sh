#!/bin/sh
# Usage: unpack-suite.sh SUITE DIR PACKAGES PROGRAMS. Fills DIR/bin with programs of a Debian suite, unless it
# exists. The packages come from the mirror that apt uses; apt's own sources, lists and installed packages are not changed.
set -eu
suite=$1 dir=$2 packages=$3 programs=$4
[ ! -d "$dir/bin" ] || exit 0
rm -rf "$dir"
mkdir -p "$dir/apt/lists/partial" "$dir/apt/archives/partial" "$dir/apt/none" "$dir/new"
cd "$dir"

mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p)
# experimental has only some packages: their libraries come from sid.
for one in $suite $([ "$suite" != experimental ] || echo sid); do
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:-http://deb.debian.org/debian} $one main"
done >apt/sources.list
printf 'Package: %s\nPin: release a=experimental\nPin-Priority: 990\n' "$packages" >apt/preferences
# With nothing installed, apt also downloads all libraries.
: >apt/status
apt() {
  apt-get -qq -o "Dir::Etc::SourceList=$dir/apt/sources.list" -o "Dir::Etc::SourceParts=$dir/apt/none" \
    -o "Dir::State=$dir/apt" -o "Dir::State::status=$dir/apt/status" -o "Dir::Cache=$dir/apt" \
    -o "Dir::Etc::Preferences=$dir/apt/preferences" -o Acquire::Languages=none -o Acquire::Retries=3 "$@"
}
apt update --error-on=any
# shellcheck disable=SC2086 # A list of words.
apt install --download-only --no-install-recommends $packages
for package in apt/archives/*.deb; do dpkg-deb --extract "$package" root; done
rm -rf apt

# A script that calls the loader would not do: the shim and the OCI runtimes start themselves again from /proc/self/exe.
libraries=$(find "$dir/root" -type d -path '*/lib/*-linux-gnu' | paste -sd:)
for name in $programs; do
  cp "$(find root -type f -path "*bin/$name")" "new/$name"
  loader=$(basename "$(patchelf --print-interpreter "new/$name")")
  patchelf --force-rpath --set-rpath "$libraries" "new/$name"
  patchelf --set-interpreter "$(find "$dir/root" -type f -name "$loader")" "new/$name"
  "new/$name" -v >/dev/null
done
mv new bin
