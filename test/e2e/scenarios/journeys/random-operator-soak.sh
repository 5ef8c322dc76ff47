# shellcheck shell=bash
# suite: soak
# time limit: 14400
# More and longer runs of the random operator.
: "${DATA_RUNS:=10}" "${DATA_STEPS:=50}" "${OWNER_RUNS:=12}" "${OWNER_STEPS:=40}" "${OPERATOR_REPLAYS:=0}"
# shellcheck source=/dev/null
source "$E2E/scenarios/journeys/random-operator.sh"
