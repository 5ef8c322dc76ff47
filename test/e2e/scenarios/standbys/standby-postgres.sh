# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# The example of docs/guides/high-availability.md: PostgreSQL loses its node, and answers on another with no command.
use alerts probes databases failovers
API=h1
fleet_up h1 h2 h3
require "three managers run" three_managers
# shellcheck disable=SC2016 # a fence of Markdown
awk '/^```yaml/ { inside = 1; next } inside && /^```/ { exit } inside' "$E2E/../../docs/guides/high-availability.md" |
  sed 's/postgres:17/postgres:debian/' >"$FLEET/compose.yaml"
check "the guide's file is deployed" on h1 env DB_PASSWORD=test "$WARREN" stack deploy -c "$FLEET/compose.yaml" shop
check "a row is written" eventually 120 run_in shop_db env PGPASSWORD=test psql -h 127.0.0.1 -U postgres \
  -c "create table orders as select 'kept' as item"
check "and copied" awaits_copy shop_pgdata
check "a failover is possible" eventually 60 standby_is shop_pgdata .autoReady
old=$(node_of shop_db)
API=$(volume shop_pgdata .standbyStatus.nodeId)
require "a receiver listens" start_receiver "$API"
check "for alerts with a long delay" api alert add phone "http://$API:8000/json/HOOKSECRET" --format json --after 1h

began=$(now_ms)
fleet_power_off "$old"
answers() { runs_on shop_db "$API" && equal "$(sql shop_db 'select item from orders')" kept; }
check "it answers on the standby's node, with the row" eventually 120 answers
echo "        after $(($(now_ms) - began)) ms"
check "an alert says from when the data is" eventually 60 received json 'any(.text | test("failed over.* as of 2"))'
check "the third node gets a standby" eventually 120 standby_is shop_pgdata ".autoReady and .nodeId != \"$old\""

fleet_boot "$old"
check "the old node returns" starts "$old" start
has_old_data() { api volume export shop_pgdata-superseded-1 - | tar -t | grep PG_VERSION; }
check "its data can be exported" eventually 60 has_old_data
check "and it runs nothing" still_run "$old" ""
check "deleting that data" api volume delete shop_pgdata-superseded-1
check "ends the condition" has_no_condition failed-over .
fleet_down
