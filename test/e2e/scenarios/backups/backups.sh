# shellcheck shell=bash disable=SC2016,SC2154
# A stack is backed up to a directory while it writes, and restored.
use data backup-servers
fleet_up h1
mount_srv h1
backup_password
quick_repository "$FLEET/repository"
require "a cluster" starts h1 cluster init --node-id h1
require "with an image" load_image h1
check "backup add says to keep the password" says 'Keep the password' \
  api backup add nightly "$FLEET/repository" --password-file "$FLEET/password" --schedule '0 0 29 2 *'

# Each line goes to the volume and then to the path, so at any one moment they differ by at most one line.
put h1 shop/compose.yaml 'services:
  app:
    image: web:demo
    command: [sh, -c, "while :; do echo >>/a/log; echo >>/b/log; sleep 0.01; done"]
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 0s}}
    volumes: [rows:/a, ./files:/b, cache:/cache, /srv/outside:/outside]
volumes:
  rows:
  cache: {x-warren: {backup: false}}'
check "a stack that is deployed later" api stack deploy -c /srv/shop/compose.yaml shop
check "is covered" eventually 20 backup_is shop_rows pending
check "with its absolute path" eventually 20 backup_is h1:/srv/outside pending
check "but for the volume that opts out" backup_is shop_cache excluded 'opted out'
check "it writes" eventually 20 run shop_app '[ -s /b/log ] && echo saved >/a/marker && echo saved >/b/marker'
mark shop_app /outside saved
containers=$(runs h1)
written=$(run shop_app 'cat /b/log' | wc -l)

back_up() { api backup run -o json >"$log/run.json"; }
mv "$FLEET/repository" "$FLEET/unplugged"
check "a backup without its disk fails" refuses 1 'backups failed' api backup run
mv "$FLEET/unplugged" "$FLEET/repository"
check "backup run" back_up
check "status remembers the failure" says 'the backup of shop_rows to nightly failed' api status
check "and so does the audit log" equal "$(api audit -o json | jq -c 'map(select(.action == "backup run").result)')" \
  '["AUDIT_RESULT_FAILED","AUDIT_RESULT_OK"]'
check "saves all three and the state" jq -e 'length == 4 and all(.result.snapshotId)' "$log/run.json"
check "without a restart" still_run h1 "$containers"
check "volume list shows it" listed '.name == "shop_rows" and .lastBackupAt'
lines() {
  restic_alone "$FLEET/repository/volumes" dump \
    "$(jq -r --arg name "$1" '.[] | select(.name | startswith($name)).result.snapshotId' "$log/run.json")" \
    /data/log | wc -l
}
is_one_moment() {
  local a b
  a=$(lines shop_rows) && b=$(lines shop_files) && echo "$a and $b lines, $written before" &&
    ((b >= written && (a == b || a == b + 1)))
}
check "restic alone reads both, and they are of one moment" is_one_moment

check "backup snapshots lists it" equal "$(api backup snapshots shop_rows -o json | jq length)" 1
check "backup check reads it" api backup check --read-data
check "the data changes" run shop_app 'echo later >/a/marker; echo later >/b/marker'
mark shop_app /outside later
check "backup restore" api backup restore --stack shop --yes
check "brings back the volume" has shop_app /a saved
check "and the path" has shop_app /b saved
check "but not the absolute path, which has no setting" has shop_app /outside later

check "the stack is taken down" api stack delete shop
check "and backed up" back_up
check "a restore of one volume still takes the path along" says /srv/shop/files api backup restore shop_rows --yes

echo "  -- an empty directory, and so keys that restic has made"
check "backup add makes a repository" \
  api backup add second "$FLEET/second" --password-file "$FLEET/password" --schedule '0 0 29 2 *'
check "that takes a backup" api backup run shop_rows --destination second
# The rest of the service's data is saved at the same moment, so "latest" could be any of three snapshots.
snapshot=$(api backup snapshots shop_rows --destination second -o json | jq -r '.[0].id')
check "which restic alone reads" says saved restic_alone "$FLEET/second/volumes" dump "$snapshot" /data/marker
