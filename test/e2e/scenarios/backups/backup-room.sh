# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Data takes 37 % of an ext4 disk, and so does the copy that its backups keep. A restore gets that room; a drill takes
# none that the node would miss.
use data backup-servers
fleet_up h1
backup_password
truncate -s 300M "$FLEET/h1.img" && mkfs.ext4 -q -m 0 "$FLEET/h1.img"
on h1 mount -o loop,X-mount.mkdir "$FLEET/h1.img" /var/lib/warren/volumes
mount_srv h1
require "a cluster" starts h1 cluster init --node-id h1
require "with an image" load_image h1
compose h1:shop "$(svc db rows:/rows)" 'volumes: {rows: {}}'
check "and a stack" api stack deploy -c /srv/shop/compose.yaml shop
check "with data" run shop_db 'busybox head -c 100000000 /dev/urandom >/rows/table && echo saved >/rows/marker'
check "a destination" api backup add local "$FLEET/local" --password-file "$FLEET/password" --schedule '0 0 29 2 *'
check "a backup" api backup run
mark shop_db /rows later
check "is restored" api backup restore shop_rows --yes
check "with its data" has shop_db /rows saved
check "beside the trash, a drill has no room" refuses 1 'has room for' api backup drill
check "and leaves nothing" has_no_drill
