# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# The freeze behind `volume export` and backups: one moment, its limit, health checks, and a daemon that dies in it.
use fleet probes
fleet_up h1
API=h1
volumes=/var/lib/warren/volumes
# On tmpfs every file is compared under the freeze, which makes it long enough to be caught.
on h1 mount -t tmpfs -o size=600m,X-mount.mkdir tmpfs $volumes
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
check "a service writes to two files in turn" service db --mount data:/data \
  --liveness 'exec:busybox sleep 0.5' --liveness-interval 100ms --liveness-timeout 4s --liveness-retries 1 \
  -- /bin/sh -c 'while :; do echo >>/data/first; echo >>/data/second; busybox usleep 10000; done'
# On a slower machine, less data makes a freeze of the same length.
large_mib=$((200 / ${TEST_TIME_FACTOR:-1}))
on h1 sh -c "yes | head -c ${large_mib}M >$volumes/$(volume data .dataId)/data/large"
container=$(running db '.[0].status.containerId')
if cgroup_is_v2; then
  control=/sys/fs/cgroup/warren/$container/cgroup.freeze frozen=1 thawed=0
else
  control=/sys/fs/cgroup/freezer/warren/$container/freezer.state frozen=FROZEN thawed=THAWED
fi

freezer_is() { equal "$(on h1 cat "$control")" "$1"; }
exports() { api volume export data - 2>"$log/export.err" | tar -x -C "$log" ./first ./second; }
exports_one_moment() {
  exports && finds_nothing grep warning "$log/export.err" &&
    [[ $(($(wc -l <"$log/first") - $(wc -l <"$log/second"))) == [01] ]]
}
no_copy_is_left() { equal "$(on h1 ls $volumes)" "$(volume data .dataId)"; }
# Starts an export, and sends the daemon SIGSTOP during its freeze.
stops_in_freeze() {
  eventually 60 no_copy_is_left || return 1
  local daemon
  daemon=$(daemons h1)
  exports >/dev/null 2>&1 &
  exporter=$!
  on h1 timeout 30 sh -c 'until read -r state <"$0" && [ "$state" = "$1" ]; do :; done; kill -STOP "$2"' \
    "$control" $frozen "$daemon" && freezer_is $frozen && return
  signals CONT h1
  wait "$exporter"
  return 1
}
comes_back() { starts h1 start && eventually 60 api service exec db -- busybox true </dev/null; }

check "an export is of one moment, with no warning" exports_one_moment
check "and leaves no copy" eventually 30 no_copy_is_left

check "the daemon stalls in a freeze" eventually 120 stops_in_freeze
check "the container is thawed at the limit" eventually 10 freezer_is $thawed
signals CONT h1
export_has_failed() { if wait "$exporter"; then return 1; fi; }
check "the export fails" export_has_failed
check "and names --stop" grep 'freeze of more than 5s.*--stop' "$log/export.err"

check "the daemon is in another freeze" eventually 120 stops_in_freeze
signals KILL h1
check "when it is killed, the container is thawed at once" eventually 3 freezer_is $thawed
# As if the watchdog had been killed, too.
on h1 sh -c "echo $frozen >$control"
check "a daemon that starts thaws what is frozen" comes_back
check "and removes the unfinished copy" eventually 60 no_copy_is_left

on h1 mount -o remount,size=$((large_mib * 3 / 2))m $volumes
check "without room for a copy an export fails" refuses 1 'no room' api volume export data "$log/data.tar"
check "and names --stop" grep 'export it with --stop' <<<"$last_output"
check "and leaves no archive" test ! -e "$log/data.tar"
check "no health check has counted a freeze" equal "$(running db '.[0].status.containerId')" "$container"
api service stop db >/dev/null
check "a volume without writers needs no room" eventually 30 exports_one_moment

api service start db >/dev/null
echo 'a password for tests' >"$FLEET/password"
mkdir "$FLEET/repository"
check "backups are set up" api backup add local "$FLEET/repository" --password-file "$FLEET/password"
check "a backup without room names the ways out" refuses 1 reflinks api backup run data
dumps_running() { equal "$(on h1 pgrep -cfx 'busybox sleep 7777')" "$1"; }
check "the volume gets a dump that hangs once" \
  api volume update data --backup-command 'if busybox mkdir /data/once; then busybox sleep 7777; fi; echo rows'
api backup run data >/dev/null 2>&1 &
check "it runs" eventually 60 dumps_running 1
ends KILL h1
check "the daemon is killed and starts again" comes_back
check "it ends the dump that was left" eventually 30 dumps_running 0
check "and the next dump is saved" api backup run data
