# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# examples/collector: Debian's rsyslog reads the containers' output through docker_logs, and sends it to a receiver.
use fleet probes programs
fleet_up h1 sink
export API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
require "it has the collector's image" api image load "$(debian_image rsyslog)" --timeout 5m
on sink setsid busybox nc -ll -p 514 -e sh -c 'cat >>"$0"' "$log/received" </dev/null >/dev/null 2>&1 &
disown
talk() { service "$1" -- sh -c "while sleep 0.5; do echo line of $1; done"; }
require "a service runs" talk earlier
require "the example deploys" on h1 env "RECEIVER=$(on sink hostname -I | cut -d' ' -f1)" \
  "$WARREN" compose -f "$E2E/../../examples/collector/compose.yaml" up -d --wait
require "another service starts" talk later
for name in earlier later; do
  check "the receiver gets the lines of $name, with its name" \
    eventually 30 grep -m1 -E "^<[0-9]+>1 .* $name - - - line of $name" "$log/received"
done
