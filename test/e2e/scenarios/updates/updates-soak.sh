# shellcheck shell=bash
# suite: soak
# Three kills of the leader at random moments of an update.
: "${UPDATE_ROUNDS:=3}"
# shellcheck source=/dev/null
source "$E2E/scenarios/updates/updates.sh"
