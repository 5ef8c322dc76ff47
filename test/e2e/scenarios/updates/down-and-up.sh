# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# `down` and `up` bring the same application back, with its way back. An update leaves a media library alone.
use data full-disk registry
fleet_up h1
mount_srv h1
require "a small disk" make_disk h1 400M mkfs.ext4
require "a cluster" starts h1 cluster init --node-id h1
require "a registry" registry_up h1
# image VERSION [MIGRATION]
image() { release "$MACHINE/web.tar" app:latest "$1" "${2:-:}; exec httpd -f -p 80 -h /www"; }
media() { on h1 env -C "${PROJECT:-/srv/media}" "$WARREN" compose "$@"; }
state() { prints_words media_app 'echo $VERSION; cat /data/marker /films/marker /run/secrets/key' "$1"; }

image one
put h1 media/key first
put h1 films/marker film
head -c 450M /dev/zero >"$(disk h1)/srv/films/film"
compose h1:media "  app: {image: 127.0.0.1:5000/app, stop_grace_period: 0s, restart: always, secrets: [key],
    volumes: [./data:/data, /srv/films:/films], healthcheck: {test: wget -qO- 127.0.0.1, interval: 1s}}" \
  'secrets: {key: {file: key}}'
require "a stack" media up -d --wait
mark media_app /data old
address=$(virtual_ip media_app)

image two 'echo new >/data/marker'
check "an update does not leave the library out by itself" refuses_matching 1 \
  'copy of /srv/films (450MiB), /srv/media/data (.*no_copy: \[/films\]' api stack update media
read -ra update <<<"${last_output##*run: warren }"
check "the command for this once works" says 'In the rehearsal, media_app has passed' api "${update[@]}"
check "and runs the new image" state 'two new film first'

image three
check "the project goes down" media down
check "and is in no list" lacks media api stack list
check "nor in a condition" status_holds '.conditions == null'
put h1 media/key second
check "it comes up" media up -d --wait
check "with the same image" state 'two new film second'
check "which is an event" says 'deploy 2 again' api events --since 1h --kind stack
check "and address" equal "$(virtual_ip media_app)" "$address"

put h1 films/marker later
check "a rollback with data works" tell api stack rollback media --with-data --yes
check "and says what stays" told '/srv/films has no copy' "keeps today's value"
check "the data returns, and the library stays" state 'one old later second'
check "the service goes down" media down app
check "and comes up" media up -d --wait
check "without the rejected image" state 'one old later second'
check "and at its address" equal "$(virtual_ip media_app)" "$address"

check "the project goes down" media down
check "a pull" media pull
mkdir "$(disk h1)/srv/large" && cp -a "$(disk h1)/srv/media" "$(disk h1)/srv/large"
PROJECT=/srv/large/media
check "a copy of the project does not use the old directory" refuses 1 'add --use-local ./data' media up -d
check "it starts with its own" media up -d --wait --use-local ./data
rm -r "$(disk h1)/srv/media"
check "the pull has won, and the data is there" state 'three old later second'
check "inspect says where" says /srv/large/media/data api stack inspect media

check "down -v" media down -v
check "forgets the history" refuses 3 'there is no stack' api stack history media
