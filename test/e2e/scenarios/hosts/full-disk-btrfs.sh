# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Two services crash on two subvolumes of a full Btrfs disk, which is one condition and one alert. A mount that hangs is
# reported. Then the node's own Btrfs disk fills, and Warren's advice ends that.
use full-disk
fleet_up h1
require "a Btrfs disk for Warren" make_disk h1 400M mkfs.btrfs
truncate -s 200M "$FLEET/pool.img"
require "and one for services" on h1 sh -ec "mkfs.btrfs -q $FLEET/pool.img
  mount -t tmpfs mnt /mnt; mkdir /mnt/pool /mnt/b /mnt/usb /mnt/nas; mount -o loop $FLEET/pool.img /mnt/pool
  btrfs subvolume create /mnt/pool/a; btrfs subvolume create /mnt/pool/b; mount --bind /mnt/pool/b /mnt/b"
require "a receiver listens" start_receiver h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "with an image" load_image h1
require "and an alert" api alert add json http://h1:8000/json/ --after 20s
mkdir "$FLEET/media"
cat >"$FLEET/media/compose.yaml" <<'END'
x-writer: &writer
  image: web:demo
  restart: always
  stop_grace_period: 0s
  command:
    [sh, -c, 'while busybox dd if=/dev/zero of=/data/$$RANDOM bs=64k count=1; do sleep 1; done; exit 1']
services:
  a: {<<: *writer, volumes: [/mnt/pool/a:/data]}
  b: {<<: *writer, volumes: [/mnt/b:/data]}
  idle: {image: web:demo, stop_grace_period: 0s, volumes: [/mnt/usb:/usb, /mnt/nas:/nas]}
END
require "services write to it" project media up -d
check "df lists the subvolumes as one disk" \
  holds '[.[0].disks[].services | select(index("media_a"))] == [["media_a", "media_b"]]' < <(api df -o json)
require "it fills" refuses 1 'No space left' on h1 dd if=/dev/zero of=/mnt/pool/film bs=64k
check "its condition stands for both crash loops" eventually 90 status_holds \
  '.conditions | length == 1 and (.[0].summary | test("full disk: .*media_a .crash-loop.*media_b .crash-loop"))'
check "the alert names the disk" eventually 60 received json 'any(tostring | test("has a full disk: /mnt/"))'
check "the node accepts changes" api volume create spare
# Longer than the alert's delay, so that an alert about a service would have been sent.
sleep 22
check "and is the only one" received json 'length == 1'
require "it gets room" on h1 sh -c 'rm /mnt/pool/film; sync -f /mnt/pool'
require "the services restart" project media restart a b
check "the cluster is healthy" eventually 90 shows h1 ""

# Both mounts hang until /mnt/hang is deleted, because no process answers their requests.
on h1 sh -ec 'touch /mnt/hang; options=rootmode=40000,user_id=0,group_id=0
  exec 3<>/dev/fuse 4<>/dev/fuse
  mount -ic -t fuse.mergerfs -o fd=3,$options usb /mnt/usb; mount -ic -t fuse.sshfs -o fd=4,$options nas /mnt/nas
  while [ -e /mnt/hang ]; do sleep 0.2; done' &
hanging=$!
check "a local mount that hangs is reported, and a network mount is not" eventually 60 status_holds \
  '[.conditions[]? | .kind + .summary | test("^disk-silent.* /mnt/usb,")] == [true]'
check "df still answers" says '/mnt/usb was not measured' api df
check "and has not read the network mount" lacks /mnt/nas api df
require "the mounts end" on h1 rm /mnt/hang
wait "$hanging" || true
require "and are removed" on h1 umount -cl /mnt/usb /mnt/nas
check "the condition ends" eventually 60 shows h1 ""
require "the services are deleted" project media down

# The container fills the disk at once, and goes on to write 640 KiB a second.
write_app "[ -e /tmp/debug.log ] || $fills_blocks; $fills_blocks count=1"
require "a container that will leak" project app up -d
require "it starts to write" start_filling
check "status names the container" eventually 90 blames "the files of container app_leak.1"
empty_largest_file() {
  local list
  list=$({ api status -o json || true; } | jq -r "[$disk_condition][0].nextStep" | grep -o "du -ah [^']*") &&
    on h1 sh -c "truncate -s 0 \$($list | sort -h | cut -f 2 | xargs -I {} find {} -maxdepth 0 -type f | tail -n 1)"
}
require "its advice finds a file to empty" empty_largest_file
check "then the service can be scaled down" eventually 30 api service scale app_leak --replicas 0
check "the cluster is healthy again" eventually 90 shows h1 ""
