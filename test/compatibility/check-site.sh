# shellcheck shell=bash disable=SC2154 # run.sh and site.sh set the variables
# The part of run.sh that opens fixtures/site.

has_heartbeat() { jq -se 'any(.service == "beat")' "$log/requests"; }

serves_new_private_certificate() {
  served_certificate "$1" nas.lan >"$MACHINE/served.crt" &&
    [ "$(openssl x509 -in "$MACHINE/served.crt" -noout -fingerprint -sha256 | cut -d = -f 2)" != \
      "$(jq -r '.["nas.lan"].sha256' "$release/expected/site/https.json")" ] &&
    openssl verify -attime $(($(date +%s) + clock_shift)) -purpose sslserver -verify_hostname nas.lan \
      -CAfile <(jq -r .root "$release/expected/site/authority.json") "$MACHINE/served.crt"
}

# A node verifies again after six days, and takes the machine's uptime for time that has passed since the recording.
has_recorded_verification() {
  if (($(cut -d . -f 1 /proc/uptime) < 5 * 86400)); then
    matches site/verification view_verification h1
  else
    view_verification h1 | jq -e '.verifiedAt and .differenceCount == null'
  fi
}

# check_private_authority HOST
check_private_authority() {
  check "a private name's certificate is renewed" warren_on "$1" certificate renew nas.lan --timeout 2m
  check "the new one is served, and chains to the recorded root" eventually 60 serves_new_private_certificate "$1"
}

# w2 stays off, so that it cannot renew the replicas that the release wrote.
check_site_state() {
  local view file views=("${site_views[@]}" silences trash snapshots)
  require "containerd starts" start_containerd h3
  require "Traefik is imported" import_proxy_image h3
  launches h3 start
  check "without a manager, the floating address serves each name with its certificate" \
    eventually 60 matches site/https view_https h1
  require "a receiver runs" start_receiver
  if is_at_least 0.4.0; then
    views+=("${later_site_views[@]}")
    require "a mail server runs" start_mail_receiver
  fi
  require "the manager starts" starts h1 start
  require "the standby's node reconnects" eventually 60 m1 image list --node w3
  for view in "${views[@]}"; do
    check "the manager has the recorded $view" matches "site/$view" "view_$view" h1
  done
  for file in "$release"/files/site/*.yaml; do
    check "it plans no change for ${file##*/}" holds '.changes // [] == []' m1 stack deploy -c "$file" --dry-run
  done
}

check_kept_data() {
  check "the superseded volume has the lost write" matches site/superseded view_exported ledger-superseded-1
  check "it is deleted" m1 volume delete ledger-superseded-1
  check "a volume comes back from the trash" m1 volume undelete drafts
  check "with its files" matches site/drafts view_exported drafts
  require "the web server runs" eventually 60 runs_on h1 site_web w3
  check "it overwrites a file" write_to site_web tables/rows mistake
  check "the repository restores its volume" m1 backup restore pages --yes --timeout 2m
  check "with the recorded files" eventually 30 matches site/web view_mounted h1 site_web
}

check_alerts() {
  check "the receiver learns that w2 is down" eventually 60 alerted node-down w2 firing
  check "the recorded alert is resolved, and was not sent again" eventually 60 alerted failed-over ledger resolved
  check "the heartbeat arrives" eventually 70 has_heartbeat
  is_at_least 0.4.0 || return 0
  check "a mail says that w2 is down" eventually 60 grep '^team@example.com .*node w2 is down' "$log/mail"
}

check_standbys() {
  local files
  check "ledger fails over to the recorded replica" m1 volume failover ledger --yes --machine-is-off --timeout 2m
  check "its service runs on the standby's node" eventually 30 runs_on h1 site_ledger w3
  check "with the recorded files" matches site/ledger view_mounted h1 site_ledger
  require "containerd starts" start_containerd h2
  require "the primary's node starts" starts h2 start
  require "orders runs there" eventually 60 runs_on h1 site_orders w2
  check "with the recorded files" eventually 30 matches site/orders view_mounted h1 site_orders
  if is_at_least 0.4.0; then
    check "its standby has its recorded verification" eventually 60 has_recorded_verification
    check "and passes another verification" m1 volume verify orders
  fi
  check "it changes a file" write_to site_orders tables/rows changed
  files=$(view_mounted h1 site_orders)
  check "it switches over through the recorded copy and replica" m1 volume failover orders --timeout 2m
  check "its service runs on the standby's node" eventually 30 runs_on h1 site_orders w3
  check "with that change" equal "$(view_mounted h1 site_orders)" "$files"
}

# Without --read-data a check does not meet the damage, so only the record can make it fail.
fails_for_recorded_damage() {
  local found
  found=$(jq -er '.[0].since[:19]' "$release/expected/site/damage.json") &&
    refuses 1 "damage was found at $found" m1 backup check spare --timeout 2m
}

# h4 takes the place of w3. It has no journal, so the certificates' keys come from the restored store.
check_lost_site() {
  local name
  for name in h1 h2 h3; do fleet_power_off "$name"; done
  find "$repository" -mindepth 1 -delete
  unpack site/repository "$repository"
  require "containerd starts" start_containerd h4
  require "Traefik is imported" import_proxy_image h4
  require "the repository restores the cluster on a new machine" \
    warren_on h4 cluster restore --from /srv --password-file "$MACHINE/password" --node-id w3 --workers-lost
  require "it starts" starts h4 start
  for name in specs alerts certificates ingress routes; do
    check "it has the recorded $name" matches "site/$name" "view_$name" h4
  done
  for name in ledger orders web; do
    check "$name runs with its recorded files" eventually 120 matches "site/$name" view_mounted h4 "site_$name"
  done
  check "each name is served with its certificate" eventually 60 matches site/https view_https h4
  is_at_least 0.4.0 || return 0
  # A restore forgets the drills of data that it has yet to fetch.
  for name in authority damage; do check "it has the recorded $name" matches "site/$name" "view_$name" h4; done
  check_private_authority h4
}

check_site() {
  section "the site of ${release##*/}"
  if [ -z "${CI:-}" ] && ! can_get_traefik; then
    echo "  SKIP  the site of ${release##*/} is not tested: install micromamba, which gets Traefik"
    return
  fi
  site_up
  set_clock "$(cat "$release/fixtures/site/time")"
  unpack site/manager "$(data_directory h1)"
  unpack site/primary "$(data_directory h2)"
  unpack site/standby "$(data_directory h3)"
  unpack site/repository "$repository"
  check_site_state
  check_kept_data
  check_alerts
  check_standbys
  if is_at_least 0.4.0; then
    check_private_authority h1
    check "the damaged destination still fails its check" fails_for_recorded_damage
    check "and its alert was not sent again" alerted backup-damaged spare ''
  fi
  check_metrics site-metrics h1 9090
  if $checks_all; then check_lost_site; fi
  fleet_down
}
