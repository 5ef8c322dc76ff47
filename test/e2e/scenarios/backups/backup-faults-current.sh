# shellcheck shell=bash disable=SC2034
# suite: test-all
# The faults of backups, with the current restic.
RESTIC=current
# shellcheck source=/dev/null
source "$E2E/scenarios/backups/backup-faults-packaged.sh"
