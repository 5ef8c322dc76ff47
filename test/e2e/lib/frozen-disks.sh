# shellcheck shell=bash disable=SC2016,SC2154
# Disks that stall: file systems on loop devices, frozen with fsfreeze.
use fleet

frozen_disks=()

# add_disk HOST DIRECTORY
add_disk() {
  local image=$FLEET/$1${2//\//-}.img
  truncate -s 4G "$image" && mkfs.ext4 -q "$image" && on "$1" mount -o loop,X-mount.mkdir "$image" "$2"
}
# freeze_disk HOST DIRECTORY: refuses any other disk than one of add_disk, which would be that of the real machine.
freeze_disk() {
  [[ $(on "$1" findmnt -no SOURCE --target "$2" | tail -n 1) =~ ^/dev/loop[0-9]+$ ]] || return 1
  frozen_disks+=("$1:$2")
  on "$1" fsfreeze --freeze "$2"
}
# thaw_disk HOST DIRECTORY
thaw_disk() { on "$1" fsfreeze --unfreeze "$2"; }

# A process that waits for a frozen disk cannot be killed, so its machine would outlive the scenario.
thaw_all_disks() {
  local status=$? disk
  for disk in "${frozen_disks[@]}"; do thaw_disk "${disk%%:*}" "${disk#*:}" 2>/dev/null || true; done
  return $status
}
# `finish` of run.sh exits, and reads the scenario's status from $?.
trap 'thaw_all_disks || finish; finish' EXIT
