#!/usr/bin/env bash
# record.sh VERSION: writes the fixtures and the expected output in releases/VERSION with that release's binary.
# releases/VERSION/commit and releases/VERSION/files must exist. It uses the features of the newest release. Needs root.
set -euo pipefail
COMPATIBILITY=$(cd "$(dirname "$0")" && pwd)
release=$COMPATIBILITY/releases/${1:?usage: record.sh VERSION}
WARREN=$("$COMPATIBILITY/released-binary.sh" "$1")
# shellcheck source=test/compatibility/harness.sh
source "$COMPATIBILITY/harness.sh"
# shellcheck source=test/compatibility/fixtures.sh
source "$COMPATIBILITY/fixtures.sh"
# shellcheck source=test/compatibility/images.sh
source "$COMPATIBILITY/images.sh"
# shellcheck source=test/compatibility/stacks.sh
source "$COMPATIBILITY/stacks.sh"
# shellcheck source=test/compatibility/access.sh
source "$COMPATIBILITY/access.sh"
# shellcheck source=test/compatibility/logins.sh
source "$COMPATIBILITY/logins.sh"
# shellcheck source=test/compatibility/takeover.sh
source "$COMPATIBILITY/takeover.sh"
# shellcheck source=test/compatibility/site.sh
source "$COMPATIBILITY/site.sh"
# shellcheck source=test/compatibility/record-site.sh
source "$COMPATIBILITY/record-site.sh"
# shellcheck source=test/compatibility/server.sh
source "$COMPATIBILITY/server.sh"
# shellcheck source=test/compatibility/record-server.sh
source "$COMPATIBILITY/record-server.sh"
# shellcheck source=test/compatibility/histories.sh
source "$COMPATIBILITY/histories.sh"
# shellcheck source=test/compatibility/restored.sh
source "$COMPATIBILITY/restored.sh"
# shellcheck source=test/compatibility/following.sh
source "$COMPATIBILITY/following.sh"
# shellcheck source=test/compatibility/downloads.sh
source "$COMPATIBILITY/downloads.sh"
# shellcheck source=test/compatibility/shared-paths.sh
source "$COMPATIBILITY/shared-paths.sh"
# shellcheck source=test/compatibility/office.sh
source "$COMPATIBILITY/office.sh"
# shellcheck source=test/compatibility/depot.sh
source "$COMPATIBILITY/depot.sh"
# shellcheck source=test/compatibility/swarm.sh
source "$COMPATIBILITY/swarm.sh"

out=$MACHINE/recorded
mkdir -p "$out"/{fixtures,expected,surface}
save() { "${@:2}" >"$out/$1"; }

# hide_machine HOST...: a node stores its DNS servers and its devices, which differ from machine to machine.
hide_machine() {
  local host
  echo 'nameserver 10.250.0.11' >"$MACHINE/resolv.conf"
  for host in "$@"; do
    on "$host" mount --bind "$MACHINE/resolv.conf" /etc/resolv.conf
    on "$host" bash -ec 'mkdir /run/dev; mount -t tmpfs -o mode=755 tmpfs /run/dev; mkdir /run/dev/{pts,shm}; cd /dev
      cp -a --parents null zero full random urandom tty ptmx net/tun fd std{in,out,err} /run/dev
      mount --bind pts /run/dev/pts; mount --move /run/dev /dev'
  done
}

# The API can set container labels, but no command or file can.
create_with_container_labels() {
  call_api h1 "$MACHINE/api/proto" CreateService <<'TEXT'
spec {
  name: "labelled"
  replicated {}
  task { container { image: "web:demo" labels { key: "owner" value: "shop" } } }
}
TEXT
}

