# shellcheck shell=bash disable=SC2154
# suite: test-all
# Tasks publish Warren's own ports in a cluster: firewalls, NAT, joins, restarts and reboots.
use own-ports
fleet_up h1 h2 h3 h4 h5
fleet_site 1 h5

# block HOST MATCH, unblock HOST
block() { on "$1" nft "table inet test { chain input { type filter hook input priority 0; iifname eth0 $2 drop; }; }"; }
unblock() { on "$1" nft delete table inet test; }
join_worker() { starts "$1" worker start --manager h1:8080 --node-id "$1" --token "$(token worker)"; }
are_ready() { api node list -o json | jq -e 'all(.state == "NODE_STATE_READY")'; }
ports='8080:80, 7946:80, 9090:80, 51820:5300/udp'

require "a cluster begins" starts h1 cluster init --node-id h1
require "a manager joins" starts h2 manager join --leader h1:8080 --node-id h2 --token "$(token manager)"
require "one without containers" starts h3 manager join --leader h1:8080 --node-id h3 --token "$(token manager)" \
  --manager-only
require "a worker" join_worker h4
load_image h2 h4 >/dev/null
check "the mesh is up" eventually 60 has_path h1 h4 DIRECT

echo "  -- closed second ports, asked through a follower"
export API=h2
block h1 'ip saddr 10.250.0.14 tcp dport 24781'
check "the API's" refuses 1 'from h4; open 24781/tcp on h1' deploy h4 "$ports"
check "a host port still goes to a worker" service plain --publish 8080:80
check "which is h4" runs_on plain h4
api service delete plain >/dev/null 2>&1
unblock h1
block h2 'ip saddr 10.250.0.13 tcp dport 24782'
check "Raft's" refuses 1 'from h3; open 24782/tcp on h2' deploy h4 "$ports"
check "also for a host port" refuses 1 '24782/tcp' service plain --publish 7946:80 --constraint node.id==h2
unblock h2
block h4 'udp dport 24784'
check "the mesh's" refuses 1 'open 24784/udp on h4' deploy h4 "$ports"
unblock h4
check "nothing was stored" equal "$(api service list -o json | jq length)" 0

echo "  -- all four ports on every node"
check "the deploy succeeds" deploy h4 "$ports"
for host in h1 h2 h4; do check "on $host" eventually 20 serves h3 $host:8080 $host:7946 $host:9090; done
echo_udp h4
check "UDP goes through the mesh" eventually 20 echoes h3 h1
check "which has moved" eventually 20 has_path h1 h4 DIRECT '(.endpoint | endswith(":24784"))'
check "a worker behind NAT joins through port 8080" join_worker h5
check "and serves the ports" eventually 60 serves h5 127.0.0.1:8080 127.0.0.1:9090
check "it has yielded too" eventually 30 has_yielded h5 '9090 51820'

echo "  -- a power cut"
for host in h1 h2 h3 h4; do fleet_power_off $host; done
for host in h1 h2 h3 h4; do fleet_boot $host; done
for host in h1 h4; do launches $host start; done
check "the ports are served without a quorum" eventually 90 serves h3 h4:9090 h1:8080 h1:7946
check "two managers that have yielded find each other" starts h2 start
check "the third starts" starts h3 start
check "all nodes are back" eventually 60 are_ready

echo "  -- a promoted node whose second port is closed"
check "the task moves" deploy h2 "$ports"
block h4 'tcp dport 24781'
check "h4 is promoted" api node promote h4
check "it names the port to open" eventually 60 grep 'port.not-yielded.*open 24781/tcp' "$log/h4.log"
check "and keeps its API" is_warren h3 h4:8080
unblock h4
check "until that is open" eventually 60 serves h3 h4:8080

echo "  -- taking back"
check "the stack publishes another port" deploy h2 8081:80
for host in h1 h2 h4 h5; do check "$host has its ports again" eventually 30 has_yielded $host ''; done
check "the mesh is back on 51820" eventually 30 has_path h1 h2 DIRECT '(.endpoint | endswith(":51820"))'
check "and carries traffic" eventually 30 serves h5 127.0.0.1:8081 h1:8081 h4:8081

echo "  -- two daemons on one host"
require "a second daemon joins" starts h1 worker start --manager h1:8080 --node-id extra --token "$(token worker)" \
  --data-dir /run/extra --bridge extra0 --cni-subnet 10.97.0.0/24 --containerd-namespace extra
check "the ports are yielded again" deploy h2 "$ports"
check "and served on that host" eventually 30 serves h3 h1:8080 h1:9090
