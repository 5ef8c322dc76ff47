# shellcheck shell=bash disable=SC2154
# suite: test-all
# A company's network behind the default gateway has addresses of the cluster's range.
machine_power_off
# shellcheck source=test/e2e/network-faults.sh
source "$E2E/network-faults.sh"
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

check "a cluster begins" starts h1 cluster init --node-id h1
range=$(api network inspect default -o json | jq -r .range)
check "its range avoids the DNS server and the peer" equal "$range" 10.168.0.0/13
check "a worker joins" joins h2
check "and is told of its DNS server" grep 'uses 10.168.2.53, which is in the cluster range' "$log/h2.log"
load_image h1 h2 >/dev/null
check "a service on both" service web --mode global
check "which spans them" eventually 30 answered_by h2 web web "web-h1 web-h2"
for address in 10.73.0.53 10.168.2.53 10.169.0.7 10.175.0.255; do
  check "the node reaches $address" gets h2 $address
  check "and so does its task" inside h2 web curl -fsS -m 3 "http://$address/"
done

echo "  -- a DNS server in another node's block"
check "a worker joins" joins h3
check "and is told of the clash" grep 'outside the cluster network.*10.168.1.53' "$log/h3.log"
load_image h3 >/dev/null
check "it runs a task" service lone --constraint node.id==h3 --publish 8088:80
check "and keeps its DNS server" gets h3 10.168.1.53
check "service ps says what the task lacks" says 'no service names, because node h3' api service ps lone
on h3 ip link delete warren0
check "a task on the bridge gets it back" eventually 30 gets h3 127.0.0.1:8088
