# shellcheck shell=bash
# suite: test-all
# The scenario faults, with each kind of fault three times.
: "${ROUNDS:=12}"
# shellcheck source=/dev/null
source "$E2E/scenarios/hosts/faults.sh"
