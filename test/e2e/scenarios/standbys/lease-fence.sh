# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# The kernel cuts a writer off when its daemon is stopped or dead. No manager runs then, so nothing fails over.
use leases
require "a cluster with a writer that is never restarted" lease_cluster_up --restart none
cat >"$FLEET/compose.yaml" <<'END'
services:
  vpn: {image: 'web:demo', stop_grace_period: 0s, ports: ['8089:81']}
  app:
    image: web:demo
    command: [httpd, -f, -p, '81', -h, /www]
    stop_grace_period: 0s
    network_mode: service:vpn
    volumes: ['files:/d']
volumes: {files: {}}
END
check "with h3 drained" api node drain h3
check "a writer in another service's network" api stack deploy -c "$FLEET/compose.yaml" s --timeout 90s
check "h3 is active again" api node activate h3
before=$(servers)
check "automatic failover" standby auto
check "for both" standby auto s_files
check "restarts neither" servers_are "$before"
address=$(addresses db)
all_paths() { "$1" h1 h2:8088 && "$1" h2 127.0.0.1:8088 && "$1" h2 "$address" && "$1" h1 h2:8089; }
check "all paths answer" all_paths fetches
namespace=/run/netns/warren0-$(running db '.[0].status.containerId')
on h2 nsenter "--net=$namespace" busybox nc -l -p 99 \
  -e /bin/bash -c 'while date +%s%3N; do sleep 0.1; done' &>/dev/null &
disown
on h2 bash -c 'until cat <"/dev/tcp/$0/99"; do sleep 0.2; done' "$address" >"$log/stream" 2>/dev/null &
disown
check "a connection is established" eventually 30 test -s "$log/stream"
check "the manager ends" ends KILL h1

echo "  -- a dead daemon"
check "the daemon is killed" ends KILL h2
killed=$(now_ms)
sleep 13
check "no path answers" all_paths is_cut_off
lasted=$(($(tail -1 "$log/stream") - killed))
check "the connection fell silent within the lease ($lasted ms)" test "$lasted" -gt 0 -a "$lasted" -le 12000
check "though the writers run" servers_are "$before"
on h2 nft flush ruleset
check "a flush of the host's rules opens nothing" is_cut_off h2 "$address"
fleet_cut h3
launches h2 start
check "nor does a new daemon without a grantor" throughout 10 is_cut_off h2 "$address"
only_vpn_runs() { equal "$(servers | wc -w)" 1; }
check "which stops the writers" eventually 60 only_vpn_runs
vpn=$(servers)
check "and gives the shared network back" \
  eventually 30 lacks warren_fence on h2 nsenter -t "$vpn" -n nft list tables
check "and says why they wait" logs 'lease.awaited.*volume rows: a manager or node h3'
fleet_heal h3
check "they start when the lease returns" eventually 90 all_paths fetches

echo "  -- a stopped daemon"
signals STOP h2
sleep 13
check "no path answers" all_paths is_cut_off
signals CONT h2
check "until it continues" eventually 90 all_paths fetches

echo "  -- without automatic failover"
check "the manager returns" starts h1 start
check "one standby is removed" api volume update rows --no-standby
check "the other is manual" standby manual s_files
check "the fences go" eventually 60 lacks warren_fence on h2 ip -all netns exec nft list tables
check "all paths answer" eventually 60 all_paths fetches
