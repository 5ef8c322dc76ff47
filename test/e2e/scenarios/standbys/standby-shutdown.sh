# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# A node sends a last copy when it shuts down, so the automatic failover that follows loses nothing. It begins long
# before the node would count as down.
use fleet probes failovers
API=h1

fleet_up h1 h2 h3
require "a cluster begins" starts h1 cluster init --node-id h1 --node-down 5m
token=$(api cluster join-token worker -q)
for host in h2 h3; do
  check "$host joins" with_systemd_stub starts $host worker start --manager h1:8080 --node-id $host --token "$token"
  c $host images import "$MACHINE/web.tar" >/dev/null
done
api volume create data --node h2 >/dev/null
check "a service runs" api service create db --image web:demo --mount data:/data --update-monitor 0s \
  -- sh -c 'trap "echo last >>/data/rows; exit" TERM; echo started >>/data/rows; while :; do sleep 0.1; done'
check "with a standby" api volume update data --standby --standby-node h3 --every 10m --failover auto
check "which can take over" eventually 60 standby_is data .autoReady
run db 'echo later >>/data/rows'

begin_shutdown h2
check "h2 shuts down" eventually 60 is_off h2
fleet_power_off h2
has_rows() { runs_on db h3 && equal "$(run db 'cat /data/rows' | xargs)" "started later last started"; }
check "the service runs on h3, with all that it wrote" eventually 90 has_rows
check "and Warren claims no loss" claims_no_loss data h2

begin_shutdown h3
check "a standby out of reach does not hold up a shutdown" eventually 60 is_off h3
fleet_down
