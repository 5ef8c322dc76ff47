#!/usr/bin/env bash
# standby.sh WARREN [MIB [SECONDS [PART...]]]: three managers with default settings, and MIB of data (default: 1024).
#   move      how long "volume move" stops a service that appends to a log, beside "tar | tar" of its volume
#   rate      pgbench for SECONDS (default: 180) with a standby, beside the same without one before and after
#   freeze    how long a copy freezes a writer of 100,000 files, of which one changes
#   reads     how often one copy reads a file of MIB that keeps changing, on both nodes
#   limit     the freeze for that file on a node with MEMORY_MIB of memory (default: 1024); only if it is named
#   failover  the time from a power cut until PostgreSQL answers on another node
#   wal       pgbench with a bare pg_receivewal, a plain standby and a streamed log, each standby over whole periods;
#             then a power cut at the end of a period
# With FILE_SYSTEM=xfs or ext4, the volumes are on loop devices with that file system.
# All hosts share this machine's cores and disk. Needs root, rsync and mmdebstrap.
set -euo pipefail
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "$1")
mib=${2:-1024} seconds=${3:-180} parts=${*:4}
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE API=h1
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
use fleet probes databases failovers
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

# rate_during COMMAND...: the transactions a second of a pgbench that is running.
rate_during() {
  local first began
  first=$(sql db 'select txid_current()') began=$(now_ms)
  quietly "$@"
  echo $((($(sql db 'select txid_current()') - first) * 1000 / ($(now_ms) - began)))
}
# await_copies COUNT
await_copies() {
  local goal
  goal=$(($(count_events replica.sent) + $1))
  while [ "$(count_events replica.sent)" -lt $goal ]; do sleep 2; done
}
log_mib() { on "$1" sh -c 'du -cm /var/lib/warren/volumes/*.replica/wal' | awk 'END { print $1 }'; }

# The floor. The receiver runs on the server's node, so its log does not cross the mesh.
rate_with_bare_receiver() {
  api volume create bare --node "$(node_of db)" >/dev/null
  quietly api service create bare --image postgres:debian --mount bare:/wal --env PGPASSWORD=test --stop-timeout 1s \
    -- pg_receivewal --host db --username postgres --directory /wal
  rate_during sleep "$seconds"
  quietly api service delete bare
  quietly api volume delete bare --now
}

