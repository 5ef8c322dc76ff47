#!/usr/bin/env bash
# standby.sh WARREN [MIB [SECONDS [PART...]]]: three managers with default settings, and MIB of data (default: 1024).
#   move      how long "volume move" stops a service that appends to a log, beside "tar | tar" of its volume
#   rate      pgbench for SECONDS (default: 180) with a standby, beside the same without one before and after
#   freeze    how long a copy freezes a writer of 100,000 files, of which one changes
#   reads     how often one copy reads a file of MIB that keeps changing, on both nodes
#   limit     the freeze for that file on a node with MEMORY_MIB of memory (default: 1024); only if it is named
#   failover  the time from a power cut until PostgreSQL answers on another node
#   wal       PostgreSQL with a standby server: pgbench beside a synchronous replica that is set up by hand, and the
#             time without a commit in a switchover, a reboot and a power cut, beside Patroni in its synchronous mode;
#             each time is the median of TRIALS (default: 3)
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
use fleet probes databases failovers wal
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
  quietly api volume update data --standby --no-wal
  quietly eventually 600 standby_is data '.state == "ok"'
  copies=$(count_events replica.sent) failures=$(count_events replica.not-sent)
  with=$(transactions)
  copies=$(($(count_events replica.sent) - copies)) failures=$(($(count_events replica.not-sent) - failures))
  quietly api volume update data --no-standby
  after=$(transactions)
  echo "pgbench: $with a second during $copies copies and $failures failures, $before and $after without," \
    "× $(ratio $((2 * with)) $((before + after)))"
}

# shop_rate: the transactions a second of pgbench, from the third node.
shop_rate() {
  quietly ask checkpoint
  run_in shop_client pgbench --no-vacuum --client 4 --time "$seconds" | awk '$1 == "tps" { print int($3) }'
}
configure() { quietly ask "alter system $1" && quietly ask 'select pg_reload_conf()'; }

rate_with_replica_by_hand() {
  quietly run_in shop_db sh -c 'echo "host replication all all md5" >>/var/lib/postgresql/data/pg_hba.conf'
  quietly ask 'select pg_reload_conf()'
  # shellcheck disable=SC2016 # for the shell in the container
  quietly api service create replica --image postgres:debian --mount replica:/var/lib/postgresql/data --user postgres \
    --network shop_default --env PGPASSWORD=test --constraint "node.id==$new" --stop-timeout 1s -- sh -c \
    'pg_basebackup -h db -U postgres -c fast -R -D "$PGDATA/replica" && exec postgres -D "$PGDATA/replica"'
  configure "set synchronous_standby_names = 'walreceiver'"
  quietly eventually 600 answers_with 'select sync_state from pg_stat_replication' sync
  shop_rate
  configure 'reset synchronous_standby_names'
  quietly api service delete replica
  quietly api volume delete replica --now
}

# pause_during COMMAND...: the longest time between two commits of the client.
pause_during() {
  local began
  began=$(now_ms)
  quietly "$@"
  quietly commits_go_on 300
  longest_pause "$began"
}
median() { printf '%s\n' "$@" | sort -n | sed -n "$(($# / 2 + 1))p"; }

