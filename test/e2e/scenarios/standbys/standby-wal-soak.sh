# shellcheck shell=bash
# suite: soak
# time limit: 3600
# Twenty power cuts of a database with a streamed log.
: "${WAL_ROUNDS:=20}"
# shellcheck source=/dev/null
source "$E2E/scenarios/standbys/standby-wal-cuts.sh"
