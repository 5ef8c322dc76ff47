# shellcheck shell=bash disable=SC2034
# suite: test-all
# The faults of backups, with the packaged restic.
RESTIC=packaged
# shellcheck source=test/e2e/backup-faults.sh
source "$E2E/backup-faults.sh"
