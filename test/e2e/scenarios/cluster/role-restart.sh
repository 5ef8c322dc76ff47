# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# A change of role restarts a node's daemon. The node keeps its tasks while that takes longer than --node-down.
use fleet probes held-restart
fleet_up h1 h2
API=h1
require "a manager" starts h1 cluster init --node-id h1 --node-down 4s
token=$(api cluster join-token worker -q)
require "a worker" starts h2 worker start --manager h1:8080 --node-id h2 --token "$token"
for host in h1 h2; do c $host images import "$MACHINE/web.tar" >/dev/null; done
check "a service" service web --replicas 2
tasks() { running web 'map([.id, .nodeId, .status.pid]) | sort'; }
check "runs on both" equal "$(running web 'map(.nodeId) | sort | join(" ")')" "h1 h2"
before=$(tasks)
# A new leader waits 10 s for any worker.
held_for=14

hold_role_change h2
api node promote h2 --timeout 5m >"$log/promotion" 2>&1 &
promotion=$!
check "the leader waits for a promoted node" is_awaited h2 $held_for
release_role_change h2
check "which becomes a manager" wait $promotion
check "and is no longer waited for" eventually 60 restart_is_over h2
check "no task was replaced" equal "$(tasks)" "$before"

API=h2
hold_role_change h1
check "the leader is demoted" api node demote h1 --detach
check "its successor waits for it" is_awaited h1 $held_for
release_role_change h1
check "until it is back" eventually 60 restart_is_over h1
check "no task was replaced" equal "$(tasks)" "$before"
ends KILL h1
check "a later silence counts as usual" eventually 30 node_holds h1 '.state == "NODE_STATE_DOWN"'
