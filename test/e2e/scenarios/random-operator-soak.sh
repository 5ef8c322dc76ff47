# shellcheck shell=bash
# suite: soak
# time limit: 5400
# Ten long runs of the random operator.
: "${OPERATOR_RUNS:=10}"
: "${OPERATOR_STEPS:=50}"
# shellcheck source=/dev/null
source "$E2E/scenarios/random-operator.sh"
