# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# The machines of losses-random. Each has a /srv of its own but for /srv/shared, and all see one registry at
# 127.0.0.1:5000. The first manager, h1, has the checkout /srv/shop, and builds with Buildah.
use data registry shared-storage

# with_fleet HOSTS COMMAND...: boots h1 to hHOSTS, and runs the command in their network, as 10.250.0.1.
with_fleet() {
  local hosts
  mapfile -t hosts < <(seq -f 'h%g' "$1")
  trap 'thaw_disks; fleet_down' EXIT
  trap 'exit 130' INT TERM
  fleet_up "${hosts[@]}"
  ip -n "$FABRIC" address add 10.250.0.1/24 dev br0
  mkdir "$FLEET/builder" "$FLEET/export"
  printf '#!/bin/sh\nPATH=%s exec buildah --storage-driver vfs "$@"\n' "$PATH" >"$FLEET/builder/buildah"
  chmod +x "$FLEET/builder/buildah"
  # begin_shutdown finds a daemon by this name, whatever the binary under test is called.
  ln -s "$WARREN" "$FLEET/warren"
  export FLEET FABRIC WARREN=$FLEET/warren
  nsenter "--net=/run/netns/$FABRIC" "${@:2}"
}

# first_start HOST ARGUMENTS...: of its daemon.
first_start() {
  mount_srv "$1" && mount_export "$1" && mount_loop_disk "$1" && registry_up "$1" && with_systemd_stub starts "$@"
}
make_shared_directory() { mkdir -p "$FLEET/export/$1"; }

# publish_images ARCHIVE: as app:plain, and as app:volume, which declares /data as a VOLUME.
publish_images() {
  on h1 "$E2E/helpers/push-image.sh" "$1" app plain &&
    on h1 env 'CONFIG=.Volumes = {"/data": {}}' "$E2E/helpers/push-image.sh" "$1" app volume
}

# publish_own_image ARCHIVE NAME TAG: the same as NAME:TAG, with a digest that no other image has.
publish_own_image() {
  local config=".Env += [\"IMAGE=$2\"]"
  [ "$3" = plain ] || config+=' | .Volumes = {"/data": {}}'
  on h1 env "CONFIG=$config" "$E2E/helpers/push-image.sh" "$@"
}

# registry_away HOST...: it refuses their connections, until they boot or registry_back is called.
registry_away() {
  local host
  for host in "$@"; do
    on "$host" nft 'table ip registry { chain output { type filter hook output priority 0;
      ip daddr 127.0.0.1 tcp dport 5000 reject with tcp reset; }; }' || return
  done
}
registry_back() {
  local host
  for host in "$@"; do on "$host" nft delete table ip registry || return; done
}

# make_loop_disk HOST DIRECTORY: before its first start. That directory gets a file system of its own, which can stall.
make_loop_disk() {
  truncate -s 8G "$FLEET/$1.img" && mkfs.ext4 -q -E lazy_journal_init=1 "$FLEET/$1.img" && echo "$2" >"$FLEET/$1.mount"
}
loop_device() { losetup --noheadings --output NAME --associated "$FLEET/$1.img"; }
is_detached() { equal "$(loop_device "$1")" ''; }
mount_loop_disk() {
  [ -e "$FLEET/$1.mount" ] || return 0
  eventually 60 is_detached "$1" &&
    on "$1" mount -o loop,noinit_itable,X-mount.mkdir "$FLEET/$1.img" "$(<"$FLEET/$1.mount")"
}
# freeze_disk HOST: only its loop disk. Any other directory there is on the file system of the real machine.
freeze_disk() {
  local directory device
  directory=$(<"$FLEET/$1.mount") && device=$(loop_device "$1") && [ -n "$device" ] &&
    equal "$(on "$1" stat -c %Hd:%Ld "$directory")" "$(stat -c %Hr:%Lr "$device")" &&
    touch "$FLEET/$1.frozen" && on "$1" fsfreeze --freeze "$directory"
}
# A process that waits for a frozen file system cannot be killed, so this comes before any power-off.
thaw_disks() {
  local mark host
  for mark in "$FLEET"/*.frozen; do
    [ -e "$mark" ] || continue
    host=$(basename "$mark" .frozen)
    if on "$host" fsfreeze --unfreeze "$(<"$FLEET/$host.mount")"; then rm "$mark"; fi
  done
}
# status_on MANAGER
status_on() { on "$1" timeout 20 "$WARREN" status -o json; }

deploy_shop() {
  on h1 env "PATH=$FLEET/builder" "$WARREN" stack deploy -c /srv/shop/compose.yaml shop --build --detach
}

# A machine without power closes no connection.
cut_links() {
  local host
  for host in "$@"; do fleet_cut "$host" || return; done
}
shut_down() { begin_shutdown "$1" && eventually 240 is_off "$1" && fleet_power_off "$1"; }

# switch_on HOST OTHER-HOST...: the others are those that have power.
switch_on() {
  local other
  boot "$1"
  mount_export "$1"
  mount_loop_disk "$1"
  # Unlike a real one, its link has a new MAC address.
  ip -n "$FABRIC" neighbour flush all
  for other in "${@:2}"; do on "$other" ip neighbour flush dev eth0; done
  registry_up "$1"
}
start_again() { with_systemd_stub starts "$1" start; }
