# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A damaged PostgreSQL does not overwrite both trees of its standby, and the commands of the condition bring it back.
use wal
fleet_up h1 h2 h3
require "a cluster" wal_fleet
require "a database with a standby" deploy_shop '{every: 2s}'
require "has a row" eventually 60 ask 'create table rows as select 7 as n'
require "which is copied" awaits_copy shop_data
old=$(node_of shop_db)
new=$(other "$old")

check "its control file is zeroed, and it is killed" on "$old" sh -c \
  'dd if=/dev/zero of="$0/global/pg_control" bs=8k count=1 conv=notrunc && kill -9 "$1"' \
  "/var/lib/warren/volumes/$(volume shop_data .dataId)/data" "$(running shop_db '.[0].status.pid')"
check "status says that a sound copy is kept" eventually 60 has_condition standby-keeps-sound-copy "node $new keeps"
for _ in 1 2 3; do check "copies go on" awaits_copy shop_data; done

check "a switchover" api volume failover shop_data --detach
check "moves the sound copy to the trash" eventually 120 has_condition standby-keeps-sound-copy "trash of node $new"
way=$({ api status -o json || true; } |
  jq -r '.conditions[] | select(.kind == "standby-keeps-sound-copy").nextStep | sub(".*: warren "; "")')
# shellcheck disable=SC2086 # words
check "the condition's command" eventually 30 api $way
has_row() { equal "$(ask 'select n from rows')" 7; }
check "brings the row back" eventually 120 has_row
check "and ends the condition" eventually 60 has_no_condition standby-keeps-sound-copy ''
fleet_down
