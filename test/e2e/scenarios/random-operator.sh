# shellcheck shell=bash disable=SC2153,SC2154
# suite: test-all
# A seeded operator does random things to data, and a judge checks the three rules of docs/design/data.md on the disks.
# There are OPERATOR_RUNS runs (1) of OPERATOR_STEPS steps (12), each on a new cluster, with the seeds from SEED up.
machine_power_off
# shellcheck source=test/e2e/data.sh
source "$E2E/data.sh"
export FLEET FABRIC PYTHONDONTWRITEBYTECODE=1
check "the judge fails on broken data" python3 "$E2E/random-operator/test_judge.py"

play() {
  local status=0
  python3 -u "$E2E/random-operator/play.py" "$1" "$2" >"$log/operator.log" 2>&1 || status=$?
  tail -40 "$log/operator.log"
  return $status
}
steps=${OPERATOR_STEPS:-12}
for seed in $(seq "$SEED" $((SEED + ${OPERATOR_RUNS:-1} - 1))); do
  check "a cluster with two workers" data_cluster_up
  check "$steps steps with seed $seed" play "$seed" "$steps"
  # The next run would remove the evidence.
  [ "$failed" = 0 ] || break
  echo "        $(tail -1 "$log/operator.log")"
  fleet_down
done
