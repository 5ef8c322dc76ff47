# shellcheck shell=bash disable=SC2153,SC2154
# suite: test-all
# time limit: 3600
# Each seed draws a cluster and an application, which live through reboots, drains and deploys. Before each loss
# (a power cut of a host or of the site, or a stalled disk) it reads `node losses`, and then compares the verdicts with
# what clients see. losses-random/judge.py has the rules.
#
#   LOSSES_SEEDS     the seeds; by default, four from SEED on
#   LOSSES_RUNNERS   how many of them run side by side, each on a fleet of its own; by default 2
#   LOSSES_CUTS      the number of losses of each seed; by default 3
#   LOSSES_WATCH     further seconds for which clients watch after each cut
#   LOSSES_REPLAYS   the most replays that shrink a failure; by default 6
#   LOSSES_SCRIPT    a file with a script that a failure has printed, to play in place of the seeds
export PYTHONDONTWRITEBYTECODE=1
check "the judge fails on wrong verdicts" python3 -m unittest discover -s "$E2E/losses-random"

# play_seed SEED-OR-FILE: keeps the output and the status for `has_agreed`.
play_seed() {
  local result=$MACHINE/seed-${1##*/} status=0 began=$SECONDS
  python3 -u "$E2E/losses-random/play.py" "$1" >"$result.txt" 2>&1 || status=$?
  echo $status >"$result.status"
  echo "        seed $1 has ended after $((SECONDS - began)) s"
}
has_agreed() { cat "$MACHINE/seed-$1.txt" && equal "$(<"$MACHINE/seed-$1.status")" 0; }

seeds=${LOSSES_SCRIPT:-${LOSSES_SEEDS:-$(seq "$SEED" $((SEED + 3)))}}
for seed in $seeds; do
  while [ "$(jobs -pr | wc -l)" -ge "${LOSSES_RUNNERS:-2}" ]; do sleep 0.5; done
  play_seed "$seed" &
done
wait
for seed in $seeds; do
  check "seed $seed" has_agreed "${seed##*/}"
  # What a seed that agrees has covered.
  sed -nE 's/ after [0-9]+ s$//; s/.* seen: //p' "$MACHINE/seed-${seed##*/}.txt" | sort | uniq -c | xargs echo '       '
done
