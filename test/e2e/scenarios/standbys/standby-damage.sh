# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A damaged PostgreSQL does not overwrite both trees of its standby, and the commands of the condition bring it back.
use wal
fleet_up h1 h2 h3
mount_srv h1
require "a cluster" wal_fleet

project() { api compose -f "/srv/$1/compose.yaml" "${@:2}"; }
# database PROJECT INTERVAL [COMMAND]: it has no health check.
database() {
  compose "h1:$1" "  db: {image: 'postgres:debian', environment: {POSTGRES_PASSWORD: test}, restart: always," \
    "    volumes: [data:/var/lib/postgresql/data], x-warren: {standby: {every: $2}}${3:+, command: $3}}" \
    'volumes: {data: {}}'
  project "$1" up -d && eventually 90 sql "$1_db" 'create table rows as select 7 as n' &&
    awaits_copy "$1_data" && awaits_copy "$1_data"
}
# damage PROJECT: zeroes the control file, and kills the server.
damage() {
  on "$(node_of "$1_db")" sh -c 'dd if=/dev/zero of="$0/global/pg_control" bs=8k count=1 conv=notrunc && kill -9 "$1"' \
    "/var/lib/warren/volumes/$(volume "$1_data" .dataId)/data" "$(running "$1_db" '.[0].status.pid')"
}
# keeps PROJECT PLACE
keeps() { eventually 120 has_condition standby-keeps-sound-copy "$1_data .* so $2"; }
has_row() { equal "$(sql "$1_db" 'select n from rows')" 7; }
# returns PROJECT: runs the command of the condition.
returns() {
  local way
  way=$({ api status -o json || true; } | jq -r --arg name "$1_data" '.conditions[] |
    select(.kind == "standby-keeps-sound-copy" and .subject.name == $name).nextStep | sub(".*: warren "; "")')
  # shellcheck disable=SC2086 # words
  eventually 30 api $way && eventually 120 has_row "$1"
}

echo "  -- a database that is taken down between two copies"
require "a database with a row and a standby" database shop 20s
check "is damaged" damage shop
check "it crashes" eventually 30 has_condition crash-loop shop_db
check "and is taken down" project shop down
for _ in 1 2 3; do check "copies go on" awaits_copy shop_data; done
check "status says that a sound copy is kept" keeps shop node
project shop up -d >/dev/null 2>&1 || true
check "a switchover" api volume failover shop_data --detach
check "moves the sound copy to the trash" keeps shop 'the trash'
check "the condition's command brings the row back" returns shop
check "and ends the condition" eventually 60 has_no_condition standby-keeps-sound-copy ''

echo "  -- a database that takes long to crash"
require "a database that starts late" database slow 2s "[sh, -c, 'sleep 20; exec entrypoint postgres']"
check "is damaged" damage slow
check "it crashes again and again" eventually 120 has_condition crash-loop slow_db
check "status says that a sound copy is kept" keeps slow node
third=$(printf '%s\n' h1 h2 h3 | grep -vxF -e "$(volume slow_data .nodeId)" -e "$(volume slow_data .standbyStatus.nodeId)")
check "its standby moves" api volume update slow_data --standby-node "$third"
check "and the sound copy goes to the trash" keeps slow 'the trash'
check "the condition's command brings the row back" returns slow
fleet_down
