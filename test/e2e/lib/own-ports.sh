# shellcheck shell=bash disable=SC2154
# For the scenarios in which tasks publish the ports of Warren itself.
use fleet probes
export API=h1

token() { api cluster join-token "$1" -o json | jq -r .token; }

# deploy NODE PORTS: the stack "app", whose web server runs on that node.
deploy() {
  cat >"$FLEET/compose.yaml" <<END
services:
  web:
    image: web:demo
    stop_grace_period: 1s
    ports: [$2]
    deploy: {placement: {constraints: [node.id==$1]}, update_config: {monitor: 500ms}}
END
  api stack deploy app -c "$FLEET/compose.yaml"
}

# has_yielded NODE PORTS
has_yielded() {
  local filter='[.description.ownPorts[] | select(.yielded).port] | sort | map(tostring) | join(" ")'
  equal "$(api node inspect "$1" -o json | jq -r "$filter")" "$2"
}

# serves HOST ADDRESS...: asked from that host, the web server answers at each.
serves() {
  local address
  for address in "${@:2}"; do on "$1" curl -fsS -m 2 "http://$address/" | grep Hello || return 1; done
}

# has_metrics HOST PORT
has_metrics() { on "$1" curl -fsS -m 2 "http://127.0.0.1:$2/live"; }

# is_warren HOST ADDRESS: a manager's certificate is shown there.
is_warren() { [[ $(on "$1" openssl s_client -connect "$2" -alpn h2 </dev/null 2>&1) == *'ALPN protocol: h2'* ]]; }

# echo_udp HOST: answers on UDP port 5300 of the web server's container there.
echo_udp() {
  inside "$1" app_web setsid python3 -c '
import socket
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(("", 5300))
while True:
    server.sendto(*server.recvfrom(2000))' </dev/null >/dev/null 2>&1 &
  disown
}

# echoes HOST TARGET: on 51820/udp.
echoes() {
  on "$1" python3 -c '
import socket, sys
client = socket.socket(type=socket.SOCK_DGRAM)
client.settimeout(1)
client.sendto(b"hello", (sys.argv[1], 51820))
assert client.recv(100) == b"hello"' "$2"
}
