# shellcheck shell=bash
# Managers and workers on hosts with only IPv4, only IPv6, and both.
use fleet

# forms_cluster ADDRESS...: of h1 and h2 as managers and h3 as a worker, by name. h1's metrics answer at each ADDRESS.
forms_cluster() {
  local address
  require "a cluster begins" starts h1 cluster init --node-id m1 --manager-only --metrics-addr :9090
  require "a manager joins" starts h2 manager join --leader h1:8080 --token "$(w h1 cluster join-token manager -q)" \
    --node-id m2 --manager-only
  check "and votes" eventually 20 voters_are h1 2
  require "a worker joins" starts h3 worker start --manager h2:8080 --token "$(w h1 cluster join-token worker -q)" \
    --node-id w3
  c h3 images import "$MACHINE/web.tar" >/dev/null
  check "a service runs" w h2 service create web --image web:demo --publish 8088:80 --timeout 60s
  for address in "$@"; do check "metrics answer at $address" on h2 curl -gsf "http://$address:9090/live"; done
  fleet_down
}
add_ipv6() { for n in 1 2 3; do on h$n ip address add "fd00::1$n/64" dev eth0 nodad; done; }

echo "  -- IPv4 only"
fleet_up h1 h2 h3
for n in 1 2 3; do on h$n sysctl -qw net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1; done
forms_cluster 10.250.0.11

echo "  -- IPv6 only"
fleet_up h1 h2 h3
add_ipv6
for n in 1 2 3; do on h$n ip -4 address flush dev eth0; done
printf '%s\n' "127.0.0.1 localhost" "fd00::11 h1" "fd00::12 h2" "fd00::13 h3" >"$FLEET/hosts"
forms_cluster '[fd00::11]'

echo "  -- both, where IPv6 sockets take no IPv4 by default, and all of 10.0.0.0/8 has a route"
fleet_up h1 h2 h3
for n in 1 2 3; do on h$n ip route add 10.0.0.0/8 dev eth0; done
add_ipv6
for n in 1 2 3; do on h$n sysctl -qw net.ipv6.bindv6only=1; done
forms_cluster 10.250.0.11 '[fd00::11]'
