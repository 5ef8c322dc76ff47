# shellcheck shell=bash
# suite: soak
# time limit: 3600
# Twenty failovers under load.
: "${FAILOVER_ROUNDS:=20}"
# shellcheck source=/dev/null
source "$E2E/scenarios/standbys/standby-faults.sh"
