# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Updates of stacks as home servers have them: slow migrations, no checks, services that cannot be isolated, a media
# library, and a small disk.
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

echo "  -- one judge"
image slow one
check "an application with a strict check" stack slow \
  "$(compose_service slow 'healthcheck: {test: wget -qO- 127.0.0.1, interval: 2s, retries: 2}')"
image slow two 'sleep 20'
check "survives a migration that outlasts the check" api stack update slow
check "and runs it" runs_version slow_slow two
image bare one
check "one without a check" stack bare "$(compose_service bare 'volumes: [/srv/bare/data:/data],
  x-warren: {backup: {verify: cat /data/marker}}')"
mark bare_bare /data rows
image bare late 'sleep 15; busybox rm /data/marker'
check "is verified only once it listens" refuses 1 'the verify command of bare_bare' api stack update bare
image bare deaf 'sleep 3600'
check "and fails if it never does" refuses_matching 1 'does not listen on port 80.*start_period' \
  api stack update bare
check "its data is whole" has bare_bare /data rows

echo "  -- services that cannot be rehearsed"
for name in db agent caller; do image $name one; done
# The tunnel ends unless it reaches something that a copy does not have.
connects='sleep 1; wget -qO- agent || exit 1'
image tunnel one "$connects"
check "a stack" stack mixed "$(compose_service db 'networks: {fixed: {ipv4_address: 172.29.0.5}}')" \
  "$(compose_service agent 'volumes: [/var/run/docker.sock:/var/run/docker.sock]')" \
  "$(compose_service tunnel 'depends_on: [agent]')" \
  "$(compose_service caller 'environment: {DB: 172.29.0.5:80}, networks: [fixed]')" \
  'networks: {fixed: {ipam: {config: [{subnet: 172.29.0.0/24}]}}}'
image db two
image agent two
check "the database is updated" tell api stack update mixed
check "and the others are named" told 'mixed_agent keeps its outdated image.*Docker API.*--no-rehearsal' \
  'mixed_tunnel was not rehearsed, because it fails in a copy also without' 'mixed_caller was not .*172.29.0.5'
check "it runs" runs_version mixed_db two
check "the agent is as it was" runs_version mixed_agent one
image tunnel two "$connects"
check "the tunnel alone is refused" refuses_matching 1 'cannot be rehearsed.*--no-rehearsal' \
  api stack update mixed tunnel
check "and its image is not marked" holds '.[] | select(.service == "mixed_tunnel") | .triedDigests == null' \
  < <(api stack outdated mixed -o json)

echo "  -- a library that is larger than the disk"
image media one
put h1 films/marker film
put h1 media/settings.json old
head -c 500M /dev/zero >"$(disk h1)/srv/films/film"
check "a stack" stack media "$(compose_service media 'volumes: [config:/config, /srv/media/settings.json:/settings.json, ./empty:/empty,
  {type: bind, source: /srv/films, target: /films, x-warren: {backup: false}}]')" \
  "  seed: {image: 127.0.0.1:5000/db, restart: 'no', command: [sh, -c, 'echo seeded >/config/marker'],
    volumes: [config:/config]}" 'volumes: {config: {}}'
mark media_media /config old
image media vandal '[ -e /films/film ] && busybox rm -f /films/marker && echo it is deleted; exit 1'
check "a rehearsal can delete from it" refuses 1 'it is deleted' api stack update media
check "but not for real" has media_media /films film
image media two 'echo new >/config/marker; echo new >/settings.json'
check "an update" tell api stack update media
check "says what its copy lacks" told "does not cover.*/srv/films, because it has 'backup: false'" '--to 1 --with-data'
check "no overlay is left" lacks 'warren/volumes.*overlay' on h1 cat /proc/mounts
state() { prints_words media_media 'echo $VERSION; cat /config/marker /settings.json /films/marker' "$1"; }
check "a rollback with data" says '/srv/films has no copy' api stack rollback media --with-data --yes
check "returns the image, the volume and the file" state 'one old old film'
check "the same deploy has no second copy" refuses 1 'no copy of its data' api stack rollback media --to 1 --with-data -y
mark media_media /config later
check "a rollback of the rollback" api stack rollback media --with-data --yes
check "returns the new image" state 'two new new film'
check "and back again, in the background" api stack rollback media --with-data --yes --detach
check "the daemon is killed" ends KILL h1
check "and started again" starts h1 start
check "it finishes all the same" eventually 90 state 'one later old film'

echo "  -- an old image that refuses the new data"
image cloud one '[ ! -e /data/new ] || exit 1'
check "a stack" stack cloud "$(compose_service cloud 'volumes: [/srv/cloud/data:/data]')"
image cloud broken 'echo >/data/new; exit 1'
check "the rollback fails too" refuses 1 'was rolled back, but then' api stack update cloud --no-rehearsal
image cloud fixed
check "a new image replaces it" api stack update cloud
check "and runs" runs_version cloud_cloud fixed
check "the first copy is still there" api stack rollback cloud --to 1 --with-data --yes
check "and the old image runs on it" runs_version cloud_cloud one

echo "  -- the disk"
image busy one 'while sleep 0.02; do echo row >>/data/$((n += 1)) || echo failed; done & :'
check "a stack that keeps writing" stack busy "$(compose_service busy 'volumes: [rows:/data]')" 'volumes: {rows: {}}'
image busy filler 'busybox dd if=/dev/zero of=/data/blob bs=64k'
check "an image that fills the disk is stopped" refuses 1 'has run low' api stack update busy
check "no live write has failed" lacks failed api service logs busy_busy
backup_password
quick_repository "$FLEET/repository"
check "a destination" api backup add local "$FLEET/repository" --password-file "$FLEET/password" \
  --schedule '0 0 29 2 *' --keep 1
image large one
check "a stack" stack large "$(compose_service large 'volumes: [rows:/data], x-warren: {backup: {live: true}}')" \
  'volumes: {rows: {}}'
check "with half of the disk" run large_large 'echo rows >/data/marker; busybox dd if=/dev/zero of=/data/blob bs=1M count=150'
image large wrecker 'echo wrecked >/data/marker; busybox rm -f /data/blob; exit 1'
check "has no room for a rehearsal" refuses 1 '--no-copy large_rows' api stack update large
check "nor for the copy of an update without one" refuses 1 'no copy of the data can be kept' \
  api stack update large --no-rehearsal
check "which has changed nothing" has large_large /data rows
check "told to leave the data out, the update goes on" refuses 1 'may have changed the data' \
  api stack update large --no-rehearsal --no-copy large_rows
read -ra restore <<<"${last_output##*run: warren }"
check "a later backup" api backup run large_rows
check "and a prune" api backup prune
check "the restore that it names" api "${restore[@]}" --yes
check "brings the data back" has large_large /data rows
