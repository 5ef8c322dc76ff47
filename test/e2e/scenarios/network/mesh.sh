# shellcheck shell=bash
# Five hosts. A client calls a service by name 200 times a second through everything that may happen, and no request fails.

use fleet probes
fleet_up h1 h2 h3 h4 h5
export API=h2

require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
token() { w h1 cluster join-token "$1" -o json | jq -r .token; }
require "a manager joins" starts h2 manager join --leader h1:8080 --node-id h2 --token "$(token manager)" --manager-only
require "one that runs containers, too" starts h3 manager join --leader h1:8080 --node-id h3 --token "$(token manager)"
for host in h4 h5; do require "a worker joins" starts $host worker start --manager h1:8080 --node-id $host --token "$(token worker)"; done
load_image h3 h4 h5 >/dev/null
check "a service on two nodes" service web --replicas 2 --constraint 'node.id!=h5' --readiness http://:80/ --readiness-start-interval 200ms
check "a client on a third" service client --constraint node.id==h5
check "reaches both tasks" eventually 20 answered_by h5 client web "web-1 web-2"
check "an earlier node's probes reach a later one" eventually 20 has_path h3 h5 DIRECT .roundTrip

echo "  -- an update, a dead leader and a restart of the client's daemon"
leader=$(api cluster info -o json | jq -r .leaderId)
check "the first manager leads" equal "$leader" h1
start_load h5 client http://web/ 200
api service update web --env-add VERSION=2 --detach >/dev/null
ends KILL h1
check "the client's daemon stops" ends TERM h5
# Long enough for the update to reach tasks that this node's rules still lead to.
sleep 4
check "and starts" starts h5 start
is_updated() { api service inspect web -o json | jq -e '.rollout.state == "ROLLOUT_STATE_COMPLETED"'; }
check "the update completes" eventually 60 is_updated
sleep 2
check "no request failed" stop_load

echo "  -- the other strategies, and a drain"
start_load h5 client http://web/ 100
check "a canary" api service update web --env-add VERSION=3 --strategy canary --canary-weight 50
check "is promoted" api service promote web
check "blue-green" api service update web --env-add VERSION=4 --strategy blue-green --blue-green-keep 1s
check "is promoted" api service promote web
check "a node drains" api node drain h4
check "no request failed" stop_load
api node activate h4 >/dev/null

echo "  -- a dead node, and no quorum"
check "a task on each of the two nodes" service each --mode global --constraint 'node.id!=h5'
check "both answer" eventually 20 answered_by h5 client each "each-h3 each-h4"
ends KILL h2
fleet_power_off h4
died=$(now_ms)
check "the dead node's task drops out" eventually 20 answered_by h5 client each "each-h3"
echo "        after $(($(now_ms) - died)) ms"
fleet_boot h4
launches h4 start
check "and is back after a boot without managers" eventually 60 answered_by h5 client each "each-h3 each-h4"
