# shellcheck shell=bash
# suite: soak
# Each of the three hosts in turn loses power.
: "${POWER_CUTS:=3}"
# shellcheck source=/dev/null
source "$E2E/scenarios/standbys/high-availability.sh"
