# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# A restore that fails or is interrupted loses nothing, and leaves the service running.
use data backup-servers
require "a cluster with two workers" data_cluster_up
require "an S3 server" s3_up laptop
backup_password
mark_both() { mark shop_app /named "$1" && mark shop_app /relative "$1"; }
both_have() { eventually 90 prints shop_app 'cat /*/marker | xargs' "$1 $1"; }
is_clean() {
  equal "$(on h2 find /srv /var/lib/warren/{volumes,paths} -name '*.partial' -o -name '*restore*')" "" &&
    is_unlisted .unknown
}
is_untouched() { both_have live && still_run h2 "$containers" && eventually 30 is_clean; }
begin() { operation=$(api backup restore shop_rows --yes --detach -q 2>>"$log/plans"); }
operation_has() { api operation list -o json | jq -e --arg id "$operation" ".[] | select(.id == \$id) | debug | $1"; }
ends_as() { eventually 240 operation_has ".state == \"OPERATION_STATE_$1\""; }
# Suspends restic in the middle of a restore, so that a fault cannot come too late.
hold_restic() { on h2 pgrep -f '^/usr/bin/restic .*restore --no-lock' >"$log/restic.pid" && signal_restic STOP; }
signal_restic() { on h2 kill "-$1" "$(cat "$log/restic.pid")"; }

# PID 1 ignores SIGTERM, so the stop takes its whole grace period.
compose h2:shop "$(GRACE=5s svc app 'rows:/named, ./files:/relative' '' 'entrypoint: [sleep, "9999"]')" \
  'volumes: {rows: }'
check "a service with a volume and a path" deploy h2:shop shop
mark_both saved
run shop_app 'head -c 8000000 /dev/urandom >/named/large'
check "a destination" \
  api backup add offsite s3:http://laptop:9000/bucket --password-file "$FLEET/password" --env-file "$FLEET/s3.env"
check "a backup" api backup run
mark_both live
containers=$(runs h2)

begin
check "a fetch is under way" eventually 120 hold_restic
s3_down laptop
signal_restic CONT
check "it fails when the server dies" ends_as FAILED
check "and says why" operation_has '.error | test("cannot reach")'
check "the next one does not begin" refuses 1 'cannot be read' api backup restore shop_rows --yes
s3_up laptop
pack=$(find "$FLEET/s3/bucket/volumes/data" -type f -size +1M | head -1)
cp "$pack" "$FLEET/pack"
dd if=/dev/zero of="$pack" bs=1k seek=500 count=1 conv=notrunc status=none
check "damaged data is refused" refuses 1 'shop_rows was not restored' api backup restore shop_rows --yes
cp "$FLEET/pack" "$pack"
on h3 sh -c 'mkdir -p "$0" && mount -t tmpfs -o size=4m tmpfs "$0"' /var/lib/warren/volumes
check "lack of room is found first" refuses 1 'has room for' api backup restore shop_rows --as copy --node h3
check "none of these touches the service" is_untouched

begin
check "restic fetches" eventually 120 hold_restic
check "the restore is cancelled" api operation cancel "$operation"
check "it ends" ends_as CANCELLED
check "and leaves nothing" is_untouched

begin
check "restic fetches again" eventually 120 hold_restic
ends KILL h2
signal_restic CONT || true
check "the worker is killed, and restarts" starts h2 start
check "the restore gets to the stop" eventually 240 operation_has '.step == "OPERATION_STEP_STOPPING"'
ends KILL h1
check "the leader is killed, and restarts" starts h1 start
check "the restore completes" ends_as SUCCEEDED
check "the service has the backup" both_have saved
check "the trash has the replaced data" is_in live "h2:trash h2:trash"
check "nothing else is left" eventually 30 is_clean

mark_both later
check "the service is stopped" api service stop shop_app
check "a restore does not wait for it" api backup restore shop_rows --yes
check "it is started" api service start shop_app
check "with the backup" both_have saved
