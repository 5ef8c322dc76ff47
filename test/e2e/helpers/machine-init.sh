#!/usr/bin/env bash
# The first process of a test machine (see lib/machine.sh).
set -euo pipefail
mount -t proc proc /proc
if [ "$(stat -fc %T /sys/fs/cgroup)" = cgroup2fs ]; then
  umount -R /sys
  mount -t sysfs sysfs /sys
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
else
  umount -R /sys
  mount -t sysfs sysfs /sys
  mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
  awk '!/^#/ && $4 == 1 { print $1 }' /proc/cgroups | while read -r controller; do
    mount -t cgroup -o "$controller,X-mount.mkdir" cgroup "/sys/fs/cgroup/$controller" 2>/dev/null ||
      rmdir "/sys/fs/cgroup/$controller"
  done
  mkdir /sys/fs/cgroup/systemd
  mount -t cgroup -o none,name=systemd cgroup /sys/fs/cgroup/systemd
fi
# With systemd-resolved the file is a link into /run, and scenarios cannot mount over a link that leads nowhere.
resolver_file=$(realpath -m /etc/resolv.conf)
resolver_settings=$(cat /etc/resolv.conf 2>/dev/null || true)
# The mounts of the host's containers were copied into this namespace. Covering them would leave them in /proc/mounts.
tac /proc/mounts | awk '$2 ~ "^/(run|var/lib/(warren|containerd))/" { print $2 }' |
  xargs -r umount --lazy --no-mtab 2>/dev/null || true
mount -t tmpfs -o mode=755 tmpfs /run
if [[ $resolver_file == /run/* ]]; then
  mkdir -p "${resolver_file%/*}"
  echo "$resolver_settings" >"$resolver_file"
fi
# Commands inherit this variable from a login session of systemd, and ctr fails without the directory.
[[ ${XDG_RUNTIME_DIR:-} != /run/* ]] || install -d -m 0700 "$XDG_RUNTIME_DIR"
# /var/lib/containers is the store of Buildah and Podman, which a prune would clear of the host's own builds.
for name in warren containerd cni containers; do
  mkdir -p "$MACHINE/disk/$name" "/var/lib/$name"
  mount --bind "$MACHINE/disk/$name" "/var/lib/$name"
done

# Hides the rest of a Warren that is installed on the host: its contexts, unit, downloads, group and program.
mkdir -p ~/.config
mount --bind "$MACHINE/disk/config" ~/.config
for directory in ~root/.config/warren /etc/warren /etc/systemd/system /var/cache/warren; do
  [ ! -d "$directory" ] || mount -t tmpfs -o mode=755 tmpfs "$directory"
done
if [[ $'\n'$(</etc/group) == *$'\n'warren:* ]]; then
  grep -v ^warren: /etc/group >/run/group
  mount --bind /run/group /etc/group
fi
IFS=: read -ra directories <<<"$PATH:/usr/local/bin:/usr/bin"
for file in "${directories[@]/%//warren}"; do
  [[ ! -f $file || $file -ef ${BINARY_UNDER_TEST:-} ]] || mount --bind /dev/null "$file"
done

hostname machine
ip link set lo up
touch "$MACHINE/booted"
while :; do
  sleep 1000000 &
  wait $!
done
