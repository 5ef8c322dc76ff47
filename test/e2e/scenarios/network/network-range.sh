# shellcheck shell=bash disable=SC2154
# suite: test-all
# A company's network behind the default gateway has addresses of the cluster's range.
use network-faults
fleet_up h1 h2 h3 gateway

for address in 10.73.0.53 10.200.0.9 10.168.2.53 10.168.1.53 10.169.0.7 10.175.0.255; do
  on gateway ip address add $address/32 dev lo
done
echo company >"$FLEET/index.html"
on gateway busybox httpd -p 80 -h "$FLEET"
for pair in h1=10.73.0.53 h2=10.168.2.53 h3=10.168.1.53; do
  host=${pair%=*}
  on "$host" ip route add default via 10.250.0.14
  printf 'nameserver %s\noptions timeout:1 attempts:1\n' "${pair#*=}" >"$FLEET/$host.conf"
  on "$host" mount --bind "$FLEET/$host.conf" /etc/resolv.conf
done
serves_connections on gateway
check "a connection into the company's network" connects peer 10.200.0.9 7000 on h1

require "a cluster begins" starts h1 cluster init --node-id h1
range=$(api network inspect default -o json | jq -r .range)
check "its range avoids the DNS server and the peer" equal "$range" 10.168.0.0/13
require "a worker joins" joins h2
check "and is told of its DNS server" grep 'uses 10.168.2.53, which is in the cluster range' "$log/h2.log"
load_image h1 h2 >/dev/null
check "a service on both" service web --mode global
check "which spans them" eventually 30 answered_by h2 web web "web-h1 web-h2"
for address in 10.73.0.53 10.168.2.53 10.169.0.7 10.175.0.255; do
  check "the node reaches $address" gets h2 $address
  check "and so does its task" inside h2 web curl -fsS -m 3 "http://$address/"
done

echo "  -- virtual IPs that come and go"
api network create other >/dev/null
check "a service that h2 does not know" service late --network other --constraint node.id==h1
vip=$(virtual_ip late)
on h2 sysctl -qw net.netfilter.nf_conntrack_udp_timeout=600
sends() { inside h2 web bash -c "echo >/dev/udp/$vip/7"; }
stray_flows() { equal "$(on h2 conntrack -L -p udp --reply-src "$vip" 2>/dev/null | wc -l)" "$1"; }
sends
check "a flow to it takes the default route" eventually 10 stray_flows 1
check "it joins the client's network" api service update late --network-add default
check "and that flow is forgotten" eventually 20 stray_flows 0
check "it is deleted" api service delete late
check "and its name is gone" eventually 20 resolves h2 web "" late.warren.internal
check "its address is refused" is_refused reaches h2 web "$vip"
sends
check "and nothing goes to the gateway" stray_flows 0

echo "  -- a DNS server in another node's block"
require "a worker joins" joins h3
check "and is told of the clash" grep 'outside the cluster network.*10.168.1.53' "$log/h3.log"
load_image h3 >/dev/null
check "it runs a task" service lone --constraint node.id==h3 --publish 8088:80
check "and keeps its DNS server" gets h3 10.168.1.53
check "service ps says what the task lacks" says 'no service names, because node h3' api service ps lone
on h3 ip link delete warren0
check "a task on the bridge gets it back" eventually 30 gets h3 127.0.0.1:8088