# What the native file names, and what the stacks declare as external.
create_shared_objects() {
  mkdir -p "$MACHINE/archive/2025" && echo 'closed books' >"$MACHINE/archive/2025/report" &&
    m1 network create edge --label team=platform &&
    m1 network create private --internal &&
    tar -C "$MACHINE/archive" --mode u=rwX,go=rX -c . | m1 volume import archive - --node w2 &&
    m1 volume create media --opt type=nfs --opt o=addr=192.0.2.7 --opt device=:/media --label team=platform &&
    printf first-token | m1 secret create token - --label team=platform &&
    printf second-token | m1 secret update token - &&
    printf memory-only | m1 secret create api-key - --no-offline &&
    printf 'grüß dich\n' | m1 config create motd - &&
    printf letmein | m1 registry login registry.invalid --username deploy --password-stdin
}

# The metric appears only after the resolver's first report.
counts_dns_queries() { reaches_db_by_name && metric_names h2 9090 | grep warren_dns_queries_total; }

write_files() {
  in_container shop_db 'busybox mkdir /data/tables; echo 42 >/data/tables/orders
      busybox chown 33:34 /data/tables/orders; busybox chmod 640 /data/tables/orders
      busybox ln -s tables/orders /data/latest; echo warm >/cache/entry' &&
    in_container shop_web 'echo uploaded >/uploads/second' &&
    in_container notes_app 'echo edited >/pages/second; echo balanced >/ledger/today'
}

