# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# A node that returns after a failover never starts its old task. Manual failover, which has no fence, is the hard case.
use leases
require "a cluster" lease_cluster_up
check "with a standby" standby manual
fleet_cut h2
check "a writer that is cut off keeps running" throughout 16 fetches h2 127.0.0.1:8088
fleet_power_off h2
check "its node is down" eventually 60 node_is h2 DOWN
check "volume failover" api volume failover rows --yes --machine-is-off
check "starts it on the other" eventually 60 runs_on db h3

boot_h2 cut
check "the old node boots alone, and its task waits" logs 'lease.awaited.*waiting for the lease'
on h1 ip route add blackhole 10.250.0.12
fleet_heal h2
check "the new primary tells it why" logs 'lease.awaited.*is superseded'
check "it has started nothing" finds_nothing grep task.started "$log/h2.log"

fleet_power_off h2
boot_h2
check "nor after another boot" logs lease.awaited
on h1 ip route delete blackhole 10.250.0.12
check "it reaches the manager" eventually 60 answers h2
check "and becomes the standby" eventually 120 standby_is rows '.nodeId == "h2" and .state == "ok"'
check "without having started anything" finds_nothing grep task.started "$log/h2.log"
check "a switchover" api volume failover rows
check "brings the service back" eventually 60 runs_on db h2
check "with its data" has db /d one