measure_wal() {
  local before bare plain streamed after began period from to copies
  start_database
  run_in db sh -c 'echo "host replication all all md5" >>/var/lib/postgresql/data/pg_hba.conf'
  quietly sql db 'select pg_reload_conf()'
  run_in db pgbench -U postgres --no-vacuum --client 4 --time 86400 >/dev/null 2>&1 &
  disown
  sleep 20
  before=$(rate_during sleep "$seconds")
  bare=$(rate_with_bare_receiver)
  quietly api volume update data --failover auto
  quietly eventually 600 standby_is data .autoReady
  plain=$(rate_during await_copies 2)
  quietly api volume update data --wal
  quietly eventually 600 standby_is data '.walLag != null'
  # The lag can show before the copy that it continues is logged, so begin at the end of a copy.
  await_copies 1
  began=$SECONDS
  streamed=$(rate_during await_copies 1)
  period=$((SECONDS - began))

  from=$(node_of db) to=$(volume data .standbyStatus.nodeId)
  # The period ends when the next copy freezes the database.
  copies=$(count_events copy.frozen)
  while [ "$(count_events copy.frozen)" = "$copies" ]; do sleep 0.5; done
  echo "power cut with $(log_mib "$to") MiB of log"
  began=$(now_ms)
  fleet_power_off "$from"
  quietly eventually 300 runs_on db "$to"
  quietly eventually 300 sql db 'select 1'
  echo "PostgreSQL answers after $(($(now_ms) - began)) ms; $(grep -h 'wal\..*replayed' "$FLEET/log/$to.log")"
  fleet_boot "$from"
  quietly starts "$from" start

  quietly api volume update data --no-standby
  run_in db pgbench -U postgres --no-vacuum --client 4 --time $((seconds + 25)) >/dev/null 2>&1 &
  sleep 20
  after=$(rate_during sleep "$seconds")
  wait $!
  echo "pgbench a second: $before and $after alone"
  share() { echo "$1, × $(ratio $((2 * $1)) $((before + after)))"; }
  echo "  with a bare pg_receivewal: $(share "$bare")"
  echo "  with a plain standby: $(share "$plain")"
  echo "  with a streamed log, in a period of $period s: $(share "$streamed")"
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

# Rewrites 10 pages a second, all over a file on h2, whose standby is on h3.
start_table() {
  quietly api volume create table --node h2
  quietly api service create writer --image postgres:debian --mount table:/data -- /bin/sh -c "trap exit INT TERM
    while sleep 0.1; do dd if=/dev/urandom of=/data/table bs=8k count=1 conv=notrunc status=none \\
      seek=\$(shuf -i 0-$((mib * 128 - 1)) -n 1); done"
  on h2 dd if=/dev/urandom "of=$(data_of table)/table" bs=1M count="$mib" iflag=fullblock conv=notrunc,fsync status=none
  # Its pages would stay cached at the expense of another cgroup.
  on h2 dd "if=$(data_of table)/table" iflag=nocache count=0 status=none
  quietly api volume update table --standby --standby-node h3 --every 10s --max-freeze 10m
  await_copy
}
stop_table() {
  quietly api volume update table --no-standby
  quietly api service delete writer
  quietly api volume delete table --now
}
copies_sent() { grep -c replica.sent "$FLEET/log/h2.log" || true; }
await_copy() {
  local before
  before=$(copies_sent)
  while [ "$(copies_sent)" = "$before" ]; do sleep 0.2; done
}
# The kernel adds the reads of a program that has ended, such as rsync, to those of its parent.
bytes_read() { on "$1" cat "/proc/$(daemons "$1")/io" | awk '$1 == "rchar:" { print $2 }'; }
last_freeze() { grep copy.frozen "$FLEET/log/h2.log" | tail -1 | grep -oP 'for="?\K[0-9.e-]+'; }

measure_reads() {
  local primary standby
  start_table
  # These make the second tree, its index and the notes about the file.
  await_copy && await_copy
  for _ in 1 2 3; do
    primary=$(bytes_read h2) standby=$(bytes_read h3)
    await_copy
    primary=$(($(bytes_read h2) - primary)) standby=$(($(bytes_read h3) - standby))
    printf 'reads of %s MiB: %.1f on the primary, %.1f on the standby; frozen for %.3f s\n' "$mib" \
      "$(ratio $primary $((mib << 20)))" "$(ratio $standby $((mib << 20)))" "$(last_freeze)"
  done
  stop_table
}

limit_memory() (
  fleet_use h2
  if cgroup_is_v2; then echo "$1" >"/sys/fs/cgroup/$CGROUP/memory.max"; else
    echo "${1/max/-1}" >"/sys/fs/cgroup/memory/$CGROUP/memory.limit_in_bytes"
    # With cgroup v1 a command does not enter the machine's cgroups by itself.
    on h2 sh -c "echo $(daemons h2) >/sys/fs/cgroup/memory/cgroup.procs"
  fi
)
# Prints what the daemon on h2 has used during the next freeze. Unlike the time, that hardly depends on other load.
watch_freeze() {
  on h2 python3 - "$(daemons h2)" "$FLEET/log/h2.log" <<'END'
import os, re, sys, time
log, samples = open(sys.argv[2]), []
log.seek(0, os.SEEK_END)
while True:
    match = re.search(r'copy.frozen.* for="?([0-9.e-]+)', log.read())
    ticks = sum(map(int, open(f"/proc/{sys.argv[1]}/stat").read().split()[13:15]))
    disk = int(re.search(r"read_bytes: (\d+)", open(f"/proc/{sys.argv[1]}/io").read())[1])
    samples.append((time.monotonic(), ticks / os.sysconf("SC_CLK_TCK"), disk))
    if match:
        break
    time.sleep(0.02)
seconds, end = float(match[1]), samples[-1]
start = min(samples, key=lambda sample: abs(end[0] - seconds - sample[0]))
cpu, mib = end[1] - start[1], (end[2] - start[2]) >> 20
print(f"frozen for {seconds:.3f} s, with {cpu:.2f} s of CPU and {mib} MiB from the disk")
END
}

measure_limit() {
  local memory=${MEMORY_MIB:-1024}
  limit_memory $((memory << 20))
  start_table
  for _ in 1 2; do echo "$mib MiB with $memory MiB of memory: $(watch_freeze)"; done
  stop_table
  limit_memory max
}

mount_volumes() {
  truncate -s $((mib * 3 + 4096))M "$FLEET/$1.img"
  "mkfs.$FILE_SYSTEM" -q "$FLEET/$1.img"
  on "$1" mount -o loop,X-mount.mkdir "$FLEET/$1.img" /var/lib/warren/volumes
  # Without direct I/O each page would be cached twice.
  losetup --direct-io=on "$(on "$1" findmnt -no SOURCE /var/lib/warren/volumes)"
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
[ -z "${FILE_SYSTEM:-}" ] || for host in h2 h3; do mount_volumes $host; done
quietly three_managers
for part in ${parts:-move rate freeze reads failover wal}; do "measure_$part"; done
