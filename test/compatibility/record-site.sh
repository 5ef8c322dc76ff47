# shellcheck shell=bash disable=SC2154 # record.sh and site.sh set the variables
# The part of record.sh that writes fixtures/site and expected/site.

# import_volume NAME NODE
import_volume() {
  local files=$MACHINE/volumes/$1
  install -D -o 33 -g 34 -m 640 /dev/stdin "$files/tables/rows" <<<"rows of $1" &&
    ln -s tables/rows "$files/latest" &&
    tar -C "$files" --numeric-owner -c . | m1 volume import "$1" - --node "$2"
}

# has_standby VOLUME NODE
has_standby() { holds ".standbyStatus | .state == \"ok\" and .nodeId == \"$2\"" m1 volume inspect "$1"; }

import_certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=own.example.com \
    -addext subjectAltName=DNS:own.example.com -keyout "$MACHINE/own.key" -out "$MACHINE/own.crt" &&
    m1 certificate import --cert "$MACHINE/own.crt" --key "$MACHINE/own.key"
}

save_authority() { m1 certificate ca >"$MACHINE/authority.crt"; }

# damage_pack REPOSITORY: flips a bit in its smallest pack, which has the content of one file and no tree.
damage_pack() {
  python3 -c 'import pathlib, sys
pack = min(pathlib.Path(sys.argv[1]).glob("data/*/*"), key=lambda path: path.stat().st_size)
data = bytearray(pack.read_bytes())
data[20] ^= 1
pack.write_bytes(data)' "$1"
}

# has_files HOST PATTERN...: each matches a path in the host's directory of volumes.
has_files() {
  local pattern
  for pattern in "${@:2}"; do compgen -G "$(data_directory "$1")/volumes/$pattern" || return 1; done
}

start_site() {
  local n
  site_up
  hide_machine h1 h2 h3
  # Pebble dates its certificates by the real clock.
  set_clock "$(date +%s)"
  require "the manager starts" starts h1 cluster init --node-id m1 --manager-only --node-down 10s
  for n in 2 3; do
    require "containerd starts on h$n" start_containerd h$n
    require "w$n joins" starts h$n worker start --manager h1:8080 --node-id w$n \
      --token "$(m1 cluster join-token worker -q)"
  done
  require "ledger is imported" import_volume ledger w3
  require "orders is imported" import_volume orders w2
  require "pages is imported" import_volume pages w3
  require "the services run" deploy h1 "$release/files/site"
  require "a stack uses the other fields" m1 stack deploy -c "$release/files/site/options.yaml" --detach
  require "one of its services is stopped" m1 service stop options_app
}

# An interval of an hour keeps later writes out of the standbys.
create_site_data() {
  require "ledger gets a standby" m1 volume update ledger --standby --every 1h
  require "which is copied" eventually 90 has_standby ledger w2
  require "a write follows the copy" write_to site_ledger lost never-copied
  fleet_power_off h3
  require "w3 is down" eventually 60 node_is w3 DOWN
  require "ledger fails over" m1 volume failover ledger --yes --timeout 2m
  fleet_boot h3
  hide_machine h3
  mount_repository h3
  require "containerd starts again" start_containerd h3
  require "w3 returns" starts h3 start
  require "and gets the standby of ledger" eventually 90 has_standby ledger w3
  require "orders gets a standby" m1 volume update orders --standby --standby-node w3 --every 1s --max-freeze 20s \
    --bandwidth 10MiB
  require "whose replica has both trees" eventually 90 has_files h3 '*.replica/spare/*/data/latest'
  require "and is then copied hourly" m1 volume update orders --every 1h
  require "ledger's standby is verified" m1 volume verify ledger
  require "and that of orders" m1 volume verify orders
  require "drafts is imported" import_volume drafts w3
  require "its files" save expected/site/drafts.json view_exported drafts
  require "it goes to the trash" m1 volume delete drafts
}

