# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Files of a repository are lost or damaged, in a directory, on SFTP and on S3, with the packaged and the current
# restic.
use data backup-servers
fleet_up h1 store
backup_password
require "a cluster" starts h1 cluster init --node-id h1
require "with an image" load_image h1
check "and a service" create db --mount rows:/rows
fill() { run db 'busybox head -c 300000 /dev/urandom >/rows/signature.png && busybox md5sum /rows/signature.png'; }
add() { api backup add "$@" --password-file "$FLEET/password" --schedule '0 0 29 2 *' --keep 10; }
restores() { api backup restore rows --yes && eventually 30 prints db 'busybox md5sum /rows/signature.png' "$sum"; }
largest_pack() { find "$1/data" -type f -printf '%s %p\n' | sort -n | tail -1 | cut -d' ' -f2-; }

sum=$(fill)
run db 'busybox cat /rows/signature.png' >"$FLEET/first"
for directory in local sftp s3/bucket; do quick_repository "$FLEET/$directory"; done
check "a directory" add local "$FLEET/local"
check "a backup" api backup run rows
rm "$(largest_pack "$FLEET/local/volumes")"
check "after a pack is lost, the next one fails" refuses 1 'backup repair' api backup run rows
check "and records the damage" eventually 20 backup_conditions 'backup-damaged backup-failed'
check "repair loses nothing that the volume still has" says 'is whole' api backup repair local --yes
check "the backup restores" restores

flip_byte "$FLEET/local/volumes"
check "a restore that meets damage fails" refuses 1 'repeat the command with --partial' api backup restore rows --yes
check "and leaves a condition" backup_conditions backup-damaged
sum=$(fill)
check "nothing is pruned meanwhile" refuses 1 'backup repair local' api backup prune
declines() { api backup repair local <<<n; }
check "a repair shows what it would drop, and asks" refuses 1 'drop 1 unreadable blob' declines
check "repair" tell api backup repair local --yes
check "names the snapshots whose data has changed since" told 'rows .*damaged: snapshot' '3 snapshots could not be'
check "the new backup restores" restores
check "a prune keeps the damaged snapshots" says '0 snapshots removed' api backup prune
check "and a check knows them" says '3 snapshots marked as damaged' api backup check --read-data
run db 'busybox cp /rows/signature.png /rows/later'
on h1 cp "$FLEET/first" "$(on h1 find /var/lib/warren/volumes -path '*/data/later' -not -path '*.copy/*')"
check "a backup stores the lost data again" api backup run rows
check "so plain restic finds no damage" restic_alone "$FLEET/local/volumes" check --read-data
check "and a prune" api backup prune
check "removes the marks" lacks '"damaged": true' api backup snapshots rows -o json

older=$(api backup snapshots rows -o json | jq -r '.[-1].time[:19]')Z
sleep 1
newest=$(api backup run rows -q)
flip_at "$FLEET/local/volumes/snapshots/$newest" 40
check "a restore does not pass over an unreadable snapshot" refuses 1 "backup restore rows --at $older" restores
check "the older one can be chosen" api backup restore rows --yes --at "$older"
check "a repair drops that file" says "drop the file of snapshot ${newest:0:8}" api backup repair local --yes

for file in "$FLEET"/local/volumes/{index,snapshots}; do
  printf XXXX | dd of="$(find "$file" -type f | head -1)" bs=1 seek=40 conv=notrunc status=none
done
check "a damaged index and snapshot file are found" refuses 1 'checks failed' api backup check
check "and repaired" api backup repair local --yes
check "the backup restores" restores

