# shellcheck shell=bash disable=SC2153,SC2154
# suite: test-all
# time limit: 2400
# A seeded operator takes random steps, and a judge looks after each. docs/testing/random-operator.md has the profiles
# and the variables. Each run has new machines, and the seeds count up from SEED.
use owner
export FLEET FABRIC PYTHONDONTWRITEBYTECODE=1
check "the judges fail on wrong results" python3 -m unittest discover -s "$E2E/random-operator"

play() {
  local status=0
  nsenter "--net=/run/netns/$FABRIC" python3 -u "$E2E/random-operator/play.py" "$@" >"$log/operator.log" 2>&1 || status=$?
  tail -80 "$log/operator.log"
  return $status
}
# run_once SETUP WHAT ARGUMENT...
run_once() {
  # Another run would remove the evidence of a failure.
  [ "$failed" = 0 ] || return 0
  require "the machines are up" "$1"
  check "$2" play "${@:3}"
  [ "$failed" = 0 ] || return 0
  echo "        $(tail -1 "$log/operator.log")"
  fleet_down
}

if [ -n "${OPERATOR_SCRIPT:-}" ]; then
  require "the script is valid" python3 "$E2E/random-operator/play.py" check "$OPERATOR_SCRIPT"
  run_once owner_fleet_up "the steps of $OPERATOR_SCRIPT" replay "$(realpath "$OPERATOR_SCRIPT")"
  return
fi
for seed in $(seq "$SEED" $((SEED + ${DATA_RUNS:-1} - 1))); do
  run_once data_cluster_up "${DATA_STEPS:=12} steps on data with seed $seed" data "$seed" "$DATA_STEPS"
done
for seed in $(seq "$SEED" $((SEED + ${OWNER_RUNS:-2} - 1))); do
  run_once owner_fleet_up "${OWNER_STEPS:=25} steps of an owner with seed $seed" owner "$seed" "$OWNER_STEPS"
done
[ "${OPERATOR_REPLAYS:-1}" != 0 ] || return 0
for script in "$E2E"/random-operator/scripts/*.txt; do
  run_once owner_fleet_up "$(basename "$script" .txt)" replay "$script"
done