create_site_ingress() {
  require "Traefik is imported" import_proxy_image h3
  require "Pebble runs" acme_up h4 h3
  require "a certificate is imported" import_certificate
  require "w3 gets a label" m1 node label w3 edge=yes
  require "the ingress is enabled" m1 ingress enable --email admin@example.com --acme-server "$ACME_SERVER" \
    --acme-ca "$MACHINE/pebble.crt" --image "$proxy_image" --constraint node.labels.edge==yes \
    --address "$floating_address" --trusted-proxy 192.0.2.0/24
  require "it serves a certificate from Pebble" eventually 120 fetch h4 "$floating_address" acme.example.com
  require "and the imported one" fetch h4 "$floating_address" own.example.com / --cacert "$MACHINE/own.crt"
  require "the cluster has a private authority" eventually 60 save_authority
  require "whose certificate is served" \
    eventually 60 fetch h4 "$floating_address" nas.lan / --cacert "$MACHINE/authority.crt"
}

create_site_alerts() {
  require "a receiver runs" start_receiver
  require "an alert is added" m1 alert add team http://team:letmein@127.0.0.1:8000/json/hook --after 0s
  require "and a heartbeat" m1 alert add alive http://127.0.0.1:8000/beat/site --heartbeat
  require "a mail server runs" start_mail_receiver
  require "and gets alerts" m1 alert add mail 'smtp://127.0.0.1:2525?from=warren@example.com&to=team@example.com' \
    --after 0s
  require "a stack is silenced" m1 alert silence stack/options --for 24h
  require "the failover is reported" eventually 60 alerted failed-over ledger firing
}

# `local` gets the later backup, so that restores choose it, and its copy of the cluster's state knows of the damage.
create_site_backups() {
  local directory
  # restic tunes a key's cost to the recording machine, and the gate would pay that in each of its runs.
  for directory in "$repository"{/spare,}; do "$E2E/helpers/quick-repository.py" "$directory" "$MACHINE/password"; done
  require "a destination is added" m1 backup add spare /srv/spare --password-file "$MACHINE/password" \
    --schedule '0 4 1 7 *' --max-freeze 20s --verify-every 90d --drill '0 5 1 7 *' --bandwidth 50MiB
  require "and gets a backup" m1 backup run
  require "which passes a drill" m1 backup drill --stack site
  require "one of its packs is damaged" damage_pack "$repository/spare/volumes"
  require "a check finds that" refuses 1 'checks failed' m1 backup check spare --read-data
  require "and it is reported" eventually 60 alerted backup-damaged spare firing
  require "another destination is added" m1 backup add local /srv --password-file "$MACHINE/password" \
    --schedule '0 3 1 7 *' --time-zone Europe/Berlin --keep 3d,2w --max-freeze 20s
  require "and gets a backup" m1 backup run --destination local
}

record_site() {
  local view name
  mkdir "$out"/{fixtures,expected}/site
  section "the site"
  start_site
  create_site_data
  create_site_ingress
  create_site_alerts
  create_site_backups

  section "recording the site"
  for name in ledger orders web; do
    require "files of $name" save "expected/site/$name.json" view_mounted h1 "site_$name"
  done
  require "superseded files" save expected/site/superseded.json view_exported ledger-superseded-1
  require "they have the lost write" grep never-copied "$out/expected/site/superseded.json"
  for view in "${site_views[@]}" "${later_site_views[@]}" verification silences trash snapshots https; do
    require "$view" save "expected/site/$view.json" "view_$view" h1
  done
  require "metrics" save surface/site-metrics.txt metric_names h1 9090
  for name in h1 h2 h3; do require "$name stops" ends TERM "$name"; done
  fleet_down
  require "the primary has its copies and fingerprints" has_files h2 '*.copy/data/latest' '*.copy/index*' '*.sent'
  pack site/manager "$(data_directory h1)"
  pack site/primary "$(data_directory h2)"
  pack site/standby "$(data_directory h3)"
  pack site/repository "$repository"
  echo $(($(date +%s) + clock_shift + 60)) >"$out/fixtures/site/time"
}
