# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# `status` lists what is not protected. Damage to a backup is found unattended and healed, and a drill proves it.
use data backup-servers
fleet_up h1
mount_srv h1
backup_password
quick_repository "$FLEET/repository"
require "a cluster" starts h1 cluster init --node-id h1
require "with an image" load_image h1
put h1 shop/.env 'WORD=saved'
put h1 shop/compose.yaml 'services:
  db:
    image: web:demo
    stop_grace_period: 0s
    ports: ["8000:80"]
    volumes: [rows:/rows, ./files:/files, ./spool:/near:ro, /srv/spool:/spool:ro]
    healthcheck: {test: "grep ${WORD} /rows/marker || [ ! -e /rows/table ]", interval: 1s}
    x-warren:
      backup:
        verify: >-
          grep saved /files/marker && echo drill >>/rows/marker && echo drill >>/files/marker &&
          [ -f /spool/note ] && [ ! -p /spool/jobs ] && [ -f /near/note ] &&
          busybox wget -q -O - http://db/ && ! busybox timeout 2 busybox wget -q -O - http://$$(cat /rows/node):8000/
  agent: {image: "web:demo", privileged: true, stop_grace_period: 0s}
volumes:
  rows:'
for spool in spool shop/spool; do put h1 $spool/note plain && on h1 mkfifo /srv/$spool/jobs; done
check "a stack" api stack deploy -c /srv/shop/compose.yaml shop
node=$(on h1 ip -j -4 address show eth0 | jq -r '.[0].addr_info[0].local')
check "which reaches its node's port" run shop_db "busybox wget -q -O - http://$node:8000/"
run shop_db "echo saved | busybox tee /rows/marker /files/marker && echo $node >/rows/node &&
  busybox head -c 300000 /dev/urandom >/rows/table" >/dev/null
check "status lists the gaps" eventually 20 has_gaps 'no-alert no-backup no-heartbeat'
check "which fail it only with --strict" refuses 1 'Not protected' api status --strict
check "a destination" api backup add nightly "$FLEET/repository" --password-file "$FLEET/password" \
  --schedule '0 0 29 2 *'
check "a backup" api backup run

flip_byte "$FLEET/repository/volumes"
api backup update nightly --verify-every 10s >/dev/null
check "a flipped byte is found unattended" eventually 90 backup_conditions backup-damaged
api backup update nightly --verify-every never >/dev/null
check "repair heals it from the live data" says 'nightly is whole' api backup repair nightly --yes
check "which ends the condition" backup_conditions ''

run shop_db 'echo later >/files/marker'
containers=$(runs h1)
check "a drill" tell api backup drill
check "proves the saved data, and names what it skips" told 'Drill passed: shop' 'restored in' \
  'shop_db has passed its health check and its verify command' 'shop_agent is skipped'
check "it has not written to the real data" prints shop_db 'cat /rows/marker /files/marker | busybox xargs' 'saved later'
check "and leaves nothing" has_no_drill
check "but the application" still_run h1 "$containers"

echo "  -- damage that the live data cannot heal"
flip_blob "$FLEET/repository/volumes" "$(echo "$node" | sha256sum | cut -c-64)"
run shop_db 'busybox rm /rows/node && echo later >/rows/marker && busybox rm /rows/table' >/dev/null
saved=$(api backup snapshots shop_rows -o json | jq -r '.[-1].time')
check "a dry run shows what a repair would drop" says 'drop 1 unreadable blob' api backup repair nightly --dry-run
check "and records the damage" backup_conditions backup-damaged
check "the repair keeps the snapshots" says '2 snapshots could not be healed' api backup repair nightly --yes
restore=(api backup restore shop_rows --at "$saved" --as rescued)
check "which restore only with --partial" refuses 1 '--partial' "${restore[@]}"
check "that names the lost file" refuses 1 '"node" is missing or incomplete' "${restore[@]}" --partial
rescued() { api volume export rescued - | tar -xO "./$1"; }
check "and brings back the others" equal "$(rescued marker) $(rescued table | wc -c)" 'saved 300000'

run shop_db 'busybox rm /rows/marker'
check "a backup of a volume that was emptied" api backup run
check "is a condition" backup_conditions backup-empty
check "and fails the drill" refuses 1 'is empty' api backup drill

check "stack export" api stack export shop /srv/copy
check "writes the project's files" on h1 diff -r -x files -x spool /srv/shop /srv/copy
