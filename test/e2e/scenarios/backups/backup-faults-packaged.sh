# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Each fault of a backup gives its reason, harms no earlier backup and leaves the service running.
# It uses the packaged restic, unless RESTIC is "current".
use data backup-servers
fleet_up h1 nas
mount_srv h1
backup_password
[ "${RESTIC:-packaged}" = packaged ] || require "the current restic" use_current_restic h1
require "a cluster" starts h1 cluster init --node-id h1
require "with an image" load_image h1
require "an S3 server" s3_up nas
check "a service" create db --mount rows:/d
mark db /d one
containers=$(runs h1)
data=$(disk h1)/warren/volumes/$(api volume inspect rows -o json | jq -r .dataId)/data
add() { api backup add "$1" "$2" --password-file "$FLEET/password" --schedule '0 0 29 2 *' "${@:3}"; }
fails() { refuses 1 "$1" api backup run rows; }

echo "  -- S3"
volumes=$FLEET/s3/bucket/site/volumes
check "backup add" add cloud s3:http://nas:9000/bucket/site --env-file "$FLEET/s3.env"
check "backup run" api backup run
echo other >"$FLEET/other"
check "a wrong password" refuses 7 'wrong password' api backup update cloud --password-file "$FLEET/other"
sed s/test-secret/wrong/ "$FLEET/s3.env" >"$FLEET/other"
check "a wrong key" refuses 1 'was denied' api backup update cloud --env-file "$FLEET/other"
check "the server stops" s3_down nas
check "the backup cannot reach it" fails 'cannot reach'
check "which is a condition" eventually 20 backup_conditions backup-failed
check "the last good backup is still shown" listed '.name == "rows" and .lastBackupAt'
check "the server returns" s3_up nas

echo "  -- kills"
head -c 6M /dev/urandom >"$data/large"
# The upload lasts long enough to be interrupted.
on h1 tc qdisc add dev eth0 root tbf rate 1mbit burst 32kb latency 400ms
uploader() { on h1 ps -eo pid=,args= | awk '$2 ~ /restic$/ && / backup --json/ { print $1 }' | grep .; }
is_locked() { compgen -G "$volumes/locks/*"; }
is_uploading() { uploader && is_locked; }
api backup run rows >/dev/null 2>&1 &
check "during an upload" eventually 60 is_uploading
check "the daemon is killed" ends KILL h1
check "restic does not outlive it" eventually 30 finds_nothing uploader
check "the next daemon" starts h1 start
check "reports it" eventually 30 backup_is rows failed interrupted
api backup run rows >/dev/null 2>&1 &
check "during another" eventually 60 is_uploading
check "restic is killed" on h1 kill -9 "$(uploader)"
check "which is reported" eventually 30 backup_is rows failed 'restic was killed'
check "its lock stays" is_locked
check "and neither made a snapshot" snapshot_files "$volumes" 1
on h1 tc qdisc del dev eth0 root
check "backup check removes the stale lock, and finds no damage" api backup check --read-data
check "the next backup succeeds" api backup run rows
check "and ends the condition" eventually 20 backup_conditions ''

echo "  -- a lock of another host"
lock_and_die() {
  local pid
  restic --no-cache --password-file "$FLEET/password" -r "$volumes" backup --stdin < <(sleep 60) &
  pid=$!
  eventually 30 compgen -G "$volumes/locks/$(printf '?%.0s' {1..64})" && kill -9 $pid
}
# The server caches its listings.
s3_down nas
# Those of killed backups stay until a prune needs the repository.
rm -f "$volumes"/locks/*
check "is left behind" lock_and_die
s3_up nas
check "backups go on" api backup run rows
check "and so do checks" api backup check
check "a prune says how to remove it" refuses 1 'restic unlock' api backup prune
s3_down nas
restic_alone "$volumes" unlock --remove-all -q
s3_up nas
check "after which it passes" api backup prune

echo "  -- an incomplete backup"
api volume update rows --backup-live >/dev/null
# restic cannot open a path that is longer than PATH_MAX.
(cd "$data" && mkdir -p "deep/$(printf '%0200d/' $(seq 25))")
check "a file cannot be read" fails 'could not be read'
check "which is a condition" eventually 20 backup_conditions backup-incomplete
check "its snapshot is marked" \
  equal "$(api backup snapshots rows -o json | jq -c '[.[0, -1].incomplete]')" '[null,true]'
rm -r "$data/deep" "$data/large"
touch "$log/churn"
while [ -e "$log/churn" ]; do touch "$data"/short-{1..300} && rm "$data"/short-*; done &
for _ in 1 2 3 4 5; do check "files that are deleted meanwhile are no fault" api backup run rows; done
rm "$log/churn"
wait $!
api volume update rows --backup-default >/dev/null
check "backup delete" api backup delete cloud

echo "  -- a directory"
on h1 sh -c 'mkdir /srv/disk /srv/usb && mount -t tmpfs -o size=2m usb /srv/disk && mount --bind /srv/disk /srv/usb'
check "backup add" add usb /srv/usb/warren
check "backup run" api backup run rows
on h1 umount /srv/usb
check "its disk is not mounted" fails 'mount its disk'
check "and nothing is written in its place" equal "$(on h1 ls -A /srv/usb)" ''
on h1 mount --bind /srv/disk /srv/usb
head -c 6M /dev/urandom >"$data/large"
check "its disk is full" fails 'disk is full'
check "the earlier backup is intact" api backup check --read-data
on h1 find /srv/usb/warren/volumes/snapshots -type f -delete
check "backup check finds that a snapshot is gone" refuses 1 'of rows is gone' api backup check

check "the service was never restarted" still_run h1 "$containers"
check "and is not frozen" has db /d one
