# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Three managers whose paths are narrow, cut, cut in one direction, and behind a firewall.
use fleet probes
fleet_up h1 h2 h3
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
token=$(api cluster join-token manager -o json | jq -r .token)
require "a manager joins" starts h2 manager join --leader h1:8080 --node-id h2 --token "$token"
require "and one that only relays" starts h3 manager join --leader h1:8080 --node-id h3 --token "$token" --manager-only
check "both have the image" eventually 30 load_image h1 h2
check "a service on two nodes" service web --mode global
check "both tasks answer" eventually 30 answered_by h1 web web "web-h1 web-h2"
remote=$(running web '.[] | select(.nodeId == "h2").status.address')
# drop MATCH...: the switch drops these packets, and no others.
drop() {
  local rules="" match
  for match in "$@"; do rules+="ip protocol udp $match drop; "; done
  ip netns exec "$FABRIC" nft "add table bridge cut; delete table bridge cut
    table bridge cut { chain cut { type filter hook forward priority 0; $rules}; }"
}

echo "  -- large packets"
udp='import socket, sys; s = socket.socket(type=socket.SOCK_DGRAM); s.settimeout(30)'
inside h2 web python3 -uc "$udp; s.bind(('', 9)); print('bound'); print(len(s.recv(9000)))" >"$log/udp" 2>&1 &
eventually 20 grep -q bound "$log/udp"
inside h1 web python3 -c "$udp; s.sendto(bytes(1450), ('$remote', 9))"
check "the first large datagram arrives" eventually 10 grep -x 1450 "$log/udp"
on h2 sh -c "head -c 300000 /dev/zero >/proc/$(running web '.[] | select(.nodeId == "h2").status.pid')/root/www/large"
downloads() { equal "$(inside h1 web curl -fsS -m 3 "http://$remote/large" | wc -c)" 300000; }
drop "ip length > 1280"
check "a path of 1,280 bytes carries a large file" eventually 40 downloads

echo "  -- no UDP between the first two managers"
drop "ip length > 1280" "iifname { h1, h2 } oifname { h1, h2 }"
check "the third relays" eventually 30 has_path h1 h2 RELAYED '.relayId == "h3"'
check "also the large file" eventually 40 downloads

echo "  -- a cut in one direction, and no relay"
drop "iifname h1"
check "is noticed where packets still arrive" eventually 30 answered_by h1 web web web-h1
changes() { cat "$log"/h[12].log | grep -c 'mesh\.path .*peer=h[12]'; }
is_steady() {
  local before
  before=$(changes)
  sleep 15
  equal "$(changes)" "$before"
}
check "and stays noticed" eventually 20 is_steady
check "so no request fails" answered_by h1 web web web-h1
drop
check "the path heals" eventually 60 has_path h1 h2 DIRECT

echo "  -- INPUT drops all but the documented ports"
for host in h1 h2; do
  on $host sh -ec 'iptables -A INPUT -i lo -j ACCEPT
    iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
    iptables -A INPUT -p tcp -m multiport --ports 8080,7946,24781,24782 -j ACCEPT
    iptables -A INPUT -p udp --dport 51820 -j ACCEPT
    iptables -P INPUT DROP; conntrack -D -p icmp || true' >/dev/null 2>&1
done
check "the path settles" eventually 50 is_steady
check "both tasks answer" eventually 20 answered_by h1 web web "web-h1 web-h2"
check "doctor names the chain" eventually 20 doctor_check h1 mesh '.detail | test("chain INPUT .* probes")'
repair() { fix=$(doctor_check "$1" mesh '.fix | select(startswith("iptables "))') && on "$1" sh -c "$fix"; }
check "its fix runs" repair h1
check "it then names the peer" eventually 20 doctor_check h1 mesh '.detail | test("firewall on h2 .* probes")'
check "where the fix runs too" repair h2
check "and then nothing" eventually 20 doctor_check h1 mesh '.detail | startswith("UDP port")'
