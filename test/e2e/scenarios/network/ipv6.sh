# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Whatever keeps a client out on IPv4 keeps it out on IPv6.
use network-faults ingress
fleet_up h1 h2 laptop
add_ipv6 h1 h2 laptop

require "a cluster" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
# The server allows private clients only, and the node's loopback clients count as such.
check "a site for private clients" service private --publish 8081:80 -- \
  sh -c 'printf "A:10.72.0.0/13\nD:*\n" >/tmp/conf; exec httpd -f -p 80 -h /www -c /tmp/conf'
check "a site that logs its clients" service web --publish 8088:80,mode=mesh
check "a database on both loopback addresses" service db --publish 127.0.0.1:5432:80 --publish '[::1]:5432:80'
six="[$(ipv6_of h1)]"

echo "  -- the client's address"
check "an outside client is refused over IPv4" eventually 20 refuses 22 403 gets laptop h1:8081
check "and over IPv6" eventually 20 refuses 22 403 gets laptop "$six:8081"
for address in 127.0.0.1 '[::1]'; do check "the node is served at $address" gets h1 "$address:8081"; done
on laptop ip address add fd00:250::99/64 dev eth0 nodad
on laptop ip address add fd00:251::13/64 dev eth0 nodad
on h1 ip route add fd00:251::/64 dev eth0
for source in "$(ipv6_of laptop)" fd00:250::99 fd00:251::13; do
  check "a request from $source" gets laptop "$six:8088" --interface "$source"
done
clients() { api service logs web 2>&1 | grep -oE '\b240(\.[0-9]+){3}' | uniq; }
has_clients() { equal "$(clients | wc -l)" "$1"; }
check "each /64 has an address of its own" eventually 10 has_clients 2
relay_threads() { on h1 sh -c 'grep -h CapPrm /proc/$(pgrep -f "warren[^ ]* [r]elay ")/task/*/status' | cut -f2 | sort -u | xargs; }
check "the relay may only bind low ports" equal "$(relay_threads)" '0000000000000000 0000000000000400'

echo "  -- a port on the loopback addresses"
for address in 127.0.0.1 '[::1]'; do check "answers the node at $address" gets h1 "$address:5432"; done
on laptop ip route add 169.254.46.0/24 via "$(address_of h1)"
for address in 169.254.46.1 169.254.46.2 169.254.46.3; do
  check "is closed to the LAN at $address" cannot_connect gets laptop $address:5432 -m 1
  check "and to other tasks" cannot_connect reaches h1 web $address:5432 1
done
check "and at the node's IPv6 address" is_refused gets laptop "$six:5432"
check "a port on that address alone" service one --publish "$six:8089:80"
check "answers there" eventually 10 gets laptop "$six:8089"
check "and not on IPv4" is_refused gets laptop h1:8089

echo "  -- forward rules"
check "a ban of the logged address" on h1 iptables -I FORWARD -s "$(clients | head -1)" -j REJECT
check "keeps that client out" gets_no_answer gets laptop "$six:8088" --interface fd00:250::99
check "and no other" gets laptop "$six:8088" --interface fd00:251::13
on h1 iptables -F FORWARD
firewall_is() { w h1 doctor -o json | jq -c '.[] | select(.name == "firewall")' | tee /dev/stderr | grep -q "\"outcome\":\"$1\""; }
check "doctor has no complaint" firewall_is ok
on h1 iptables -I FORWARD -i eth0 ! -s 192.0.2.7 -p tcp -j REJECT
check "but warns of a rule for one interface" firewall_is warning
on h1 iptables -I FORWARD -i warren-ipv6 ! -s 192.0.2.7 -p tcp -j REJECT
check "with the advised rule it is content" firewall_is ok
check "and the client is kept out" gets_no_answer gets laptop "$six:8088"
on h1 iptables -F FORWARD
on h1 iptables-legacy -t raw -I PREROUTING -i eth+ -p tcp --dport 8088 -j DROP
check "it warns of such a rule in another table and backend" firewall_is warning
on h1 iptables-legacy -t raw -F
on h1 sh -ec 'iptables -A FORWARD -s 192.0.2.7 -j ACCEPT; iptables -A FORWARD -j DROP'
sleep 2
for address in h1 "$six"; do
  check "a list of clients that ends in DROP holds at $address" gets_no_answer gets laptop "$address:8088" -m 1
done
on h1 iptables -F FORWARD

echo "  -- UDP, and a task on another node"
require "a worker joins" joins h2
check "a UDP port" service echo --constraint node.id==h1 --publish 7007:7/udp,mode=mesh
inside h1 echo python3 -c '
from socket import *
s = socket(type=SOCK_DGRAM)
s.bind(("", 7))
while True: s.sendto(*s.recvfrom(65536))' </dev/null >/dev/null 2>&1 &
disown
# echoes FROM ADDRESS BYTES
echoes() {
  on "$1" python3 -c '
import sys
from socket import *
s = socket(AF_INET6, SOCK_DGRAM)
s.settimeout(2)
s.connect((sys.argv[1], 7007))
s.send(bytes(int(sys.argv[2])))
assert len(s.recv(65536)) == int(sys.argv[2])' "$2" "$3"
}
check "echoes" eventually 20 echoes laptop "$(ipv6_of h1)" 10
check "at ::1" echoes h1 ::1 10
check "through the other node" eventually 30 echoes laptop "$(ipv6_of h2)" 10
check "also a datagram that exceeds the mesh's MTU" echoes laptop "$(ipv6_of h2)" 1440

echo "  -- repairs"
for change in "link delete warren-ipv6" "link set warren-ipv6 down" "netns delete warren0.ipv6"; do
  check "ip $change" on h1 sh -c "ip $change"
  check "is undone" eventually 30 eval 'on h1 test -e /run/netns/warren0.ipv6 && gets laptop "$six:8088"'
done
check "the services are deleted" api service delete private web db one echo
check "and the relay's link goes" eventually 20 has_no_link h1 warren-ipv6
check "with its namespace" eventually 20 on h1 test ! -e /run/netns/warren0.ipv6
