#!/usr/bin/env bash
# standby.sh WARREN [MIB [SECONDS [PART...]]]: three managers with default settings, and MIB of data (default: 1024).
#   move      how long "volume move" stops a service that appends to a log, beside "tar | tar" of its volume
#   rate      pgbench for SECONDS (default: 180) with a standby, beside the same without one before and after
#   freeze    how long a copy freezes a writer of 100,000 files, of which one changes
#   failover  the time from a power cut until PostgreSQL answers on another node
# All hosts share this machine's cores and disk. Needs root, rsync and mmdebstrap.
set -euo pipefail
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "$1")
mib=${2:-1024} seconds=${3:-180} parts=${*:4}
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE API=h1
for library in machine lib fleet probes databases failovers; do
  # shellcheck source=/dev/null
  source "$E2E/$library.sh"
done
trap 'fleet_down; rm -rf "$MACHINE"' EXIT

quietly() { "$@" >"$MACHINE/out" 2>&1 || { cat "$MACHINE/out" >&2 && return 1; }; }
ratio() { awk "BEGIN { printf \"%.2f\", $1 / $2 }"; }
data_of() { echo "/var/lib/warren/volumes/$(volume "$1" .dataId)/data"; }

# tar_milliseconds FROM TO DIRECTORY: until the data is on the disk.
tar_milliseconds() {
  local began
  on "$2" mkdir /var/lib/warren/plain
  on "$2" busybox nc -l -p 9000 -e tar -x -C /var/lib/warren/plain &
  sleep 1
  began=$(now_ms)
  on "$1" bash -c "tar -c -C $3 --exclude times . >/dev/tcp/$2/9000"
  wait $!
  on "$2" sync -f /var/lib/warren/plain
  echo $(($(now_ms) - began))
  on "$2" sh -c 'rm -r /var/lib/warren/plain && sync -f /var/lib/warren'
}

measure_move() {
  local from to plain stopped
  quietly api service create clock --image postgres:debian --mount files:/data --constraint 'node.id!=h1' \
    -- /bin/sh -c 'trap exit INT TERM; while :; do date +%s%3N >>/data/times; sleep 0.02; done'
  on "$(node_of clock)" sh -c "cd $(data_of files) && head -c ${mib}M /dev/urandom | split -b 16M - part && sync -f ."
  for _ in 1 2 3; do
    from=$(node_of clock) to=h2
    [ "$from" = h3 ] || to=h3
    plain=$(tar_milliseconds "$from" $to "$(data_of files)")
    run_in clock sh -c ': >/data/times'
    quietly api volume move files --to $to
    quietly eventually 60 run_in clock sleep 1
    stopped=$(run_in clock cat /data/times | awk 'NR > 1 && $1 - t > gap { gap = $1 - t } { t = $1 } END { print gap }')
    echo "move of $mib MiB: stopped $stopped ms, tar $plain ms, × $(ratio "$stopped" "$plain")"
  done
  quietly api service delete clock
}

start_database() {
  if api service inspect db >/dev/null 2>&1; then return; fi
  quietly postgres db data --constraint 'node.id!=h1'
  quietly run_in db pgbench -U postgres --initialize --scale $((mib / 15 + 1))
}
transactions() {
  sql db checkpoint
  run_in db pgbench -U postgres --no-vacuum --client 4 --time "$seconds" | awk '$1 == "tps" { print int($3) }'
}
count_events() { grep -c "$1" "$FLEET/log/$(node_of db).log" || true; }

measure_rate() {
  local before with after copies failures
  start_database
  before=$(transactions)
  quietly api volume update data --standby
  quietly eventually 600 standby_is data '.state == "ok"'
  copies=$(count_events replica.sent) failures=$(count_events replica.not-sent)
  with=$(transactions)
  copies=$(($(count_events replica.sent) - copies)) failures=$(($(count_events replica.not-sent) - failures))
  quietly api volume update data --no-standby
  after=$(transactions)
  echo "pgbench: $with a second during $copies copies and $failures failures, $before and $after without," \
    "× $(ratio $((2 * with)) $((before + after)))"
}

measure_freeze() {
  quietly api service create many --image postgres:debian --mount tree:/data --constraint 'node.id!=h1' \
    -- /bin/sh -c 'trap exit INT TERM; while :; do date >>/data/times; sleep 0.2; done'
  on "$(node_of many)" sh -c "cd $(data_of tree) && for n in \$(seq 100); do
    mkdir \$n && seq 1000 | split -l 1 -a 3 - \$n/; done"
  quietly api volume update tree --standby --every 10s
  for _ in 1 2 3 4; do quietly eventually 600 copied_since tree "$(now_ms)"; done
  grep copy.frozen "$FLEET/log/$(node_of many).log" | grep tree | tail -n 3
  quietly api volume update tree --no-standby
  quietly api service delete many
}

measure_failover() {
  local from to began
  start_database
  quietly api volume update data --standby --failover auto
  for _ in 1 2 3; do
    quietly eventually 600 standby_is data .autoReady
    # No failover begins soon after the standby's node has connected.
    sleep 60
    from=$(node_of db) to=$(volume data .standbyStatus.nodeId)
    began=$(now_ms)
    fleet_power_off "$from"
    quietly eventually 300 runs_on db "$to"
    quietly eventually 300 sql db 'select 1'
    echo "power cut of $from: PostgreSQL answers on $to after $(($(now_ms) - began)) ms"
    fleet_boot "$from"
    quietly starts "$from" start
  done
}

fleet_up h1 h2 h3
quietly three_managers
for part in ${parts:-move rate freeze failover}; do "measure_$part"; done