# Prints the JSON names of the fields of a message and of the messages in it.
fields_of() {
  local name type
  sed -nE "s/^field $1\.(\w+) = [0-9]+: (repeated |optional )?(\S+).*/\1 \3/p" "$out/surface/api.txt" |
    while read -r name type; do
      sed -E 's/_(.)/\u\1/g' <<<"$name"
      [[ $type != warren.* || $type == *Entry ]] || fields_of "$type"
    done
}
uses_every_spec_field() {
  lacks_nothing <(fields_of warren.v1.ServiceSpec) \
    <(jq -r '.[].spec | paths | last' "$out"/expected/{services,{site,server,depot}/specs}.json)
}
has_snapshot_and_entries() {
  cp -r "$(data_directory h1)/raft" "$MACHINE/raft"
  python3 - "$MACHINE"/raft/log.sqlite <<'PYTHON'
import sqlite3, sys
query = 'SELECT count(*) FROM entries, snapshot WHERE snapshot."index" > 0 AND entries."index" > snapshot."index"'
sys.exit(sqlite3.connect(sys.argv[1]).execute(query).fetchone()[0] == 0)
PYTHON
}
# has_newest_format BACKUP: a snapshot's format is one more than the highest feature level that its cluster has used.
has_newest_format() {
  local format
  # After a line and a header with its length comes the snapshot, whose first field is the format.
  format=$(python3 -c 'import sys; data = sys.stdin.buffer.read().partition(b"\n")[2]
print(data[4 + int.from_bytes(data[:4]) + 1])' <"$out/fixtures/$1") &&
    equal "$format" "$(jq '.description.featureLevel + 1' "$out/expected/manager.json")"
}
pack() { tar --sort=name --numeric-owner -C "$2" "${@:3}" -czf "$out/fixtures/$1.tar.gz" .; }

section "commands and API"
git -C "$ROOT" archive "$(cat "$release/commit")" api/proto | tar -x -C "$MACHINE"
require "commands" save surface/commands.txt "$COMPATIBILITY/surface.py" commands "$WARREN"
require "API" save surface/api.txt "$COMPATIBILITY/surface.py" api "$MACHINE/api/proto"

section "a cluster with state"
require "the images are made" make_pinned_images
fleet_up h1 h2 h3
hide_machine h1 h2 h3
for host in h1 h2; do mount_srv "$host" && copy_projects "$(srv_directory "$host")"; done
# One year back, so that the certificates have expired and run.sh depends on its clock from the first day.
set_clock $(($(date +%s) - 366 * 86400))
require "the manager starts" starts h1 cluster init --node-id m1 --manager-only --api-addr h1:8181 --bind-addr h1:7171 \
  --metrics-addr 127.0.0.1:9191 --node-down 1h --raft-profile wan --cpu 2 --memory 2 --label rack=1 \
  --cluster-range 10.200.0.0/16
m1 cluster join-token worker -q >"$out/fixtures/rotated-token"
m1 cluster join-token worker --rotate -q >"$out/fixtures/worker-token"
m1 cluster join-token manager -q >"$out/fixtures/manager-token"
require "containerd starts" start_containerd h2
require "the worker joins" starts h2 worker start --manager h1:8181 --token-file "$out/fixtures/worker-token" \
  --node-id w2 --cpu 4 --memory 4 --label zone=a --cni-subnet 10.77.0.0/24 --bridge shop0 --dns 10.250.0.11
require "the worker gets a label" m1 node label w2 disk=ssd
require "networks, volumes, secrets, a config and a registry login are created" create_shared_objects
require "services are created" m1 apply -f "$release/files/native.yaml" --detach
require "they run" eventually 60 holds \
  'map(select(.status.state == "TASK_STATE_RUNNING" and .serviceName != "job")) | length == 6' m1 task list
require "one fails" eventually 60 holds 'any(.status.state == "TASK_STATE_FAILED")' m1 service ps job --all
require "one has container labels" create_with_container_labels
require "one is updated" m1 service update web --env-add RELEASE=2 --timeout 2m
require "a context is exported" m1 context export "$out/fixtures/context.json" --name admin
require "and imported" m1 context import shop "$out/fixtures/context.json"
require "another is exported" m1 context export "$MACHINE/former.json" --name former
require "and imported" m1 context import former "$MACHINE/former.json"
require "and revoked" m1 context revoke former
require "a stack is deployed on the worker" deploy h2 /srv/shop --context shop
require "and one on the manager" deploy h1 /srv/notes
require "their tasks write files" write_files
record_roles
record_login
record_takeover

# A change of membership forces a snapshot, and a peer makes the transport's metrics appear.
require "a second manager joins" starts h3 manager join --leader h1:8181 --node-id m3 --manager-only \
  --token-file "$out/fixtures/manager-token"
require "and votes" eventually 30 holds '.servers | map(.suffrage) == ["SUFFRAGE_VOTER", "SUFFRAGE_VOTER"]' \
  m1 cluster info
require "metrics" save surface/metrics.txt metric_names h1 9191
require "the worker counts a DNS query" eventually 30 counts_dns_queries
require "the worker's metrics" save surface/worker-metrics.txt metric_names h2 9090
require "it leaves" warren_on h3 leave
require "and is gone" eventually 30 holds 'map(.id) == ["m1", "w2"]' m1 node list

require "a rollback follows the snapshot" m1 service rollback web --timeout 2m
require "a canary is left staged" m1 service update canary --env-add RELEASE=2 --timeout 2m
require "old containers have stopped" eventually 60 holds \
  'all(.desiredState == "DESIRED_STATE_RUNNING" or .status.state != "TASK_STATE_RUNNING")' m1 task list --all

section "recording"
record_invitation
require "containers" save expected/containers.json view_containers
require "process" save expected/process.json view_process "$(container_of web)"
require "files" save expected/files.json view_files
require "the worker stops" ends TERM h2
for view in services revisions tasks worker manager cluster contexts "${stack_views[@]}" "${access_views[@]}" events; do
  require "$view" save "expected/$view.json" "view_$view" h1
done
for file in "$release"/files/*.yaml; do
  require "${file##*/}" save "expected/$(basename "$file" .yaml).json" view_file h1 "$file"
done
require "the image from Docker" export_wiki_image "$out/expected"
require "backup" m1 cluster backup "$out/fixtures/backup"
require "it has the newest format" has_newest_format backup
require "the manager stops" ends TERM h1
require "its log has a snapshot and later entries" has_snapshot_and_entries
fleet_power_off h2
pack manager "$(data_directory h1)"
pack worker "$(data_directory h2)"
pack srv "$(srv_directory h2)" --exclude ./bin
pack images "$pinned_images"
pack config "$XDG_CONFIG_HOME"
echo $(($(date +%s) + clock_shift + 60)) >"$out/fixtures/time"
fleet_down

record_site
record_server
record_restored
record_office
record_depot
record_swarm
require "every field of the spec is in use" uses_every_spec_field

rm -rf "$release"/{fixtures,expected,surface}
cp -r "$out"/* "$release"
