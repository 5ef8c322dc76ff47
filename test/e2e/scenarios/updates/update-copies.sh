# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# What a rollback replaces, which copies give way on a small disk, and the order of services at a boot.
use data full-disk backup-servers registry
fleet_up h1
mount_srv h1
require "a small disk" make_disk h1 400M mkfs.ext4
require "a cluster" starts h1 cluster init --node-id h1
require "a registry" registry_up h1
# image NAME VERSION [MIGRATION]
image() { release "$MACHINE/web.tar" "$1:latest" "$2" "${3:-:}; exec httpd -f -p 80 -h /www"; }
# compose_service NAME [KEYS]: it runs the image of its name.
compose_service() { echo "  $1: {image: '127.0.0.1:5000/$1', stop_grace_period: 0s, restart: always${2:+, $2}}"; }
# stack NAME LINE...
stack() { compose "h1:$1" "${@:2}" && api compose -f "/srv/$1/compose.yaml" up -d --wait; }
# has_copies STACK DEPLOYS
has_copies() { equal "$(api stack history "$1" -o json | jq -r '[.[] | select(.checkpoint).number] | join(" ")')" "$2"; }

echo "  -- what a rollback replaces"
image app one
image side one
app=$(compose_service app 'volumes: [db:/db, /srv/photos:/photos, /srv/share:/share, /srv/tank:/tank]')
require "a stack" stack home "$app" "$(compose_service side)" 'volumes: {db: {}}'
backup_password
mkdir -p "$(disk h1)/srv/tank"
quick_repository "$(disk h1)/srv/tank/backups"
require "whose path holds backups" api backup add local /srv/tank/backups --password-file "$FLEET/password" \
  --schedule '0 0 29 2 *'
write_all() { for directory in db photos share tank; do mark home_app /$directory "$1"; done; }
state() { prints_words home_app 'echo $VERSION; cat /db/marker /photos/marker /share/marker /tank/marker' "$1"; }
write_all old
image app two
rm -r "$FLEET/registry/docker/registry/v2/repositories/side"
check "a withdrawn image does not stop the others" says 'home_side keeps its image' api stack update home
write_all new
check "the file leaves the photos out, and adds a service" stack home \
  "${app%\}}, x-warren: {no_copy: [/photos]}}" "$(compose_service side)" \
  '  later: {image: 127.0.0.1:5000/app, stop_grace_period: 0s}' 'volumes: {db: {}}'
check "the stack goes down" api compose -f /srv/home/compose.yaml down
check "and still leaves them out" refuses_matching 1 '/srv/photos stays.*no_copy' \
  api stack rollback home --with-data </dev/null
check "it comes up" api compose -f /srv/home/compose.yaml up -d --wait
compose h1:typo "$(compose_service app 'volumes: [./data:/media, ./db:/data], x-warren: {no_copy: [./data]}')"
check "no_copy does not take a host's path for a target" refuses 1 'mounts nothing at ./data' \
  api compose -f /srv/typo/compose.yaml up -d
check "a mistyped name is refused" refuses 2 'is no volume or path' \
  api stack rollback home --with-data --keep /srv/shore --yes
check "the question" refuses 1 --yes api stack rollback home --with-data --keep /srv/share </dev/null
for line in 'replace volume home_db' "/srv/photos stays.*no_copy" '/srv/share stays.*--keep' \
  '/srv/tank stays.*backups of local' 'service home_later is deleted'; do
  check "has: $line" grep -- "$line" <<<"$last_output"
done
check "the rollback" says 'to undo this rollback' api stack rollback home --with-data --keep /srv/share --yes
read -ra undo < <(sed -n 's/.*to undo this rollback: warren //p' <<<"$last_output")
check "replaces only the database" state 'one old new new new'
check "and is audited as a rollback" says 'stack rollback' api audit
check "its undo" api "${undo[@]}" --yes
check "works" state 'two new new new new'
require "no more backups" api backup delete local
require "the stack is deleted" api stack delete home

echo "  -- a copied project"
require "a stack" stack site "$(compose_service app 'volumes: [./data:/data, ./more:/more]')" \
  "$(compose_service side 'volumes: [./side:/data]')"
mark site_app /data rows && mark site_app /more rows && mark site_side /data rows
require "is stopped" api compose -f /srv/site/compose.yaml stop
mkdir "$(disk h1)/srv/other" && cp -a "$(disk h1)/srv/site" "$(disk h1)/srv/other"
copy() { api compose -f /srv/other/site/compose.yaml "$@"; }
check "one service starts in a copy" copy up -d --use-local ./side side
check "the other still has to choose" refuses 1 'add --use-local ./data --use-local ./more;' copy up -d
require "the stack is deleted" api stack delete site

echo "  -- copies on a small disk"
image notes one
require "a stack" stack notes "$(compose_service notes 'volumes: [rows:/data]')" 'volumes: {rows: {}}'
mark notes_notes /data notes
require "is deleted with its data" api compose -f /srv/notes/compose.yaml down -v
image large 1
require "a stack" stack large "$(compose_service large 'volumes: [rows:/data]')" 'volumes: {rows: {}}'
require "with a fifth of the disk" run large_large 'busybox dd if=/dev/urandom of=/data/blob bs=1M count=75'
for version in 2 3 4; do
  image large $version "echo $version >/data/marker"
  check "update $version fits" api stack update large
done
check "the oldest copy has given way" has_copies large '3 2'
image large filler 'busybox dd if=/dev/zero of=/data/more bs=64k'
check "a migration that fills the disk is stopped" refuses 1 'has run low' api stack update large
# For a minute, takes whatever becomes free.
for second in $(seq 60); do
  on h1 sh -c 'cd /var/lib/warren; room=$(df --output=avail -m . | tail -n 1)
    [ "$room" -lt 20 ] || fallocate -l $((room - 5))M "ballast.$0"' "$second" || true
  sleep 1
done
check "on a short disk, all copies but the newest give way" eventually 60 has_copies large 3
check "the other stack's trash is whole" says notes_rows api volume list --deleted
check "a condition names the command that frees the room" \
  status_holds '[.conditions[] | select(.kind == "disk-low").nextStep | contains("--now")] | any'
on h1 sh -c 'rm /var/lib/warren/ballast.*'
check "the newest copy still works" api stack rollback large --with-data --yes
check "and has its data" prints_words large_large 'echo $VERSION; cat /data/marker' '3 3'
require "the stack is deleted" api stack delete large

echo "  -- a boot"
image db one 'sleep 8'
image web one 'if wget -qO /dev/null db; then echo after; else echo before; fi >>/log/starts'
mkdir -p "$FLEET"/etc/{upper,work}
require "this host has no /etc/timezone" on h1 sh -ec '
  mount -t overlay -o "lowerdir=/etc,upperdir=$0/upper,workdir=$0/work" overlay /etc; rm -f /etc/timezone' "$FLEET/etc"
check "a stack that mounts it starts" stack shop \
  "$(compose_service db 'healthcheck: {test: wget -qO- 127.0.0.1, interval: 1s, retries: 30}')" \
  "$(compose_service web 'volumes: [log:/log, /etc/timezone:/etc/timezone:ro],
    depends_on: {db: {condition: service_healthy}}')" 'volumes: {log: {}}'
check "and creates no directory" on h1 test ! -e /etc/timezone
check "the power is cut" reboots h1
check "the application starts after its database" eventually 90 prints_words shop_web 'cat /log/starts' 'after after'
