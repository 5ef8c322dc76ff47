#!/usr/bin/env bash
# base-disk.sh SYSTEM DIRECTORY: builds the disk, kernel and SSH key of the VM test in DIRECTORY, unless they are
# already there. run.sh lists the systems. A change to this file builds them again.
set -euo pipefail
system=${1:?usage: base-disk.sh SYSTEM DIRECTORY}
base=$(realpath -m "${2:?usage: base-disk.sh SYSTEM DIRECTORY}")
stamp=$(sha256sum <"$0")
[ "$(cat "$base/stamp" 2>/dev/null)" != "$stamp" ] || exit 0
# The mount namespace keeps the mounts of an interrupted build off the host.
[ -n "${BASE_IN_NAMESPACE:-}" ] || BASE_IN_NAMESPACE=yes exec unshare --mount "$0" "$@"

# What the package depends on, and what the tutorial uses of its recommendations, since the VM reaches no mirror.
dependencies=(containerd runc nftables iproute2 conntrack libsqlite3-0 passwd ca-certificates restic rsync tini)
packages=(
  # What a Debian server has.
  systemd-sysv systemd-resolved libpam-systemd udev dbus kmod zstd apparmor openssh-server
  # Used by the checks.
  curl git jq procps
)
docker=(docker.io docker-cli docker-compose docker-buildx)
kernel=linux-image-cloud-amd64
case $system in
  debian-12)
    suite=bookworm
    packages+=(ufw nfs-kernel-server)
    started_by_steps=(nfs-server rpcbind.service rpcbind.socket)
    ;;
  debian-12-minimal)
    suite=bookworm
    dependencies=()
    started_by_steps=()
    ;;
  debian-13)
    suite=trixie
    packages+=("${docker[@]}" lxc lxcfs uidmap)
    started_by_steps=(docker.service docker.socket lxc lxc-net lxc-monitord lxcfs)
    ;;
  debian-13-arm64)
    suite=trixie
    # Pages of 16 KiB, as on a Raspberry Pi 5.
    kernel=linux-image-arm64-16k
    packages+=(busybox-static)
    started_by_steps=()
    ;;
  debian-unstable)
    suite=sid
    packages+=("${docker[@]}")
    started_by_steps=(docker.service docker.socket)
    ;;
  *)
    echo "error: there is no system '$system'; run.sh lists them" >&2
    exit 2
    ;;
esac
packages+=("$kernel" "${dependencies[@]}")
# shellcheck disable=SC2016 # a format of apt
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
# mmdebstrap does not read the host's settings of apt, and a mirror that is a snapshot needs these two.
mapfile -t apt_options < <(apt-config dump --format='--aptopt=%f "%v";%n' Acquire::Check-{Valid-Until,Date})

# The minimal system gets a repository on its disk instead, with what the package's own control file asks for.
hooks=()
if [ "$system" = debian-12-minimal ]; then
  control=$(dirname "$0")/../../packaging/debian/control
  wanted=$(sed -nE 's/^(Depends|Recommends): //p' "$control" | tr , '\n' | awk '{ print $1 }' | xargs)
  hooks=(--customize-hook="mkdir -p \"\$1/var/local/apt/partial\" && APT_CONFIG=\$MMDEBSTRAP_APT_CONFIG \
    apt-get install --yes --download-only -o Dir::Cache::archives=\"\$1/var/local/apt\" $wanted")
fi

