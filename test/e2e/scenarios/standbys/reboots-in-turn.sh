# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A patch day: three managers reboot in turn under a client that writes. No acknowledged row is lost, nobody acts
# between the reboots, and Warren claims no loss. Nor is a row lost when a UPS shuts all down. But a power cut after
# the next boot is a loss again.
use ledger
hosts=(h1 h2 h3)
fleet_up "${hosts[@]}" client
require "a cluster begins" with_systemd_stub starts h1 cluster init --node-id h1
token=$(api cluster join-token manager -q)
for host in h2 h3; do
  require "$host joins" with_systemd_stub starts $host manager join --leader h1:8080 --node-id $host --token "$token"
done
require "all three vote" eventually 60 all_are_back
require "they have the image" load_image "${hosts[@]}"
require "a database runs" create_ledger h1
# With so long an interval, only the copy at the shutdown can have the rows.
require "it gets a standby" api volume update rows --standby --every 10m --failover auto
require "which can take over" eventually 120 standby_is rows .autoReady
require "a client writes" start_writing "${hosts[@]}"

# The database's node is always next, until each has had its turn.
waiting=" ${hosts[*]} "
for _ in "${hosts[@]}"; do
  primary=$(volume rows .nodeId) standby=$(volume rows .standbyStatus.nodeId)
  if [[ $waiting == *" $primary "* ]]; then host=$primary; else read -r host _ <<<"$waiting"; fi
  waiting=${waiting/ $host / }
  API=$(other_than "$host")
  echo "  -- $host reboots; the database is on $primary, and its standby on $standby"
  began=$(now_ms)
  check "$host shuts down" turn_off "$host"
  check "the database takes writes without it" takes_writes 90
  echo "        the client waited for $(longest_gap "$began") ms"
  if [ "$host" = "$primary" ]; then
    check "it gave its lease back" grep lease.given-back "$log/$host.log"
    check "the database is on the standby's node" eventually 30 runs_on db "$standby"
    check "Warren claims no loss" claims_no_loss rows "$host"
  fi
  check "no row is lost" has_all_rows "$API"
  check "$host boots" turn_on "$host"
  check "status becomes healthy" eventually 120 status_holds '.healthy and .rebootingNodes == null'
done

echo "  -- afterwards"
check "the client stops" stop_writing
for host in "${hosts[@]}"; do check "the port of $host leads to all rows" has_all_rows "$host"; done
check "no superseded data is left" eventually 60 is_unlisted .superseded
check "the first node's data is in its trash" compgen -G "$(disk h1)/warren/volumes/*.trash/data/rows"
check "status is healthy" status_holds .healthy

# shut_down_together HOST...
shut_down_together() {
  local host
  for host in "$@"; do begin_shutdown "$host"; done
  for host in "$@"; do eventually 120 is_off "$host" && unplug "$host" || return 1; done
}
# boot_together HOST...: no manager is ready without a quorum.
boot_together() {
  local host
  for host in "$@"; do plug_in "$host" && with_systemd_stub launches "$host" start || return 1; done
}
# Sets primary and standby, and asks the third node from now on.
find_roles() {
  eventually 120 standby_is rows '.state == "ok"' || return 1
  primary=$(volume rows .nodeId) standby=$(volume rows .standbyStatus.nodeId)
  API=$(printf '%s\n' "${hosts[@]}" | grep -vx -e "$primary" -e "$standby")
}

echo "  -- a UPS shuts all down, and the database's machine stays off"
# Otherwise the last leader may or may not begin the failover before it stops.
require "the failover becomes manual" api volume update rows --failover manual
require "the standby is ready" find_roles
check "the client writes" start_writing "${hosts[@]}"
check "all shut down" shut_down_together "${hosts[@]}"
check "the others boot" boot_together "$API" "$standby"
check "and miss it" eventually 90 node_is "$primary" DOWN
check "the operator fails over, and is asked nothing" api volume failover rows --timeout 2m </dev/null
check "the database takes writes" takes_writes 60
check "no row is lost" has_all_rows "$API"
check "and Warren claims no loss" claims_no_loss rows "$primary"
check "the machine boots" turn_on "$primary"

echo "  -- the primary reboots, writes without its standby, and loses power"
require "the standby is ready" find_roles
: >"$log/$primary.log"
check "the primary shuts down" turn_off "$primary"
check "and gives its lease back" grep lease.given-back "$log/$primary.log"
# This node still holds the returned lease when it boots, so only the managers can know better.
unplug "$standby"
check "the primary boots" turn_on "$primary"
check "and takes writes" takes_writes 90
unplug "$primary"
check "the standby's node boots" turn_on "$standby"
check "and the primary is missed" eventually 90 node_is "$primary" DOWN
check "the command says that writes will be lost" \
  says 'will be lost' api volume failover rows --yes --machine-is-off --timeout 2m
check "the database takes writes" takes_writes 60
lacks_rows() { lost_rows "$API" | grep .; }
check "and does lack rows" eventually 30 lacks_rows
check "as status says" has_condition failed-over 'later writes are lost'
stop_writing
fleet_down