# Patroni on h2 and h3 and etcd on all three, with their defaults, in the network of the client.
start_patroni() {
  local host peers=etcd-h1=http://etcd-h1:2380,etcd-h2=http://etcd-h2:2380,etcd-h3=http://etcd-h3:2380
  for host in h1 h2 h3; do
    quietly c $host images import "$(debian_image patroni)"
    quietly api service create etcd-$host --image patroni:debian --mount etcd-$host:/data --network shop_default \
      --constraint node.id==$host --detach -- etcd --name etcd-$host --data-dir /data/etcd --initial-cluster $peers \
      --initial-advertise-peer-urls http://etcd-$host:2380 --listen-peer-urls http://0.0.0.0:2380 \
      --advertise-client-urls http://etcd-$host:2379 --listen-client-urls http://0.0.0.0:2379
  done
  for host in h2 h3; do
    quietly api service create patroni-$host --image patroni:debian --mount patroni-$host:/data --network shop_default \
      --constraint node.id==$host --detach --env "PATRONI_CONFIGURATION={scope: shop, name: $host,
        restapi: {listen: '0.0.0.0:8008', connect_address: 'patroni-$host:8008'},
        etcd3: {hosts: 'etcd-h1:2379,etcd-h2:2379,etcd-h3:2379'},
        bootstrap: {dcs: {synchronous_mode: true, postgresql: {use_pg_rewind: true}}, initdb: [data-checksums],
          pg_hba: [host all all all md5, host replication all all md5]},
        postgresql: {listen: '0.0.0.0:5432', connect_address: 'patroni-$host:5432', data_dir: /data/postgres,
          pgpass: /tmp/pgpass, parameters: {jit: 'off', unix_socket_directories: /tmp}, authentication:
            {superuser: {username: postgres, password: test}, replication: {username: copier, password: test}}}}" \
      -- patroni
  done
  quietly eventually 300 ask_patroni 'create table rows (n bigserial primary key, at bigint)'
  quietly run_in shop_client pgbench --initialize --scale $((mib / 15 + 1)) "$patroni"
}
patroni='host=patroni-h2,patroni-h3 target_session_attrs=read-write'
ask_patroni() { run_in shop_client psql -qAt -v ON_ERROR_STOP=1 -c "$1" "$patroni"; }
# Sets $old to the node of Patroni's primary, once its standby is synchronous.
find_patroni() {
  new=$(ask_patroni "select application_name from pg_stat_replication where sync_state = 'sync'") && [ -n "$new" ] &&
    old=$(other "$new")
}
await_patroni() { until find_patroni 2>/dev/null; do sleep 1; done; }
# No failover begins soon after a node has connected.
return_and_settle() { quietly bring_back && quietly eventually 120 all_are_back && sleep 35; }

measure_wal() {
  local before by_hand with after switchovers=() reboots=() cuts=() theirs=()
  quietly deploy_shop false
  quietly create_tables $((mib / 15 + 1))
  find_nodes
  before=$(shop_rate)
  by_hand=$(rate_with_replica_by_hand)
  quietly deploy_shop true
  quietly syncs 600
  with=$(shop_rate)
  quietly is_in_sync
  quietly deploy_shop false
  after=$(shop_rate)
  echo "pgbench a second: $with with a standby server; $by_hand with a replica by hand, × $(ratio "$with" "$by_hand");" \
    "$before and $after alone, × $(ratio $((2 * with)) $((before + after)))"

  quietly deploy_shop true
  quietly start_commits
  for _ in $(seq "${TRIALS:-3}"); do
    quietly syncs 600
    switchovers+=("$(pause_during api volume failover shop_data)")
    quietly syncs 600 && find_nodes
    reboots+=("$(pause_during turn_off "$old")")
    return_and_settle && quietly syncs 600 && find_nodes
    cuts+=("$(pause_during unplug "$old")")
    quietly has_all_commits
    return_and_settle
  done
  echo "no commit in a switchover: $(median "${switchovers[@]}") ms (${switchovers[*]})"
  echo "no commit in a reboot: $(median "${reboots[@]}") ms (${reboots[*]})"
  stop_commits
  quietly api service stop shop_db

  start_patroni
  quietly start_commits 50 "$patroni"
  for _ in $(seq "${TRIALS:-3}"); do
    await_patroni
    # Patroni stores which standby is synchronous in its next cycle.
    sleep $((10 + RANDOM % 10))
    theirs+=("$(pause_during unplug "$old")")
    quietly bring_back
  done
  stop_commits
  echo "no commit after a power cut: $(median "${cuts[@]}") ms (${cuts[*]}); Patroni $(median "${theirs[@]}") ms" \
    "(${theirs[*]}); × $(ratio "$(median "${cuts[@]}")" "$(median "${theirs[@]}")")"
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
  quietly api volume update data --standby --no-wal --failover auto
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
quietly with_systemd_stub three_managers
for part in ${parts:-move rate freeze reads failover wal}; do "measure_$part"; done
