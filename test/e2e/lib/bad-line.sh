# shellcheck shell=bash disable=SC2154
# The host h1 behind a router whose line is slow, fails, and gets another address. Docker Hub is on the host hub.
use fleet docker-hub

bad_line_up() {
  fleet_up hub h1
  fleet_site 1 h1
  hub_start 10.250.0.11 "$FLEET/hosts" on hub
  hub_trust on h1
}

# A round trip of 300 ms, and 8 Mbit/s towards the site.
slow_down_line() {
  local host
  ip netns exec "$FABRIC" tc qdisc replace dev site1 root tbf rate 8mbit burst 32k latency 300ms
  for host in hub h1; do
    on $host python3 "$E2E/../lima/delay.py" 1 150 >/dev/null 2>&1 &
    disown
    on $host iptables -A INPUT -i eth0 -p tcp -j NFQUEUE --queue-num 1 --queue-bypass
  done
  eventually 20 line_is_slow
}
line_is_slow() {
  jq -e '. >= 0.3' <<<"$(on h1 curl -so /dev/null --noproxy '*' -w '%{time_connect}' https://auth.docker.io/token)"
}

# outage SECONDS: the router answers that it has no route.
outage() {
  router 1 ip link set wan down
  sleep "$1"
  router 1 ip link set wan up
}
wan_address=220
# The open connections go silent, and new ones work.
change_address() {
  wan_address=$((wan_address + 1))
  router 1 ip address flush dev wan
  router 1 ip address add "10.250.0.$wan_address/24" dev wan
  router 1 conntrack -F 2>/dev/null
}

# pull_through_outages REPOSITORY:TAG COMMAND...: runs the pull on h1, with its output in $log/pull.out. The line fails
# after a quarter of the image, and again, with a new address, after half of it.
pull_through_outages() {
  local size pull
  size=$(hub_size "$1")
  hub_forget
  on h1 "${@:2}" >"$log/pull.out" 2>&1 &
  pull=$!
  eventually 120 hub_has_sent $((size / 4)) && outage 45
  eventually 300 hub_has_sent $((size / 2)) && outage 3 && change_address
  wait $pull || { cat "$log/pull.out" && return 1; }
}
