# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Packs are lost or damaged, in a directory and on SFTP, with the packaged and the current restic.
machine_power_off
for library in data backup-servers; do
  # shellcheck source=/dev/null
  source "$E2E/$library.sh"
done
fleet_up h1 store
backup_password
check "a cluster" starts h1 cluster init --node-id h1
check "with an image" load_image h1
check "and a service" create db --mount rows:/rows
fill() { run db 'busybox head -c 300000 /dev/urandom >/rows/table && busybox md5sum /rows/table'; }
add() { api backup add "$@" --password-file "$FLEET/password" --schedule '0 0 29 2 *' --keep 10; }
restores() { api backup restore rows --yes && eventually 30 prints db 'busybox md5sum /rows/table' "$sum"; }
largest_pack() { find "$1/data" -type f -printf '%s %p\n' | sort -n | tail -1 | cut -d' ' -f2-; }

sum=$(fill)
check "a directory" add local "$FLEET/local"
check "a backup" api backup run rows
rm "$(largest_pack "$FLEET/local/volumes")"
check "after a pack is lost, the next one fails" refuses 1 'backup repair' api backup run rows
check "repair loses nothing that the volume still has" says '0 snapshots lost' api backup repair local --yes
check "the backup restores" restores

flip_byte "$FLEET/local/volumes"
check "a restore that meets damage fails" refuses 1 'is damaged' api backup restore rows --yes
check "and leaves a condition" backup_conditions backup-damaged
sum=$(fill)
check "repair" tell api backup repair local --yes
check "names the snapshots whose data has changed since" told 'rows .*lost: snapshot' '3 snapshots lost'
check "the new backup restores" restores

for file in "$FLEET"/local/volumes/{index,snapshots}; do
  printf XXXX | dd of="$(find "$file" -type f | head -1)" bs=1 seek=40 conv=notrunc status=none
done
check "a damaged index and snapshot file are found" not api backup check
check "and repaired" api backup repair local --yes
check "the backup restores" restores
api backup delete local >/dev/null

check "an SFTP server" sftp_up store
check "as a destination" add nas "sftp://root@store:2222/$FLEET/sftp" --ssh-key "$FLEET/ssh/key" \
  --known-hosts "$FLEET/ssh/known_hosts"
check "a backup" api backup run rows
flip_byte "$FLEET/sftp/volumes"
check "a flipped byte is repaired there" says '0 snapshots lost' api backup repair nas --yes

check "the current restic" use_current_restic h1
flip_byte "$FLEET/sftp/volumes"
check "repairs one too" says '0 snapshots lost' api backup repair nas --yes
check "the backup restores" restores
rm "$(largest_pack "$FLEET/sftp/volumes")"
own_repair() { on h1 restic --no-cache --password-file "$FLEET/password" -r "$FLEET/sftp/volumes" repair "$@"; }
check "restic's own repair of the index" own_repair index
check "and of the snapshots" own_repair snapshots --forget
check "leaves none that is restored" refuses 3 'accept-rewritten' api backup restore rows --yes
find "$FLEET/sftp" -mindepth 1 -delete
check "an emptied server is not taken for a disk" refuses 1 'if it was emptied' api backup run rows
