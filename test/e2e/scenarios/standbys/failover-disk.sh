# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# The file system of a volume with `failover: auto` goes read-only after an error. Its node stays up.
use replicas failovers
require "a cluster with a service" replicas_up ext4
check "its volume fails over by itself" api volume update rows --standby --every 2s --failover auto
check "a row is written" mark db /rows copied
check "and copied" awaits_copy rows
check "a failover is possible" eventually 90 standby_is rows .autoReady

began=$(now_ms)
# "abort" ends the journal as an error of the disk would; see ext4(5).
check "the disk fails" on h2 mount -o remount,abort "$volumes"
check "the service runs on the standby's node" eventually 90 runs_on db h3
echo "        after $(($(now_ms) - began)) ms"
check "with the row" has db /rows copied
check "and takes writes" mark db /rows later
check "status says from when the data is" has_condition failed-over 'as of 2'
check "the old writer is gone" eventually 60 still_run h2 ""
fleet_down
