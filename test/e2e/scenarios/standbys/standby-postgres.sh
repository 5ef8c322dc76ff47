# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# The example of docs/guides/high-availability.md: PostgreSQL loses its node, and answers on another with no command.
use probes databases failovers
API=h1
fleet_up h1 h2 h3
require "three managers run" three_managers
# shellcheck disable=SC2016 # a fence of Markdown
awk '/^```yaml/ { inside = 1; next } inside && /^```/ { exit } inside' "$E2E/../../docs/guides/high-availability.md" |
  sed 's/postgres:17/postgres:debian/' >"$FLEET/compose.yaml"
check "the guide's file is deployed" on h1 env DB_PASSWORD=test "$WARREN" stack deploy -c "$FLEET/compose.yaml" shop
check "a row is written" eventually 120 run_in shop_db env PGPASSWORD=test psql -h 127.0.0.1 -U postgres \
  -c "create table orders as select 'kept' as item"
check "a failover is possible" eventually 120 standby_is shop_pgdata .autoReady
old=$(node_of shop_db)
API=$(volume shop_pgdata .standbyStatus.nodeId)

began=$(now_ms)
fleet_power_off "$old"
answers() { runs_on shop_db "$API" && equal "$(sql shop_db 'select item from orders')" kept; }
check "it answers on the standby's node, with the row" eventually 120 answers
echo "        after $(($(now_ms) - began)) ms"
check "and has lost nothing" claims_no_loss shop_pgdata "$old"
check "the third node gets a standby" eventually 120 standby_is shop_pgdata ".autoReady and .nodeId != \"$old\""

fleet_boot "$old"
check "the old node returns" starts "$old" start
check "its data goes to the trash" eventually 60 says shop_pgdata-superseded-1 api volume list --deleted
check "and it runs nothing" still_run "$old" ""
fleet_down
