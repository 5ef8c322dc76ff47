# shellcheck shell=bash disable=SC2034,SC2154
# A volume gets a standby on a second host, and a switchover loses nothing. Nor does a shutdown.
use fleet probes failovers
API=h1

fleet_up h1 h2
require "a cluster begins" starts h1 cluster init --node-id h1
require "h2 joins" with_systemd_stub joins h2
for host in h1 h2; do c $host images import "$MACHINE/web.tar" >/dev/null; done
api volume create data --node h1 >/dev/null
check "a service runs" api service create db --image web:demo --mount data:/data --update-monitor 0s \
  -- sh -c 'trap "echo last >>/data/rows; exit" TERM; echo started >>/data/rows; while :; do sleep 0.1; done'
check "there is no failover without a standby" refuses 1 'has no standby' api volume failover data
check "the volume gets one" api volume update data --standby --every 1h
check "which is copied" eventually 60 has_standby data h2
run db 'echo later >>/data/rows'
check "a switchover asks nothing" api volume failover data --timeout 2m </dev/null
has_rows() { runs_on db h2 && equal "$(run db 'cat /data/rows' | xargs)" "started later last started"; }
check "the service runs on h2, with what it wrote while it stopped" eventually 30 has_rows
check "and h1 has the standby" eventually 60 has_standby data h1

check "its failover becomes automatic" api volume update data --failover auto --max-loss 2h
check "and possible" eventually 60 standby_is data .autoReady
begin_shutdown h2
check "after the shutdown of h2 the service runs on h1" eventually 90 runs_on db h1
check "with all that it wrote" eventually 30 prints_words db 'cat /data/rows' "started later last started last started"
check "and Warren claims no loss" claims_no_loss data h2
fleet_down
