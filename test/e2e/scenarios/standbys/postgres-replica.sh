# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# examples/postgres-replica loses the primary's node while a client commits, and later that of the replica. The
# commands are those of docs/operations/postgres-replica.md.
use fleet probes databases failovers
API=h2
fleet_up h1 h2 h3
require "three managers run" three_managers
cp -r "$E2E/../../examples/postgres-replica" "$FLEET"
# deploy VARIABLE=VALUE...
deploy() {
  on $API env DB_IMAGE=postgres:debian DB_PASSWORD=test NODE_TWO=h2 "$@" \
    "$WARREN" stack deploy -c "$FLEET/postgres-replica/compose.yaml" pg --timeout 5m
}
url='postgresql://postgres:test@one,two/postgres?target_session_attrs=read-write&connect_timeout=5'
client() { api service exec --timeout 20s pg_two -- psql "$url" -qAtc "$1" </dev/null; }
is_synchronous() { equal "$(client 'select application_name, sync_state from pg_stat_replication')" "$1|sync"; }
check "the example is deployed" deploy CREATE=yes NODE_ONE=h1
check "its replica is synchronous" eventually 60 is_synchronous two
check "a table" client 'create table orders (number int)'

inserts='for n in $(seq 100000); do echo "insert into orders values ($n) returning number;"; done | psql "$0" -qAt'
run_in pg_two sh -c "$inserts" "$url" >"$log/confirmed" 2>"$log/client.log" &
disown
check "a client commits" eventually 60 grep -qx 200 "$log/confirmed"
fleet_power_off h1
check "the primary's node is lost" eventually 60 node_state_is h2 h1 down
last=$(tail -1 "$log/confirmed")
check "its service is deleted" api service delete pg_one --detach
check "the replica is promoted" run_in pg_two psql -c 'select pg_promote()'
check "and has every confirmed commit" equal "$(client "select count(*) from orders where number <= $last")" "$last"
check "the old volume is deleted" eventually 60 api volume delete pg_one --force
check "a new replica is deployed" deploy NODE_ONE=h3
check "which is synchronous" eventually 60 is_synchronous one
check "commits go on" client 'insert into orders values (-1)'
has_row() { equal "$(sql pg_one "select count(*) from orders where number = $1")" 1; }
check "and reach it" eventually 30 has_row -1

fleet_boot h1
check "the old node returns" starts h1 start
check "and runs no server" eventually 60 still_run h1 ""
check "all nodes are back" eventually 60 all_are_back

fleet_power_off h3
check "the replica's node is lost" eventually 60 node_state_is h2 h3 down
check "a commit waits" exits_with 124 run_in pg_two timeout 3 psql -c 'insert into orders values (-2)'
check "its service is deleted" api service delete pg_one --detach
check "and its volume" eventually 60 api volume delete pg_one --force
check "another replica is deployed" deploy NODE_ONE=h1
check "commits go on" eventually 60 client 'insert into orders values (-3)'
check "and it has the earlier ones" has_row -1
fleet_down
