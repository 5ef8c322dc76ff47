# shellcheck shell=bash
# suite: test-all
# A manager that disagrees with the others: about the time, about the leader, and about the cluster after a recovery.
override program_on
use fleet
fleet_up h1 h2 h3 h4
require "a clock that can be set wrong" clang -shared -fPIC -O2 -o "${log:?}/clock-shift.so" "$E2E/clock-shift.c"
for n in 1 2 3 4; do echo 0 >"$log/clock-h$n"; done
program_on() { echo env "LD_PRELOAD=$log/clock-shift.so" "CLOCK_SHIFT_SECONDS=$log/clock-$1" "$WARREN"; }

info() { w "$1" cluster info --stale -o json | jq -r "$2"; }
voters() { equal "$(info h1 '[.servers[] | select(.suffrage == "SUFFRAGE_VOTER")] | length')" 3; }
node() { w "$1" node list -o json | jq -r --arg id "$2" ".[] | select(.id == \$id) | .$3"; }
# mentions PATTERN COMMAND...: whatever its exit code.
mentions() { { "${@:2}" 2>&1 || true; } | tee /dev/stderr | grep -- "$1" >/dev/null; }
# drops HOST ADDRESS: its packets from and to the address, until `passes HOST`.
drops() {
  on "$1" nft "add table ip cut; add chain ip cut in { type filter hook input priority 0; }; add rule ip cut in ip saddr $2 drop;
    add chain ip cut out { type filter hook output priority 0; }; add rule ip cut out ip daddr $2 drop"
}
passes() { on "$1" nft delete table ip cut; }

require "a cluster begins" starts h1 cluster init --node-id m1 --manager-only
token=$(w h1 cluster join-token manager -q)
for n in 2 3; do
  require "a manager joins" starts h$n manager join --leader h1:8080 --token "$token" --node-id m$n --manager-only
done
require "a worker joins" starts h4 worker start --manager h1:8080,h2:8080,h3:8080 --node-id w4 --cni-subnet 10.99.0.0/24 \
  --token "$(w h1 cluster join-token worker -q)"
check "three vote" eventually 20 voters
check "a service" w h1 service create web --image web:demo --replicas 0
# roles: the numbers of the leader and of the two followers.
roles() {
  leader=$(info h1 .leaderId | tr -d m)
  follower=$((leader % 3 + 1)) third=$(((leader + 1) % 3 + 1))
}

echo "  -- a follower is cut off from the leader alone"
roles
drops "h$follower" "10.250.0.1$leader"
check "it says so, and names a manager to ask" eventually 30 mentions "cut off from the leader, m$leader .* but m$third .* has its quorum" \
  w "h$follower" service list
healthy() { equal "$(info "h$follower" '[.servers[] | select(.healthy) | .id] | sort | join(" ")')" "$1"; }
check "the third manager is healthy in its view" eventually 10 healthy "$(printf 'm%s\n' "$follower" "$third" | sort | xargs)"
check "cluster info --stale advises against a recovery" mentions "Do not recover" w "h$follower" cluster info --stale
check "the third manager answers" w "h$third" service scale web --replicas 0
passes "h$follower"
check "healed, it answers again" eventually 30 w "h$follower" service list

echo "  -- the leader's clock jumps two years ahead"
roles
identity() { on "h$leader" sha256sum /var/lib/warren/security/identity; }
before=$(identity) year=$(date -u +%Y)
echo $((731 * 86400)) >"$log/clock-h$leader"
another_leads() { [[ $(info "h$follower" .leaderId) == m[$follower$third] ]]; }
check "another manager leads" eventually 20 another_leads
times="clock shows $(date -u -d '+731 days' +%Y)-.* most managers $year-"
check "node list names both times" eventually 10 mentions "$times" w "h$follower" node list
check "and so does an error" mentions "$times" w "h$leader" cluster join-token worker
check "it does not renew its certificate" eventually 20 grep -q "certificate.not-renewed.*$times" "$log/h$leader.log"
check "and keeps the one it has" equal "$(identity)" "$before"
ends TERM h4
check "a worker that reconnects has a session" starts h4 start
check "and is ready" equal "$(node "h$follower" w4 state)" NODE_STATE_READY
echo 0 >"$log/clock-h$leader"
is_right() { equal "$(node "h$follower" "m$leader" clockProblem)" null; }
check "with its clock set right it is as before" eventually 10 is_right
check "and signs again" w "h$leader" cluster join-token worker

echo "  -- two managers that were given up boot together"
for n in 1 2; do fleet_power_off h$n; done
ends TERM h3
check "the third is recovered" w h3 cluster recover --yes
check "and starts" starts h3 start
# Its first answers are lost, as on a network that is still coming up.
drops h3 '{ 10.250.0.11, 10.250.0.12 }'
for n in 1 2; do fleet_boot h$n; done
for n in 1 2; do launches h$n start; done
check "they reach each other" eventually 30 eval 'on h1 ss -Htn state established dst 10.250.0.12:7946 | grep -q .'
(sleep 1.5 && passes h3) &
healing=$!
acknowledged=0
for _ in $(seq 50); do
  if w h1 service scale web --replicas 5 --detach; then acknowledged=1; fi
  if is_off h1; then break; fi
done >/dev/null 2>&1
wait $healing
check "they acknowledge nothing" equal $acknowledged 0
for n in 1 2; do check "and m$n is fenced" eventually 20 on h$n test -e /var/lib/warren/superseded; done
fleet_down
