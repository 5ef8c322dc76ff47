# shellcheck shell=bash
# suite: test-all
# Machines whose clock is wrong: refused while certificates would not be valid in time, in one line, and as if they had never come.
override program_on
use fleet
fleet_up h1 h2 h3 h4 h5
require "a clock that can be set wrong" clang -shared -fPIC -O2 -o "${log:?}/clock-shift.so" "$E2E/clock-shift.c"
seconds=0
program_on() { [ "$1" = h1 ] && echo "$WARREN" || echo env "LD_PRELOAD=$log/clock-shift.so" "CLOCK_SHIFT_SECONDS=$seconds" "$WARREN"; }
# refused HOST CODE PATTERN ARGUMENTS...: within 20 s, in one line, and nobody is known who was not before.
refused() {
  local host=$1 expected=$2 pattern=$3 code=0
  shift 3
  # shellcheck disable=SC2046 # words
  on "$host" timeout 20 $(program_on "$host") "$@" >"$log/refused" 2>&1 || code=$?
  { equal "$code" "$expected" && grep -q "^error: .*$pattern.*correct the clocks" "$log/refused"; } || { cat "$log/refused"; return 1; }
  equal "$(grep -c '^error' "$log/refused")" 1
  equal "$(w h1 node list | grep -c .)" "$known"
}

require "a cluster begins" starts h1 cluster init --node-id m1 --manager-only
manager_token=$(w h1 cluster join-token manager -q) worker_token=$(w h1 cluster join-token worker -q)
known=$(w h1 node list | grep -c .)
worker=(worker start --manager h1:8080 --token "$worker_token" --node-id w2 --cni-subnet 10.99.0.0/24)
manager=(manager join --leader h1:8080 --token "$manager_token" --node-id m3 --manager-only)
seconds=172800
check "a worker two days ahead is told so" refused h2 1 "node w2 is .* ahead of that of manager m1" "${worker[@]}"
check "and a manager" refused h3 1 "node m3 is .* ahead of that of manager m1" "${manager[@]}"
seconds=-172800
check "a worker two days behind is told so" refused h2 7 "behind that of manager m1" "${worker[@]}"
check "and a manager" refused h3 7 "behind that of manager m1" "${manager[@]}"
check "nobody has joined, or votes" voters_are h1 1

seconds=300
check "five minutes are no obstacle for a worker" starts h2 "${worker[@]}"
check "which is ready" eventually 20 node_state_is h1 w2 ready
seconds=-300
check "nor for a manager" starts h3 "${manager[@]}"
check "which votes" eventually 20 voters_are h1 2
c h2 images import "$MACHINE/web.tar" >/dev/null
check "and a service runs" w h3 service create web --image web:demo --replicas 2 --timeout 60s

seconds=172800
require "a cluster begins two days ahead" starts h4 cluster init --node-id m4 --manager-only
ends TERM h4
seconds=0
check "its manager starts when its clock is right" starts h4 start
token=$(w h4 cluster join-token worker -q)
check "and takes in a worker whose clock always was" starts h5 worker start --manager h4:8080 --token "$token" --node-id w5 --cni-subnet 10.99.0.0/24

# A machine without a clock of its own that runs on: it is set from the network some time after the start.
ends TERM h4
echo -17280000 >"$log/clock"
seconds=$log/clock
check "its manager starts 200 days behind" starts h4 start
signed() { equal "$(grep -c certificate.signed-here "$log/h4.log")" "$1"; }
check "with a certificate of that time" signed 2
echo 0 >"$log/clock"
check "and signs another when its clock is set" eventually 30 signed 3
check "so that its worker comes back" eventually 30 node_state_is h4 w5 ready

ends TERM h2
seconds=-172800
launches h2 start
check "a worker whose clock went back logs both times" \
  eventually 30 grep "session.lost.*it is from .* and it is .* here" "$log/h2.log"
fleet_down
