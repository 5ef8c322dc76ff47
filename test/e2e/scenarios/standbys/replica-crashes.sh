# shellcheck shell=bash disable=SC2154
# suite: test-all
# A standby is one whole copy after a kill, a power cut or a stall on either side, and then catches up.
use replicas
require "a cluster with a service" replicas_up ext4
check "it has data" write_version
slow_link
before=$(sent_kib)
check "and a standby" add_standby
check "half of the first copy arrives" eventually 60 has_sent $((before + 4500))
check "its receiver is killed" ends KILL h3
check "and starts again" starts h3 start
check "the copy finishes" eventually 90 is_current
check "without starting over" test "$(sent_kib)" -lt $((before + 12000))

for host in h2 h3; do
  for fault in "ends KILL" cut_power; do
    check "during a transfer" in_transfer
    # shellcheck disable=SC2086 # words
    check "$fault $host" $fault $host
    fast_link
    check "no rsync is left" eventually 60 no_rsync
    check "the standby is whole" is_whole
    check "the node starts" starts $host start
    check "a new version" write_version
    check "reaches the standby" eventually 90 is_current
  done
done

check "a power cut right after a copy" cut_power h3
check "keeps that copy" is_current
for _ in $(seq "${REPLICA_ROUNDS:-1}"); do
  check "the node starts" starts h3 start
  check "and catches up" eventually 90 is_current
  check "a new version" write_version
  sleep "$((RANDOM % 3)).$((RANDOM % 10))"
  check "a power cut at a random step" cut_power h3
  check "leaves the standby whole" is_whole
done
check "the node starts" starts h3 start
check "and catches up" eventually 90 is_current

check "during a transfer" in_transfer
signals STOP h3
fast_link
stalls() { grep -c 'replica.not-sent.*timed out' "$log/h2.log" || true; }
before=$(stalls)
has_given_up() { [ "$(stalls)" -gt "$before" ]; }
check "a stalled receiver is given up" eventually 60 has_given_up
check "the standby is whole" is_whole
signals CONT h3
check "and catches up" eventually 90 is_current
