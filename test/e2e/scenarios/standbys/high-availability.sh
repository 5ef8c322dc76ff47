# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# examples/guestbook on three hosts, behind HTTPS at a floating address. POWER_CUTS of them (1) lose power in turn.
use alerts floating-address failovers backup-servers
lan_up h1 h2 h3
site() { fetch ca "$FLOATING" app.example.com / "$@"; }

# An entry is the time at which it was sent. The log has that time and the time of the answer.
write_entries() {
  local entry
  until [ -e "$log/stop-client" ] || [ ! -d "$log" ]; do
    entry=$(now_ms)
    if [ "$(site -m 3 -d "$entry")" = "$entry" ]; then echo "{\"sent\": $entry, \"answered\": $(now_ms)}"; fi
    sleep 0.5
  done >>"$log/entries" 2>>"$log/client.log"
}
wrote_since() { jq -se --argjson time "$1" 'map(select(.sent > $time)) | length >= 10' "$log/entries"; }
# outage_since TIME: the longest gap between two answers, in milliseconds.
outage_since() {
  jq -s --argjson time "$1" '[$time, (.[].answered | select(. > $time))] |
    [range(1; length) as $i | .[$i] - .[$i - 1]] | max' "$log/entries"
}
# Each missing entry must lie between a failover and the time that Warren gave for its data.
lost_only_what_was_reported() {
  cp "$log/entries" "$log/acknowledged"
  site >"$log/present" || return 1
  jq -s --slurpfile present "$log/present" --slurpfile failovers "$log/failovers" '
    def ms: (.[:19] + "Z" | fromdate) + ("0" + .[19:-1] | tonumber) | . * 1000;
    map(select(.sent | IN($present[]) | not) | . as $entry |
      select(any($failovers[]; $entry.answered >= (.dataTime | ms) and $entry.sent <= (.at | ms)) | not))' \
    "$log/acknowledged" | holds 'length == 0'
}
# alerted KIND NAME STATE: that of the last message about it.
alerted() {
  received json "[.[].body | fromjson | .conditions[] | select(.kind == \"$1\" and .subject.name == \"$2\")] |
    last.state == \"$3\""
}
is_protected() {
  all_are_back && standby_is guestbook_data .autoReady && equal "$(running guestbook_web length)" 2 &&
    api ingress config -o json | holds '(.addressHolders | length) == 1 and (.addressBackups | length) == 2'
}

backup_password
require "an S3 server" s3_up ca
require "a receiver of alerts" start_receiver ca
require "three managers" three_managers
require "with Traefik" load_traefik h1 h2 h3
for host in h1 h2 h3; do c $host images import "$(debian_image app)" >/dev/null; done
check "the ingress, at a floating address" enable_ingress --address "$FLOATING"
check "backups" \
  api backup add offsite s3:http://ca:9000/bucket --password-file "$FLEET/password" --env-file "$FLEET/s3.env"
check "an alert" api alert add team http://ca:8000/json --after 10s
cp -r "$E2E/../../examples/guestbook" "$FLEET"
check "the example" on h1 env WEB_IMAGE=app:debian DB_IMAGE=postgres:debian DB_PASSWORD=s3cret \
  "$WARREN" stack deploy -c "$FLEET/guestbook/compose.yaml" --timeout 5m
check "answers over HTTPS" eventually 120 site
check "and is backed up" api backup run
touch "$log"/{entries,failovers}
write_entries &
client=$!

remaining=" h1 h2 h3"
for _ in $(seq "${POWER_CUTS:-1}"); do
  [[ -n $remaining && $failed = 0 ]] || break
  check "the client writes" eventually 60 wrote_since "$(now_ms)"
  check "the standby has its entries" awaits_copy guestbook_data
  check "any host may fail" eventually 180 is_protected
  check "the client writes more than the standby has" eventually 60 wrote_since "$(now_ms)"
  # The database's host goes first, so that the rounds have as many failovers as possible.
  primary=$(node_of guestbook_db)
  victim=$primary
  [[ $remaining == *$victim* ]] || victim=${remaining##* }
  remaining=${remaining/ $victim/}
  if [ "$victim" = h1 ]; then API=h2; else API=h1; fi
  echo "  -- $victim loses power; the database is on $primary, and the address on $(holders)"
  cut_at=$(now_ms)
  # A machine without power closes no connection.
  fleet_cut "$victim"
  fleet_power_off "$victim"
  check "the application answers again" eventually 120 wrote_since "$(now_ms)"
  check "the alert arrives" eventually 90 alerted node-down "$victim" firing
  if [ "$victim" = "$primary" ]; then
    check "and so does that of the failover" eventually 60 alerted failed-over guestbook_data firing
    volume guestbook_data .standbyStatus.lastFailover >>"$log/failovers"
  fi
  fleet_boot "$victim"
  check "$victim returns" starts "$victim" start
  check "the alert clears" eventually 120 alerted node-down "$victim" resolved
  check "the client still writes" eventually 60 wrote_since "$(now_ms)"
  outage=$(outage_since "$cut_at")
  check "it waited for at most 30 s: $outage ms" test "$outage" -le 30000
  check "no more is lost than Warren reported" lost_only_what_was_reported
done
touch "$log/stop-client"
wait "$client"

check "one certificate served throughout" equal "$(issued)" 1
check "backups follow the data" api backup run
mapfile -t superseded < <(api volume list -o json | jq -r '.[] | select(.superseded) | .name')
check "each failover kept the old data" equal "${#superseded[@]}" "$(jq -s length "$log/failovers")"
check "deleting that" api volume delete "${superseded[@]}"
check "leaves no condition" eventually 120 shows "$API" ""
check "and clears the failover's alert" eventually 120 alerted failed-over guestbook_data resolved