if [ "$system" = debian-13-arm64 ]; then
  # The packages' scripts run under QEMU. Unless the host has registered that, it lasts as long as this mount.
  mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
  [ -e /proc/sys/fs/binfmt_misc/qemu-aarch64 ] ||
    cat /usr/lib/binfmt.d/qemu-aarch64.conf >/proc/sys/fs/binfmt_misc/register
  # The default processor has pointer authentication, which Debian 13 uses and which is slow to emulate.
  export QEMU_CPU=cortex-a76
  # An initramfs with all drivers would take minutes to make there.
  # shellcheck disable=SC2016 # for the shell of mmdebstrap
  hooks=(--architectures=arm64 --skip=check/qemu --setup-hook='cd "$1" &&
    mkdir -p etc/initramfs-tools/conf.d usr/share/initramfs-tools/modules.d &&
    printf "%s\n" MODULES=list COMPRESSLEVEL=1 >etc/initramfs-tools/conf.d/vm &&
    printf "%s\n" virtio_pci virtio_blk ext4 crc32c_generic >usr/share/initramfs-tools/modules.d/vm')
fi

echo "Building the base disk in $base"
root=$base/root
mkdir -p "$base"
rm -rf --one-file-system "$root" "$base"/{stamp,disk,key,key.pub}
trap 'rm -rf --one-file-system "$root"' EXIT
mmdebstrap --variant=apt --include="${packages[*]}" --dpkgopt='path-exclude=/usr/share/doc/*' \
  --dpkgopt='path-exclude=/usr/share/locale/*' "${apt_options[@]}" "${hooks[@]}" \
  "$suite" "$root" "${mirror:-http://deb.debian.org/debian}" \
  >"$base/build.log" 2>&1 || { tail -n 20 "$base/build.log" >&2 && exit 1; }
# The tutorial runs "apt-get update", which must not wait for a mirror.
: >"$root/etc/apt/sources.list"
if [ -d "$root/var/local/apt" ]; then
  (cd "$root/var/local/apt" && dpkg-scanpackages . >Packages 2>>"$base/build.log")
  echo 'deb [trusted=yes] file:/var/local/apt ./' >"$root/etc/apt/sources.list"
fi

ssh-keygen -q -t ed25519 -N '' -C warren-vm -f "$base/key"
install -D -m 0600 "$base/key.pub" "$root/root/.ssh/authorized_keys"
echo vm >"$root/etc/hostname"
printf '127.0.0.1 localhost\n192.168.78.2 vm\n' >"$root/etc/hosts"
# The second disk holds the files under test.
printf '/dev/vda / ext4 defaults 0 1\n/dev/vdb /srv ext4 ro 0 0\n' >"$root/etc/fstab"
# With a link-local address, networkd would turn IPv6 back on after a sysctl has turned it off.
cat >"$root/etc/systemd/network/vm.network" <<'INI'
[Match]
Driver=virtio_net

[Network]
Address=192.168.78.2/24
Gateway=192.168.78.1
DNS=192.168.78.1
LinkLocalAddressing=no
IPv6AcceptRA=no
INI
ln -sf ../run/systemd/resolve/stub-resolv.conf "$root/etc/resolv.conf"
# Lingering starts root's user manager once for each boot instead of once for each SSH command.
install -D -m 0644 /dev/null "$root/var/lib/systemd/linger/root"
# Newer versions of systemctl warn about the missing /proc at each call.
units() { chroot "$root" systemctl "$@" >>"$base/build.log" 2>&1 || { tail "$base/build.log" >&2 && exit 1; }; }
units enable systemd-networkd systemd-resolved
[ ${#started_by_steps[@]} = 0 ] || units disable "${started_by_steps[@]}"
units mask apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer fstrim.timer

cp "$root"/boot/vmlinuz-* "$base/kernel"
cp "$root"/boot/initrd.img-* "$base/initrd"
[ "$system" != debian-13-arm64 ] || cp "$root/usr/bin/busybox" "$base"

# The unprivileged container is a copy of the system, whose ids are shifted as on Proxmox.
if [ "$system" = debian-13 ]; then
  guest=$root/var/lib/lxc/server1/rootfs
  mkdir -p "$guest"
  tar -C "$root" -c --numeric-owner --exclude={./boot,./usr/lib/modules,./var/lib/lxc,'./dev/*','./usr/*/docker*'} . |
    mmtarfilter --idshift 100000 | tar -C "$guest" -x --numeric-owner
  : >"$guest/etc/fstab"
  sed -i 's/^Driver=.*/Name=eth0/; /^DNS=/!s/168\.78\./168.80./' "$guest/etc/systemd/network/vm.network"
fi
mke2fs -q -t ext4 -d "$root" "$base/disk" 8G >/dev/null
echo "$stamp" >"$base/stamp"
