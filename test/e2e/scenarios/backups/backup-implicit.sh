# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Paths and a mounted volume without a backup setting: what is saved, what fails alone, and what a restore replaces.
use data backup-servers
fleet_up h1 h2
for host in h1 h2; do mount_srv $host; done
backup_password
quick_repository "$FLEET/repository"
for image in store device; do truncate -s 200M "$FLEET/$image.img" && mkfs.ext4 -q -m 0 "$FLEET/$image.img"; done
on h2 mount -o loop,X-mount.mkdir "$FLEET/store.img" /var/lib/warren/volumes
on h2 mount -o loop,X-mount.mkdir "$FLEET/device.img" /srv/device
on h2 mkfifo /srv/pipe
require "a manager" starts h1 cluster init --node-id h1 --manager-only
require "a worker" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
require "with an image" load_image h2
compose h1:shop "$(svc app 'rows:/rows, disk:/disk, /srv/db:/db, /srv/films:/films, /srv/pipe:/pipe')" \
  "volumes: {rows: {}, disk: {driver_opts: {type: ext4, device: $(on h2 findmnt -no SOURCE /srv/device)}}}"
check "a stack" api stack deploy -c /srv/shop/compose.yaml shop
mark_all() { for directory in rows disk db; do mark shop_app /$directory "$1"; done; }
holds() { eventually 60 prints shop_app 'echo $(cat /rows/marker /disk/marker /db/marker)' "$1"; }
check "a destination" api backup add local "$FLEET/repository" --password-file "$FLEET/password" --schedule '0 0 29 2 *'

echo "  -- a library"
mark_all first
on h2 truncate -s 21G /srv/films/film
check "fails the backup" tell refuses 1 '1 of 6 backups failed' api backup run
check "with the keys to choose from" told 'more than 20' 'backup: true' 'backup: false'
check "and is a condition" eventually 20 backup_conditions backup-failed
for name in shop_rows shop_disk h2:/srv/db; do check "$name is saved" backup_is $name ok; done
check "the pipe is excluded" backup_is h2:/srv/pipe excluded 'a pipe'
on h2 sh -c 'rm /srv/films/film && head -c 250M /dev/zero | tr "\0" x >/srv/films/film'
mark_all second
check "a smaller one, whose copy does not fit, fails alone too" tell refuses 1 '1 of 6 backups failed' api backup run
check "with the keys" told 'no room for a copy' 'live: true' 'backup: false'
check "it opts out" api volume update h2:/srv/films --no-backup
check "which ends the condition" eventually 20 backup_conditions ''

echo "  -- restores"
mark_all third
check "of the stack" tell api backup restore --stack shop --yes
check "leaves the path and the device alone" holds 'second third third'
check "and says how to get them" told 'backup restore .*h2:/srv/db' 'shop_disk --as NEW'
check "of the path by name" api backup restore h2:/srv/db --yes
check "replaces it" holds 'second third second'
check "of the device into a new volume" api backup restore shop_disk --as copy
check "has its files" equal "$(api volume export copy - 2>/dev/null | tar -xO ./marker)" second
on h2 rm /srv/db/marker
check "of the stack, once the path is empty" api backup restore --stack shop --yes
check "fills it" holds 'second third second'
