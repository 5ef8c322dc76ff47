# shellcheck shell=bash
# suite: soak
# time limit: 5400
# Forty faults of a database with a standby server.
: "${WAL_ROUNDS:=40}"
# shellcheck source=/dev/null
source "$E2E/scenarios/standbys/standby-wal-cuts.sh"
