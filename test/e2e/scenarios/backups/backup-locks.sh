# shellcheck shell=bash disable=SC2016,SC2154
# Two sites with one host name share a repository. Removing stale locks harms no running backup and no other process.
use data backup-servers
repository=$FLEET/repository

site_up() {
  on "$1" hostname clone && starts "$1" cluster init --node-id "$1" --advertise-addr "$1" "${@:2}" &&
    w "$1" backup add shared "$repository" --password-file "$FLEET/password" --schedule '0 0 29 2 *'
}
locks() { find "$repository/volumes/locks" -type f -regex '.*/[0-9a-f]*' -printf '%f\n' | grep .; }
has_lock() { [ -e "$repository/volumes/locks/$lock" ]; }
# Starts a backup on h1, and stops its restic while that holds a lock. Sets backup, restic and lock.
pause_backup() {
  api backup run rows >"$log/backup" 2>&1 &
  backup=$!
  restic=$(on h1 timeout 60 sh -c 'until pid=$(pgrep -f "^/usr/bin/restic .* backup --json") &&
    ls "$0" | grep -qx "[0-9a-f]*"; do sleep 0.02; done; kill -STOP $pid && echo $pid' "$repository/volumes/locks") &&
    lock=$(locks)
}
# Counts the runs of `restic unlock` in $FLEET/unlocks. Before `stats` it prints a line, as restic 0.19.0 does.
wrap_restic() {
  cat >"$FLEET/restic" <<END
#!/bin/sh
case " \$* " in
  *" unlock "*) /usr/bin/restic "\$@"; echo "\$?" >>"$FLEET/unlocks"; exit ;;
  *" stats "*) echo '[0:00] 100.00%  1 / 1 snapshots, 1 files, 3 B' ;;
esac
exec /usr/bin/restic "\$@"
END
  on "$1" mount -t tmpfs programs /usr/local/bin && on "$1" install "$FLEET/restic" /usr/local/bin
}
# prune_meets_lock HOST: starts a prune there, which needs the repository to itself. Sets pruning.
prune_meets_lock() {
  : >"$FLEET/unlocks"
  w "$1" backup prune >"$log/prune" 2>&1 &
  pruning=$!
  eventually 60 grep -x 0 "$FLEET/unlocks"
}
succeeds() { wait "$1" || { cat "$log/$2" && return 1; }; }

fleet_up h1 h2
backup_password
quick_repository "$repository"
for host in h1 h2; do wrap_restic $host; done
require "a site" site_up h1
require "its clone" site_up h2 --manager-only
c h1 images import "$MACHINE/web.tar" >/dev/null
check "a service" create db --mount rows:/d
mark db /d one
# No process of h2 has the pids that h1 uses from here on.
on h1 sysctl -qw kernel.ns_last_pid=20000

check "a backup is under way" pause_backup
check "at background priority" equal "$(on h1 cat "/proc/$restic/oom_score_adj")" 1000
check "the clone tries to remove stale locks" prune_meets_lock h2
check "and leaves the backup's" has_lock
ends KILL h2
check "the site itself tries" prune_meets_lock h1
check "and leaves it too" has_lock
on h1 kill -CONT "$restic"
check "the backup succeeds" succeeds "$backup" backup
check "and then the prune" succeeds "$pruning" prune

check "another backup is under way" pause_backup
on h1 kill -KILL "$restic"
check "and fails when restic is killed" exits_with 1 wait "$backup"
check "with the reason" says 'restic was killed' cat "$log/backup"
take_pid() {
  on h1 sh -c 'echo $(($0 - 1)) >/proc/sys/kernel/ns_last_pid
    env --default-signal sleep 1000 >/dev/null 2>&1 & [ $! = "$0" ]' "$restic"
}
check "another process gets its pid" eventually 10 take_pid
check "a prune removes the stale lock" api backup prune
check "and a check finds no damage" api backup check --read-data
check "that process was not signalled" equal "$(on h1 ps -o state=,comm= -p "$restic" | xargs)" "S sleep"

mark db /d two
check "a restore reads past restic's progress" api backup restore rows --yes
check "and has the data" has db /d one
fleet_down
