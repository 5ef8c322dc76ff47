# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Faults of the node that makes backups: a wrong byte in its kept copy, a sparse file, and a power cut during a prune.
use data backup-servers
fleet_up h1
backup_password
add() {
  quick_repository "$FLEET/$1" &&
    api backup add "$1" "$FLEET/$1" --password-file "$FLEET/password" --schedule '0 0 29 2 *'
}
mount_volumes() { on h1 mount -o loop,X-mount.mkdir "$FLEET/h1.img" /var/lib/warren/volumes; }
truncate -s 400M "$FLEET/h1.img" && mkfs.ext4 -q "$FLEET/h1.img"
mount_volumes
require "a cluster" starts h1 cluster init --node-id h1
require "with an image" load_image h1
check "and a service" create db --mount rows:/rows
sum=$(run db 'busybox head -c 1000000 /dev/urandom >/rows/table && busybox md5sum </rows/table')
saved_sum() { equal "$(restic_alone "$FLEET/$1/volumes" dump latest /data/table | md5sum)" "$sum"; }
# Until the file has settled, each copy compares it by content anyway.
sleep 3

echo "  -- a wrong byte in the kept copy"
check "a destination" add first
check "a backup" api backup run rows
on h1 sh -c 'file=$(ls /var/lib/warren/volumes/*.copy/data/table) && touch -r "$file" /run/time &&
  printf XXXX | dd of="$file" bs=1 seek=9 conv=notrunc status=none && touch -r /run/time "$file"'
check "a second destination" add second
check "gets a backup" api backup run rows --destination second
check "with the bytes of the live data" saved_sum second
api backup delete second >/dev/null

echo "  -- a sparse file that is larger than its disk"
run db 'busybox truncate -s 2G /rows/table'
check "the backup warns that this restic cannot restore it" says 'restic 0.15' api backup run rows
check "as does the restore" refuses 1 'with restic 0.15 or later' api backup restore rows --yes
require "the current restic" use_current_restic h1
check "restores it" api backup restore rows --yes
check "with its data" eventually 30 prints db 'busybox head -c 1000000 /rows/table | busybox md5sum' "$sum"
run db 'busybox truncate -s 1000000 /rows/table'

echo "  -- a power cut during a prune"
api backup prune >/dev/null 2>&1 &
check "a prune holds its lock" on h1 timeout 60 sh -c 'until pid=$(pgrep -f "^/usr/bin/restic .* prune$") &&
  ls "$0" | grep -qx "[0-9a-f]*"; do sleep 0.01; done; kill -STOP $pid' "$FLEET/first/volumes/locks"
fleet_power_off h1
wait $! || true
fleet_boot h1
mount_volumes
check "the machine returns" starts h1 start
check "with the lock still there" grep -r '' -l "$FLEET/first/volumes/locks"
check "its next backup removes that" eventually 30 api backup run rows
