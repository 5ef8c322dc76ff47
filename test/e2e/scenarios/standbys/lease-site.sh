# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# What must neither stop a writer nor fail it over: a short pause, a restart, and the loss of one grantor.
use leases
require "a cluster" lease_cluster_up
check "with automatic failover" standby auto
before=$(servers)
is_undisturbed() { fetches h2 127.0.0.1:8088 && servers_are "$before"; }

signals STOP h2
check "a short pause" throughout 5 is_undisturbed
signals CONT h2
check "changes nothing" throughout 12 is_undisturbed
check "nor does a restart" ends TERM h2
launches h2 start
check "of the daemon" throughout 16 is_undisturbed

echo "  -- without managers"
fleet_cut h1
check "the standby's node renews the lease" throughout 16 is_undisturbed
check "also for a new daemon" ends KILL h2
launches h2 start
check "in time" throughout 16 is_undisturbed
fleet_power_off h2
fleet_power_off h3
boot_h2
check "after a power cut the writer waits" logs lease.awaited
check "and does not run" servers_are ''
fleet_boot h3
launches h3 start
check "until the standby's node is back" eventually 90 fetches h2 127.0.0.1:8088
before=$(servers)

echo "  -- the managers return, first for the standby's node"
on h1 ip route add blackhole 10.250.0.12
fleet_heal h1
check "which connects" eventually 60 answers h3
sleep 5
on h1 ip route delete blackhole 10.250.0.12
check "and then the primary" eventually 60 answers h2
check "nothing has failed over" equal "$(volume rows .nodeId)" h2
fleet_cut h3
check "the leader alone renews the lease" throughout 16 is_undisturbed
