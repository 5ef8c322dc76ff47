# shellcheck shell=bash
# suite: soak
# Ten power cuts of a standby's node at random steps of a copy.
: "${REPLICA_ROUNDS:=10}"
# shellcheck source=/dev/null
source "$E2E/scenarios/standbys/replica-crashes.sh"
