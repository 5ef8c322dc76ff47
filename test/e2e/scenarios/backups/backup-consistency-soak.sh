# shellcheck shell=bash
# suite: soak
# time limit: 3600
# Twenty backups under load on each file system.
: "${BACKUP_ROUNDS:=20}"
# shellcheck source=/dev/null
source "$E2E/scenarios/backups/backup-consistency.sh"
