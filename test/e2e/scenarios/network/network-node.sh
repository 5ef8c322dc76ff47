# shellcheck shell=bash disable=SC2154
# suite: test-all
# One machine: published ports are held, and deleted links come back.
override program_on
use network-faults
fleet_up h1 laptop

program_on() { echo "prlimit --nofile=1024: $WARREN"; }
require "a cluster begins, with a shell's limit of open files" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
check "a service" service web --publish 9100:80 --publish 9100:53/udp --readiness http://:80/
check "a client" service client
check "a service without a task" service idle --replicas 0
check "refuses at once" eventually 10 is_refused reaches h1 client idle
check "the node, too" is_refused gets h1 "$(virtual_ip idle)"

echo "  -- published ports"
# binds PORT [DGRAM]
binds() {
  on h1 python3 -c "
from socket import *
s = socket(type=SOCK_${2:-STREAM})
for option in SO_REUSEADDR, SO_REUSEPORT: s.setsockopt(SOL_SOCKET, option, 1)
s.bind(('', $1))"
}
is_held() { refuses 1 'in use' binds "$@"; }
listeners() { equal "$(on h1 ss -4 -Hltn 'sport >= 21000 and sport <= 21999' | wc -l)" "$1"; }
check "a TCP port is held" is_held 9100
check "and a UDP port" is_held 9100 DGRAM
check "a start-first update shares them" api service update web --env-add V=2 --update-order start-first
check "and they stay held" is_held 9100
echo 'services: {many: {image: "web:demo", stop_grace_period: 1s, ports: ["21000-21999:80-1079"]}}' >"$FLEET/many.yaml"
check "1,000 ports" api stack deploy range -c "$FLEET/many.yaml"
check "are listed by ss" listeners 1000
check "and lead to the task" eventually 10 gets laptop h1:21000
service unready --publish 9101:80 --readiness http://:81/ --detach >/dev/null
check "the port of a task that is not ready is held" eventually 20 on h1 sh -c 'ss -ltn | grep :9101'
check "and refuses" is_refused gets laptop h1:9101
check "a stopped service" api service stop unready
check "frees its port" eventually 20 binds 9101
check "a service on port 80" service direct --publish 80:80
check "moves to the host's network, start-first" \
  api service update direct --publish-rm 80:80 --network-add host --update-order start-first
check "without a crash" equal "$(running direct '.[0].status.attempt // 0')" 0

echo "  -- firewalls"
on h1 iptables -A FORWARD -j REJECT --reject-with icmp-host-prohibited
check "behind a last rule that rejects, a port answers" eventually 20 gets laptop h1:9100
check "and tasks reach each other" reaches h1 client web
on h1 nft 'add table inet own; add chain inet own forward { type filter hook forward priority 0; policy drop; }'
check "a firewall that Warren cannot open is a condition" eventually 40 refuses 1 'has a firewall that drops' api status
fix=$(w h1 doctor -o json | jq -r '.[] | select(.name == "firewall").fix | sub("and the same.*"; "")')
check "doctor's advice is followed" on h1 sh -ec "$fix"
check "the port answers again" gets laptop h1:9100
check "and the condition ends" eventually 40 status_holds 'all(.conditions[]?; tostring | test("firewall") | not)'

echo "  -- deleted links"
works() { reaches h1 client web && gets laptop h1:9100 && gets h1 127.0.0.1:9100 && gets h1 "$vip"; }
vip=$(virtual_ip web)
address=$(addresses web)
link=$(on h1 ip -json route get "$address" | jq -r '.[0].dev')
before=$(runs h1)
check "nothing was repaired without need" finds_nothing grep links-repaired "$log/h1.log"
for change in "link delete warren0" "link set warren0 down" "address flush warren0" "route delete $address" \
  "link set $link down" "link delete $link"; do
  check "ip $change" on h1 sh -c "ip $change"
  check "is undone" eventually 20 works
done
on h1 sysctl -qw net.ipv4.ip_forward=0
check "forwarding is turned on again" eventually 20 works
ends KILL h1
on h1 ip link delete warren0
check "the daemon starts without its bridge" starts h1 start
check "and repairs that" eventually 20 works
check "no container was restarted" still_run h1 "$before"
check "the ports are held again" eventually 20 listeners 1000
api stack delete range >/dev/null
check "until their stack is deleted" eventually 20 listeners 0
