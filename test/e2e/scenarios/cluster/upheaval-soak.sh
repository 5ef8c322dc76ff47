# shellcheck shell=bash
# suite: soak
# Three kills each during a promotion and a demotion.
: "${PROMOTION_ROUNDS:=3}"
# shellcheck source=/dev/null
source "$E2E/scenarios/cluster/upheaval.sh"
