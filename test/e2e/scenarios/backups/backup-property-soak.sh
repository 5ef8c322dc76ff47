# shellcheck shell=bash
# suite: soak
# time limit: 7200
# Two hundred seeds of damage.
: "${DAMAGE_SEEDS:=200}"
: "${DAMAGE_HOSTS:=4}"
# shellcheck source=/dev/null
source "$E2E/scenarios/backups/backup-property.sh"
