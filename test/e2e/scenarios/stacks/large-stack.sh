# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: soak
# time limit: 3600
# One stack of 120 services: on one server, and from a laptop through a follower, with its tasks on a worker.
use fleet probes
fleet_up h1 h2 h3 laptop
API=h1
count=${service_count:-120}
{
  echo services:
  for number in $(seq "$count"); do
    echo "  s$number: {image: 'web:demo', stop_grace_period: 0s,"
    echo "    command: [sh, -c, 'while :; do echo s$number \$\$(cat /mark); sleep 10; done'],"
    echo "    volumes: ['$MACHINE/mark:/mark:ro']}"
  done
} >"$MACHINE/compose.yaml"
project=(compose -f "$MACHINE/compose.yaml" -p large)

# has_followed MARK: a line with it has come from every service.
has_followed() { equal "$(grep -o "s[0-9]* $1\$" "$log/followed" | sort -u | wc -l)" "$count"; }

# exercise NODE CLIENT...: the client is the words that begin a command line.
exercise() {
  local node=$1 client=("${@:2}") follower sessions
  echo first >"$MACHINE/mark"
  check "up" "${client[@]}" "$WARREN" "${project[@]}" up -d --wait --wait-timeout 900
  check "runs each service" runs_containers "$node" "$count"
  sessions=$(grep -c 'session\.manager ' "$log/$node.log" || true)
  "${client[@]}" sh -c 'echo $$ >"$0"; exec "$@"' "$log/follower.pid" "$WARREN" "${project[@]}" logs -f \
    >"$log/followed" 2>"$log/followed.errors" </dev/null &
  follower=$!
  check "logs -f has the past of each" eventually 180 has_followed first
  echo second >"$MACHINE/mark"
  check "and what each writes later" eventually 120 has_followed second
  check "with no complaint" equal "$(cat "$log/followed.errors")" ''
  check "meanwhile a container is entered" says entered "${client[@]}" "$WARREN" "${project[@]}" exec -T s1 echo entered
  "${client[@]}" sh -c 'kill "$(cat "$0")"' "$log/follower.pid"
  wait "$follower" || true
  check "down" "${client[@]}" "$WARREN" "${project[@]}" down
  check "removes each" eventually 120 runs_containers "$node" 0
  check "the node has kept its session" equal "$(grep -c 'session\.manager ' "$log/$node.log")" "$sessions"
}

echo "  -- on one server"
require "a cluster begins" starts h1 cluster init --node-id h1
require "with an image" load_image h1
exercise h1 on h1

echo "  -- through a follower, on a worker"
check "the leader takes no more tasks" api node drain h1
require "a worker joins" joins h3
require "with the image" load_image h3
require "a follower joins" starts h2 manager join --leader h1:8080 --node-id h2 --manager-only \
  --token "$(api cluster join-token manager -q)"
check "and votes" eventually 60 voters_are h1 2
api context export "$log/context" >/dev/null
on laptop env "XDG_CONFIG_HOME=$FLEET/config" "$WARREN" context import test "$log/context" >/dev/null
exercise h3 on laptop env "XDG_CONFIG_HOME=$FLEET/config" WARREN_CONTEXT=test WARREN_MANAGER=h2:8080
check "no manager has cut a connection" finds_nothing grep 'connection\.cut' "$log"/h[12].log
