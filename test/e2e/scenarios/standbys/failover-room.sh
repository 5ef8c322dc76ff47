# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A database finds room on its standby's node: displaced tasks do not take it, and tasks without data make way. Where
# that would not be enough, Warren says so before, and waits for the machine.
use ledger
fleet_up h1 h2 h3 h4 client
joins_small() {
  with_systemd_stub starts "$1" worker start --manager h1:8080 --node-id "$1" --memory 1GiB \
    --token "$(api cluster join-token worker -q)" && load_image "$1"
}
is_spread() { equal "$(running "$1" '[.[].nodeId] | sort | join(" ")')" "$2"; }
# is_pending SERVICE TEXT
is_pending() {
  api service ps "$1" -o json | tee /dev/stderr |
    jq -e --arg text "$2" 'any(.status | .state == "TASK_STATE_PENDING" and (.message // "" | contains($text)))'
}
# loss_is NODE "VERDICT CAUSE": of the database.
loss_is() {
  equal "$({ api node losses "$1" -o json || true; } | tee /dev/stderr |
    jq -r '.[0].effects[] | select(.name == "db") | "\(.verdict) \(.cause // "")"' | xargs)" "$2"
}
require "a manager" starts h1 cluster init --node-id h1 --manager-only
for host in h2 h3; do require "$host joins with 1 GiB" joins_small $host; done
require "a database of 600M" create_ledger h2 --reserve-memory 600M
require "with a standby" protect_ledger h3
require "a client writes" start_writing h2 h3 h4

echo "  -- the room is held"
require "two web servers of 300M" create web --replicas 2 --reserve-memory 300M
require "run on both nodes" is_spread web "h2 h3"
check "the forecast is a failover" loss_is h2 fails-over
check "the rows are copied" awaits_copy rows
# The failover itself takes seconds, so the held room shows only while it waits for a command.
api volume update rows --failover manual >/dev/null
unplug h2
check "the displaced web server is kept out" eventually 60 is_pending web 'its room is held for the failover of db'
check "the operator fails over" api volume failover rows --yes --machine-is-off --timeout 2m
check "the database takes writes again" takes_writes 60
check "on the standby's node" eventually 30 runs_on db h3
check "beside one web server" runs_containers h3 2
check "the machine returns" turn_on h2
check "and takes that web server" eventually 60 is_spread web "h2 h3"
check "and the standby" eventually 120 has_standby rows h2
check "the failover becomes automatic again" protect_ledger h2

echo "  -- no room, and nowhere to go"
check "a third web server" api service scale web=3
require "fills the standby's node" eventually 60 is_spread web "h2 h2 h3"
check "the forecast says that the database would stop" eventually 30 loss_is h3 "stops room"
check "status says so too" eventually 60 \
  status_holds 'any(.conditions[]?; .summary | test("would not fail over.*db would not start on node h2"))'
unplug h3
check "after the power cut it gives the reason" eventually 90 has_condition not-failed-over 'would not start on node h2'
warns_of_room() {
  api volume failover rows --dry-run -o json | tee /dev/stderr | jq -e 'any(.warnings[]; test("not enough memory"))'
}
check "as does a dry run" warns_of_room
check "no failover begins" stays_on h3 20
check "the machine returns" turn_on h3
check "and brings the database back" takes_writes 90
check "where it was" runs_on db h3
check "it shuts down in order" turn_off h3
check "which begins no failover either" eventually 60 has_condition not-failed-over 'would not start on node h2'
eventually 60 node_is h3 DOWN
check "the command warns, although no write would be lost" says 'will not start' api volume failover rows --dry-run
check "the machine boots" turn_on h3
check "and the database with it" takes_writes 90

echo "  -- a task makes way"
check "all web servers run" eventually 60 replicas_are h1 web 3/3
require "the standby's node is still too full" test "$(running web 'map(select(.nodeId == "h2")) | length')" -ge 2
require "an empty node joins" joins_small h4
check "the forecast is a failover again" eventually 60 loss_is h3 fails-over
check "which is possible" can_fail_over_to h2
check "the rows are copied" awaits_copy rows
unplug h3
check "the database takes writes again" takes_writes 120
check "on the standby's node" eventually 30 runs_on db h2
check "one web server has stayed beside it, and the others have moved" eventually 60 is_spread web "h2 h4 h4"
check "as the nodes confirm" eventually 30 runs_containers h2 2
stop_writing
fleet_down
