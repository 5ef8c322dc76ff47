# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# A node that is heard, but whose containerd hangs or that the mesh does not reach, loses its volume to the standby.
use data failovers
fleet_up h1 h2 h3 h4
require "a manager" starts h1 cluster init --node-id h1 --manager-only
for host in h2 h3 h4; do
  require "$host joins" starts $host worker start --manager h1:8080 --node-id $host \
    --token "$(api cluster join-token worker -q)"
  c $host images import "$MACHINE/web.tar" >/dev/null
done
api volume create rows --node h2 >/dev/null
check "a service runs" create db --mount rows:/rows
check "its volume has a standby" api volume update rows --standby --every 2s --standby-node h3
check "a row is written" mark db /rows one
check "and copied" awaits_copy rows

# signal_containerd SIGNAL HOST
signal_containerd() { on "$2" sh -c 'kill -s "$0" $(pgrep -x containerd)' "$1"; }
check "containerd hangs" signal_containerd STOP h2
check "status says so" eventually 60 has_condition not-failed-over 'cannot use its container runtime'
check "the command fails over" tell api volume failover rows --yes --timeout 2m
check "and says what is lost" told 'cannot use its container runtime' 'will be lost'
check "the row is on the standby's node" eventually 30 runs_on db h3
check "with the row" has db /rows one
signal_containerd CONT h2
check "the old writer is stopped" eventually 60 still_run h2 ""

check "the failover becomes automatic" api volume update rows --standby-node h4 --failover auto
check "a row is written" mark db /rows two
check "and copied" awaits_copy rows
check "a failover is possible" eventually 90 standby_is rows '.autoReady and .nodeId == "h4"'
began=$(now_ms)
check "the mesh loses the node" on h3 nft -f - <<<'table inet cut {
  chain input { type filter hook input priority -10; iifname "eth0" meta l4proto udp drop; }
  chain output { type filter hook output priority -10; oifname "eth0" meta l4proto udp drop; }
}'
check "the service runs on the standby's node" eventually 240 runs_on db h4
echo "        after $(($(now_ms) - began)) ms"
check "with the row" has db /rows two

check "the next standby is ready" eventually 120 standby_is rows '.autoReady and .nodeId == "h2"'
began=$(now_ms)
check "containerd stays dead" signal_containerd STOP h4
check "the service fails over by itself" eventually 240 runs_on db h2
echo "        after $(($(now_ms) - began)) ms"
signal_containerd CONT h4
fleet_down
