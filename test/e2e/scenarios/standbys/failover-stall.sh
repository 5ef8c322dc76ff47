# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A disk that stalls is a lost disk, unless the standby's stalls with it. On h3 only the volumes stall. On h2, the first
# leader, the whole data directory does, so that its daemon can write neither its journal nor its Raft log.
use ledger frozen-disks
directory=/var/lib/warren volumes=/var/lib/warren/volumes
fleet_up h1 h2 h3 client
require "h2 has a disk for its data directory" add_disk h2 $directory
require "h3 has one for volumes" add_disk h3 $volumes
require "a cluster begins" starts h2 cluster init --node-id h2
token=$(w h2 cluster join-token manager -q)
require "h1 joins" starts h1 manager join --leader h2:8080 --node-id h1 --token "$token" --manager-only
require "h3 joins" starts h3 manager join --leader h2:8080 --node-id h3 --token "$token"
require "all three vote" eventually 60 all_are_back
require "they have the image" load_image h2 h3
require "a database" create_ledger h2
require "with a standby" protect_ledger h3
require "a client writes" start_writing h2 h3

# is_stalled NODE DIRECTORY [SERVICE]
is_stalled() {
  status_holds 'any(.conditions[]?; .kind == "disk-stalled" and .severity == "CONDITION_SEVERITY_CRITICAL"
    and .nodes == [$node] and (.summary | contains($disk)) and (.services // [] | join(" ")) == $services)' \
    --arg node "$1" --arg disk "$2" --arg services "${3:-}"
}
has_no_stall() { status_holds 'all(.conditions[]?; .kind != "disk-stalled")'; }
# old_writer_stores_nothing HOST: each row that its port acknowledges in the next seconds is in the current database.
old_writer_stores_nothing() {
  local row end=$((SECONDS + 10))
  while [ $SECONDS -lt $end ]; do
    row=$(now_ms)
    [ "$(on client curl -fsS --noproxy '*' -m 1 "http://$1:8088/cgi-bin/add?$row")" = stored ] || continue
    run db "busybox grep -x $row /rows/rows" || return 1
  done
}

echo "  -- both nodes stall, as on one storage server"
require "the primary's disk stalls" freeze_disk h2 $directory
require "and the standby's" freeze_disk h3 $volumes
check "status names the primary's disk and its service" eventually 150 is_stalled h2 $directory db
check "and the standby's disk" eventually 60 is_stalled h3 $volumes
is_led_by_another() { api cluster info -o json | tee /dev/stderr | jq -en 'input | .leaderId | test("h[13]")'; }
check "another manager leads" eventually 60 is_led_by_another
check "nothing fails over" stays_on h2 20
check "and the new leader knows of the disk" is_stalled h2 $directory db
thaw_disk h3 $volumes
check "nor when the standby's disk is the first to recover" stays_on h2 5
thaw_disk h2 $directory
check "the database takes writes again" takes_writes 60
check "the conditions end" eventually 60 has_no_stall
check "nothing fails over afterwards" stays_on h2 35
check "no row is lost" has_all_rows h2

# stall_fails_over PRIMARY DIRECTORY STANDBY
stall_fails_over() {
  local copied
  require "a failover is possible" can_fail_over_to "$3"
  copied=$(now_ms)
  check "the rows are copied" awaits_copy rows
  require "the disk stalls" freeze_disk "$1" "$2"
  sleep 2
  check "the database takes writes again" takes_writes 180
  echo "        the client waited for $(longest_gap "$copied") ms"
  check "on the standby's node" eventually 30 runs_on db "$3"
  check "with the rows that were copied" has_rows_until "$3" "$copied"
  check "status says that later writes are lost" has_condition failed-over "from node $1"
  check "and names the disk" has_condition disk-stalled "node $1 .*$2"
  thaw_disk "$1" "$2"
  check "after the thaw no client reaches the old writer" old_writer_stores_nothing "$1"
  check "which is stopped" eventually 60 still_run "$1" ""
  check "the condition ends" eventually 60 has_no_stall
}
echo "  -- the whole data directory"
stall_fails_over h2 $directory h3
echo "  -- the disk of the volumes"
# The first failover has lost some of these.
: >"$acknowledged"
stall_fails_over h3 $volumes h2
stop_writing