run db 'busybox cp /rows/signature.png /rows/cut && echo cut >>/rows/cut'
check "another backup" api backup run rows
pack=$(find "$FLEET/local/volumes/data" -type f -size +100k -printf '%T@ %p\n' | sort -n | tail -1 | cut -d' ' -f2-)
truncate -s -10 "$pack"
run db 'busybox rm /rows/cut'
for file in "$FLEET"/local/volumes/index/*; do
  restic_alone "$FLEET/local/volumes" cat index "${file##*/}" | grep -q "${pack##*/}" || other_index=$file
done
flip_at "$other_index" 40
check "a pack that is cut short loses nothing beside a damaged index" says 'is whole' api backup repair local --yes
api backup delete local >/dev/null

require "an SFTP server" sftp_up store
check "as a destination" add nas "sftp://root@store:2222/$FLEET/sftp" --ssh-key "$FLEET/ssh/key" \
  --known-hosts "$FLEET/ssh/known_hosts"
check "a backup" api backup run rows
flip_byte "$FLEET/sftp/volumes"
check "a flipped byte is repaired there" says 'is whole' api backup repair nas --yes

require "an S3 server" s3_up store
check "as a destination warns of the packaged restic" says 'install restic 0.17' \
  add cloud s3:http://store:9000/bucket --env-file "$FLEET/s3.env"
check "a backup" api backup run rows --destination cloud
bucket=$FLEET/s3/bucket/volumes
# The server caches its listings.
s3_restart() { s3_down store && s3_up store; }
rm "$(largest_pack "$bucket")" && s3_restart
check "which repairs a missing pack there" says 'is whole' api backup repair cloud --yes
flip_byte "$bucket"
check "but no flipped byte" refuses 1 'install restic 0.17' api backup repair cloud --yes
check "the failed repair has recorded the damage" backup_conditions backup-damaged
check "so a backup is not called saved" refuses 1 'it was uploaded, but' api backup run rows --destination cloud
require "the current restic" use_current_restic h1
check "repairs it" says 'is whole' api backup repair cloud --yes
truncate -s -10 "$(largest_pack "$bucket")" && s3_restart
check "and a pack that is cut short" says 'is whole' api backup repair cloud --yes
flip_at "$(find "$bucket/index" -type f | head -1)" 40
check "and an index file" says 'is whole' api backup repair cloud --yes
file=$(find "$bucket/snapshots" -type f -printf '%T@ %p\n' | sort -n | head -1 | cut -d' ' -f2-)
flip_at "$file" 40
check "a damaged snapshot file is named" refuses 1 "snapshots/${file##*/} (" api backup repair cloud --yes
rm "$file" && s3_restart
check "and without it the repair ends" says 'is whole' api backup repair cloud --yes
use_packaged_restic h1
api backup delete cloud >/dev/null

quick_repository "$FLEET/rest"
rest_server=("$(program rclone)" --config /dev/null serve restic --addr :8000 "$FLEET/rest")
require "an append-only REST server" server_up store 8000 "${rest_server[@]}" --append-only
check "as a destination" add vault rest:http://store:8000/
check "a backup" api backup run rows --destination vault
flip_byte "$FLEET/rest/volumes"
check "its repair is refused" refuses 1 'without --append-only' api backup repair vault --yes
server_down store 8000 && server_up store 8000 "${rest_server[@]}"
check "until it allows deletions" says 'is whole' api backup repair vault --yes
api backup delete vault >/dev/null

own_repair() { on h1 restic --no-cache --password-file "$FLEET/password" -r "$FLEET/sftp/volumes" "$@"; }
rm "$(largest_pack "$FLEET/sftp/volumes")"
check "after restic's own repair of the index" own_repair rebuild-index
check "the next backup is complete" api backup run rows
check "and the repository whole" api backup check --read-data

require "the current restic" use_current_restic h1
flip_byte "$FLEET/sftp/volumes"
check "repairs one too" says 'is whole' api backup repair nas --yes
check "the backup restores" restores
rm "$(largest_pack "$FLEET/sftp/volumes")"
check "restic's own repair of the index" own_repair repair index
check "and of the snapshots" own_repair repair snapshots --forget
check "leaves none that is restored" refuses 3 'accept-rewritten' api backup restore rows --yes
check "the next backup is complete" api backup run rows
find "$FLEET/sftp" -mindepth 1 -delete
check "an emptied server is not taken for a disk" refuses 1 'if it was emptied' api backup run rows
