# shellcheck shell=bash disable=SC2154
# suite: test-all
# Open connections across a flush of the rules, and a port with many UDP flows.
use network-faults
fleet_up h1 laptop

require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
cat >"$FLEET/compose.yaml" <<END
services:
  web: {image: "web:demo", stop_grace_period: 1s, ports: ["7001:7000", "9100:53/udp"]}
  client: {image: "web:demo"}
  fixed: {image: "web:demo", networks: {default: {ipv4_address: 172.28.0.2}}}
networks:
  default: {ipam: {config: [{subnet: 172.28.0.0/24}]}}
END
check "a stack" api stack deploy app -c "$FLEET/compose.yaml"
serves_connections inside h1 app_web
serves_connections on laptop
on laptop ip route add default via 10.250.0.11
check "an idle connection" connects idle web 7000 inside h1 app_client
check "a request to a virtual IP" connects virtual web 7000 inside h1 app_client
check "one from a fixed address" connects fixed web 7000 inside h1 app_fixed
check "one to the outside" connects outgoing 10.250.0.12 7000 inside h1 app_client
check "one from the outside" connects incoming h1 7001 on laptop

signals STOP h1
# As a reload of a firewall does it: connections are still tracked, but not translated.
on h1 nft 'flush ruleset; table ip reloaded { chain input { type filter hook input priority 0; ct state new; }; }'
for name in virtual fixed outgoing incoming; do answer $name; done
signals CONT h1
check "the rules are back" eventually 20 reaches h1 app_client web
for name in virtual fixed outgoing incoming; do
  check "the request that was answered meanwhile does not hang: $name" connection_is $name 'answered|reset'
done
answer idle
check "the idle connection has survived" connection_is idle answered

echo "  -- 20,000 UDP flows"
on h1 sysctl -qw net.netfilter.nf_conntrack_udp_timeout=600
on h1 python3 -c '
import socket
client = socket.socket(type=socket.SOCK_DGRAM)
for n in range(20000): client.sendto(b"?", (f"127.1.{n // 200}.{n % 200 + 1}", 9100))'
has_flows() { equal "$(on h1 conntrack -L -p udp --orig-port-dst 9100 2>/dev/null | wc -l)" "$1"; }
check "are tracked" has_flows 20000
check "their task ends" api service scale app_web --replicas 0
check "and all are forgotten" eventually 30 has_flows 0
