# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# A primary with `failover: auto` changes its role. A slow restart causes no failover, and a failed one does.
use data failovers held-restart
fleet_up h1 h2 h3 h4 h5
mount_srv h1
require "a manager" starts h1 cluster init --node-id h1 --manager-only
# An automatic failover needs a quorum that survives the primary, also while that is a manager.
token=$(api cluster join-token manager -q)
for host in h4 h5; do
  require "$host joins" starts $host manager join --leader h1:8080 --node-id $host --token "$token" --manager-only
done
token=$(api cluster join-token worker -q)
for host in h2 h3; do
  require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"
  c $host images import "$MACHINE/web.tar" >/dev/null
done
compose h1:shop "$(svc db rows:/www '' 'ports: ["8088:80"]')" \
  'volumes: {rows: {x-warren: {standby: {failover: auto, every: 2s}}}}'
check "a stack asks for automatic failover" api stack deploy -c /srv/shop/compose.yaml shop --timeout 2m
check "a row is written" mark shop_db /www copied
check "and copied" awaits_copy shop_rows
check "a failover is possible" eventually 90 standby_is shop_rows .autoReady
primary=$(node_of shop_db)
standby=$(other "$primary")
marker_at() { on h1 curl -fsS -m 3 "http://$1:8088/marker"; }
serves() { equal "$(marker_at "$1")" copied; }

hold_role_change "$primary"
api node promote "$primary" --timeout 5m >"$log/promotion" 2>&1 &
promotion=$!
check "the leader waits for the primary" is_awaited "$primary" 15
check "whose lease has run out as usual" cannot_connect marker_at "$primary"
sleep 30
check "its failover is still automatic" standby_is shop_rows '.policy.failover == "FAILOVER_MODE_AUTO"'
check "the volume stays there" equal "$(volume shop_rows .nodeId)" "$primary"
release_role_change "$primary"
check "the primary becomes a manager" wait $promotion
check "and serves again" eventually 60 serves "$primary"
check "there was no failover" standby_is shop_rows '.lastFailover == null'
check "a failover is still possible" eventually 90 standby_is shop_rows .autoReady

hold_role_change "$primary"
check "it is demoted, and the command says that it is not back" refuses 6 'has not started as a worker' \
  api node demote "$primary" --timeout 5s
check "and waited for" is_awaited "$primary" 60
check "status says so" has_condition restart-overdue 'change of role'
check "it does not return, and is down" eventually 100 node_holds "$primary" '.state == "NODE_STATE_DOWN"'
check "the standby takes over" eventually 120 serves "$standby"

fleet_power_off h5
sleep 2
check "a manager that has just died is demoted" api node demote h5
check "and is not waited for" eventually 40 node_holds h5 '.state == "NODE_STATE_DOWN" and .restartDeadline == null'
