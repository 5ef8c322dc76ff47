# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# Tags move to good and bad images. Only a good one reaches the live data, and the way back from a bad deploy works.
use alerts data backup-servers registry
fleet_up h1 h2
mount_srv h1
require "a manager" starts h1 cluster init --node-id h1 --manager-only
require "a worker" joins h2
require "with a registry that only it can reach" registry_up h2

# app TAG VERSION [MIGRATION]
app() { release "$MACHINE/web.tar" "app:$1" "$2" "${3:-:}; echo $2 >>/data/starts; exec httpd -f -p 80 -h /www"; }
# file TAG GREETING
file() {
  put h1 shop/compose.yaml "services:
  db:
    image: 127.0.0.1:5000/app:$1
    volumes: [rows:/data]
    configs: [greeting]
    restart: 'no'
    stop_grace_period: 0s
    healthcheck: {test: wget -qO- 127.0.0.1, interval: 1s, retries: 30}
    x-warren: {backup: {verify: cat /data/marker}}
volumes: {rows: {}}
configs: {greeting: {content: $2}}"
}
shop() { api compose -f /srv/shop/compose.yaml "$@"; }
outdated() { api stack outdated -o json | holds ".[0] | $1"; }
app 1.0 one
file 1.0 hello
check "a stack" shop up -d --wait
mark shop_db /data rows
check "is up to date" says 'up to date' api stack outdated --exit-code

app 1.0 dropper '[ ! -e /data/marker ] || busybox rm /data/marker'
app 1.1 minor
app 2.0 major '[ "$(cat /greeting)" = hi ] || { echo no such greeting; exit 3; }'
check "new images and tags are found" outdated \
  '[.state, .newerTag, .newerMajorTag] == ["IMAGE_STATE_OUTDATED", "1.1", "2.0"]'
check "without a pull" equal "$(api image list --node h2 -q | wc -l)" 1
containers=$(runs h2)
check "an image that loses data fails its rehearsal" refuses 1 'the verify command of shop_db' api stack update shop
file 2.0 changed
check "a file that crashes fails too, with its last lines" refuses 1 'no such greeting' shop up -d --rehearse
app 1.0 usage 'exit 0'
check "so does a server that ends" refuses 1 'exited with 0' api stack update shop
check "none has touched the container" still_run h2 "$containers"
check "or its files" prints_words shop_db 'cat /data/marker /data/starts /greeting' 'rows one hello'
check "or left a copy" equal "$(copies rows) $(names service list)" 'h2:volume shop_db'

file 1.0 hello
app 1.0 two
check "a good image passes" says 'its health check and its verify command' api stack update shop db
check "and runs" runs_version shop_db two
check "it is a deploy" holds 'length == 2 and .[0].caller == "root@h1"' < <(api stack history shop -o json)
check "that can be rolled back" api stack rollback shop
check "to the old image" runs_version shop_db one
down_and_up() { shop down && shop up -d --wait; }
check "the stack goes down and up" down_and_up
check "and keeps that image" runs_version shop_db one
check "the update again" api stack update shop --no-rehearsal
check "the stack goes down and up" down_and_up
check "and keeps the new image" runs_version shop_db two

backup_password
quick_repository "$FLEET/repository"
check "a destination" api backup add local "$FLEET/repository" --password-file "$FLEET/password" \
  --schedule '0 0 29 2 *' --keep 1
app 1.0 wrecker 'echo wrecked >/data/marker; exit 1'
check "a deploy that fails is rolled back" refuses 1 'was rolled back;' api stack update shop --no-rehearsal
read -ra restore <<<"${last_output##*run: warren }"
check "to the image, but not the data" prints_words shop_db 'echo $VERSION; cat /data/marker' 'two wrecked'
check "the command that it names asks first" refuses 1 'replace volume shop_rows' api "${restore[@]}" </dev/null
check "and then" api "${restore[@]}" --yes
check "brings the data back" has shop_db /data rows
check "and keeps what it has replaced" is_in wrecked h2:trash

file 2.0 hi
check "a file is rehearsed with its own configs" says 'In the rehearsal, shop_db has passed' shop up -d --rehearse
check "and deployed" prints_words shop_db 'echo $VERSION; cat /data/marker' 'major rows'

VOLUME=/old "$E2E/../../scripts/web-image.sh" "$MACHINE/volume.tar"
release "$MACHINE/volume.tar" notes:latest one
compose h1:notes "$(IMAGE=127.0.0.1:5000/notes svc app '' '' 'x-warren: {backup: {verify: cat /old/marker}}')"
check "a stack keeps data in its image's VOLUME" api stack deploy -c /srv/notes/compose.yaml notes
mark notes_app /old notes
check "without backups" api backup delete local
release "$MACHINE/web.tar" notes:latest moved
check "an image without that VOLUME fails" refuses 1 'has no VOLUME /old' api stack update notes
release "$MACHINE/volume.tar" notes:latest two
check "one with it is verified on the data" says 'passed its verify command' api stack update notes
check "and leaves only the copy for a rollback" is_in notes 'h2:trash h2:volume'
registry_down
check "a registry that is down is unknown" refuses 5 unknown api stack outdated --exit-code
