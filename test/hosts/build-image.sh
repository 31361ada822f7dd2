#!/bin/sh
# Builds the disk image of a stock Debian server: Debian's kernel with its modules, systemd, udev, networkd, resolved
# and AppArmor. Usage: build-image.sh SUITE FOLDER PACKAGE,...
# FOLDER gets the files disk, kernel, initrd and key (root's SSH key). It appears only when it is complete.
set -eu
suite=$1 folder=$2 packages=$3
work=$(mktemp -d "$folder.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
root=$work/root

mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
# linux-sysctl-defaults is a pattern because only Debian 13 has it.
mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io --include="$packages" \
  --include='?exact-name(linux-sysctl-defaults)' \
  --include=linux-image-cloud-amd64,systemd-sysv,systemd-resolved,udev,dbus,apparmor,openssh-server \
  --include=ca-certificates,procps,curl "$suite" "$root" "${mirror:-http://deb.debian.org/debian}"

ssh-keygen -q -t ed25519 -N '' -f "$work/key"
install -D -m 600 "$work/key.pub" "$root/root/.ssh/authorized_keys"
# Each machine gets its name from the kernel's command line, and its ID at the first boot. It reaches no mirror.
rm -f "$root/etc/hostname" "$root/etc/apt/sources.list"
: >"$root/etc/machine-id"
echo '127.0.0.1 localhost' >"$root/etc/hosts"
echo '/dev/vda / ext4 defaults 0 0' >"$root/etc/fstab"
for number in 1 2 3; do
  cat >"$root/etc/systemd/network/10-host$number.network" <<END
[Match]
PermanentMACAddress=52:54:00:00:00:0$number

[Network]
Address=192.168.77.1$number/24
Gateway=192.168.77.1
DNS=192.168.77.1
END
done
systemctl --quiet --root="$root" enable systemd-networkd 2>/dev/null ||
  chroot "$root" systemctl --quiet enable systemd-networkd
# Only containers run it.
ln -s /dev/null "$root/etc/systemd/system/postgresql.service"
rm -rf "$root"/etc/postgresql/* "$root"/var/lib/postgresql/*
# Spares the first boot the rebuilding of caches that are up to date.
touch "$root/etc/.updated" "$root/var/.updated"

cp "$root"/boot/vmlinuz-* "$work/kernel"
cp "$root"/boot/initrd.img-* "$work/initrd"
mkfs.ext4 -q -d "$root" "$work/disk" 8G
rm -rf --one-file-system "$root"
mv -T "$work" "$folder"
