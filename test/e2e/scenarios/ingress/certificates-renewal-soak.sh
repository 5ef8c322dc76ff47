# shellcheck shell=bash
# suite: soak
# Three renewals in a row under load.
: "${RENEWAL_ROUNDS:=3}"
# shellcheck source=/dev/null
source "$E2E/scenarios/ingress/certificates-renewal.sh"
