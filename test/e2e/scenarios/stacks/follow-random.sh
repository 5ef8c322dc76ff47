# shellcheck shell=bash disable=SC2153,SC2154
# suite: test-all
# time limit: 3600
# Three stacks on two nodes follow a remote through seeded pushes, writes, kills, reboots and deploys by hand. After
# each step, a judge asks the applications what they run, and reads their data. follow-random/judge.py has the rules.
#
#   FOLLOW_SEEDS   the seeds, which share one fleet; by default, four from SEED on. Odd seeds use --rehearse
#   FOLLOW_STEPS   the number of steps of each seed
#   FOLLOW_DRAWS   draws only these kinds of steps and changes; follow-random/plan.py lists them
use followed-fleet
export FLEET FABRIC PYTHONDONTWRITEBYTECODE=1
check "the judge fails on wrong answers" python3 -m unittest discover -s "$E2E/follow-random"
require "a manager and a worker are up" followed_fleet_up
# The player runs in the fabric's namespace, so it reaches the applications as their clients do.
ip -n "$FABRIC" address add 10.250.0.1/24 dev br0

number=0
for seed in ${FOLLOW_SEEDS:-$(seq "$SEED" $((SEED + 3)))}; do
  check "seed $seed" nsenter "--net=/run/netns/$FABRIC" python3 -u "$E2E/follow-random/play.py" "$seed" $((number += 1))
done
