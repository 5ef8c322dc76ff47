# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# An append-only REST server with a private authority, a slow destination, and e-mail. Then the machine is lost with
# the project's files and its only image.
use data backup-servers
fleet_up h1 new store
for host in h1 new; do mount_srv $host; done
backup_password
mkdir -p "$FLEET/rest"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=store \
  -addext subjectAltName=DNS:store -keyout "$FLEET/rest.key" -out "$FLEET/rest.crt" 2>/dev/null
printf '%s\n' RESTIC_REST_USERNAME=me 'RESTIC_REST_PASSWORD=p@ss/word' >"$FLEET/rest.env"
rest_up() {
  server_up store 8443 "$(program rclone)" --config /dev/null serve restic --addr :8443 --user me --pass p@ss/word \
    --cert "$FLEET/rest.crt" --key "$FLEET/rest.key" "$@" "$FLEET/rest"
}
repository=rest:https://store:8443/site
login=(--password-file "$FLEET/password" --env-file "$FLEET/rest.env")
require "an append-only server" rest_up --append-only
require "a cluster" starts h1 cluster init --node-id h1
require "with an image" load_image h1
put h1 shop/.env 'GREETING=hello'
compose h1:shop "$(svc web rows:/rows '' 'environment: {GREETING: "${GREETING}"}')" 'volumes: {rows: {}}'
check "and a stack" api stack deploy -c /srv/shop/compose.yaml shop
mark shop_web /rows first
check "its authority is unknown" refuses 1 --ca-file api backup add vault $repository "${login[@]}"
check "with --ca-file it is added, and says how to prune" says 'backup prune' \
  api backup add vault $repository "${login[@]}" --ca-file "$FLEET/rest.crt" --schedule '0 0 29 2 *' --keep 1
check "a backup" api backup run
mark shop_web /rows second
check "and another" api backup run
check "a dry run lists what has expired" equal "$(api backup prune --dry-run -o json | jq length)" 2
check "the server refuses to delete it" refuses 1 --append-only api backup prune
server_down store 8443 >/dev/null
check "without --append-only" rest_up
check "it is pruned" says '2 snapshots removed' api backup prune

run shop_web 'busybox head -c 2000000 /dev/urandom >/rows/table'
check "a slow destination" api backup add a-slow "$FLEET/slow" --password-file "$FLEET/password" \
  --schedule '0 0 29 2 *' --bandwidth 8KiB
api backup run shop_rows --destination a-slow >/dev/null 2>&1 &
slow=$!
is_slow_running() { api backup list -o json | jq -e '.[0].entries[] | select(.name == "shop_rows").state == "running"'; }
check "is busy" eventually 30 is_slow_running
check "another does not wait for it" api backup run --destination vault
check "while it is still busy" is_slow_running
api backup delete a-slow >/dev/null
wait $slow || true

mail="smtp://store:2525?from=warren@example.com&to=me@example.com"
check "alert add warns of a server that does not answer" says 'does not answer' api alert add mail "$mail"
require "a mail server" server_up store 2525 python3 "$E2E/helpers/mail-receiver.py" 2525 "$log/mail"
check "gets an alert" api alert test mail
check "as a message" grep -F "me@example.com | [mail] WARNING: this is a test of Warren's alerts | " "$log/mail"
check "a password" tell api alert add secure "${mail/store/me:secret@store}"
check "is not sent without TLS" told 'offers no TLS'
api alert delete secure >/dev/null

check "the machine is lost" ends KILL h1
API=new
check "a new one is restored" api cluster restore --from $repository "${login[@]}" --ca-file "$FLEET/rest.crt"
check "and started" starts new start
check "the service runs, with its image and its data" eventually 120 prints shop_web 'cat /rows/marker' second
check "the project's files are exported" api stack export shop /srv/shop
check "with .env" equal "$(on new cat /srv/shop/.env)" GREETING=hello
containers=$(runs new)
check "they deploy" api stack deploy -c /srv/shop/compose.yaml shop
check "what already runs" still_run new "$containers"
