# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# An operator removes the lock of a running backup, and prunes its data. That backup fails, and the next one is whole.
# The lock of another node vanishes while restic reads it.
use data backup-servers
volumes=$FLEET/repository/volumes
by_hand() { restic --no-cache --password-file "$FLEET/password" -r "$volumes" "$@"; }
stop_after_first_pack() {
  restic=$(on h1 timeout 60 sh -c 'until pid=$(pgrep -f "^/usr/bin/restic .* backup --json"); do sleep 0.05; done
    until find "$0" -type f -regex ".*/[0-9a-f]*" | grep -q .; do :; done
    kill -STOP $pid && echo $pid' "$volumes/data")
}

fleet_up h1
backup_password
require "the current restic" use_current_restic h1
require "a cluster" starts h1 cluster init --node-id h1
c h1 images import "$MACHINE/web.tar" >/dev/null
check "a destination" api backup add disk "$FLEET/repository" --password-file "$FLEET/password" --schedule '0 0 29 2 *'
check "a service" create db --mount rows:/d
digest=$(run db 'busybox dd if=/dev/urandom of=/d/table bs=1M count=150 2>/dev/null && busybox md5sum /d/table')

api backup run rows >/dev/null 2>&1 &
check "a backup has written a pack" stop_after_first_pack
check "its lock is removed" by_hand unlock --remove-all
check "and the pack is pruned" by_hand prune
on h1 kill -CONT "$restic"
check "the backup fails" exits_with 1 wait $!
check "and says why" eventually 30 backup_is rows failed 'lock .* was removed'
check "it leaves no snapshot" snapshot_files "$volumes" 0
check "the next backup succeeds" api backup run rows
run db 'busybox rm /d/table'
check "and is restored" api backup restore rows --yes
check "whole" eventually 30 prints db 'busybox md5sum /d/table' "$digest"

# A link to nowhere is listed but cannot be read, like the lock of another node that has just finished.
use_packaged_restic h1
vanished=$volumes/locks/$(printf '%064d' 0)
ln -s nowhere "$vanished"
api backup run rows >"$log/vanished" 2>&1 &
check "the next backup starts restic" eventually 60 on h1 pgrep -f '^/usr/bin/restic .* key list'
sleep 10
rm "$vanished"
check "and outlasts its retries of a lock that has vanished" wait $!
fleet_down
