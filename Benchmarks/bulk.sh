#!/usr/bin/env bash
# bulk.sh WARREN: pulls, logs, exec and cp with work of real size, in turns with Docker Compose on the same host, and the
# daemons' peak memory. A time is the median of TRIALS (5); a pull is measured once. PARTS names some of "logs exec cp
# pull". Needs root, and what test/comparison needs.
set -euo pipefail
BENCHMARKS=$(cd "$(dirname "$0")" && pwd)
E2E=$(realpath "$BENCHMARKS/../test/e2e")
WARREN=$(readlink -f "${1:?usage: bulk.sh WARREN}")
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
override on_host
use bad-line comparison-host
# shellcheck source=Benchmarks/compare.sh
source "$BENCHMARKS/compare.sh"
trap 'fleet_down; rm -rf "$MACHINE"' EXIT
trap 'exit 130' INT TERM
shopt -s inherit_errexit

data=$MACHINE/data
lines=1000000
on_host() { on h1 env -i "PATH=$MACHINE/bin:/usr/sbin:/usr/bin:/sbin:/bin" "HOME=$MACHINE" "$@"; }

# compose ARGUMENT...: on $side, which is docker, warren, or remote for Warren's project on its other node.
compose() {
  local program=("$WARREN" compose)
  [ "$side" != docker ] || program=(docker-compose)
  on_host env -C "$MACHINE/$side" "${program[@]}" "$@"
}
quietly() { "$@" >"$MACHINE/out" 2>&1 </dev/null || { cat "$MACHINE/out" >&2 && return 1; }; }
# timed COMMAND...: prints its milliseconds. Earlier writes to the disk are not counted.
timed() {
  local began
  sync
  began=$(now_ms)
  quietly "$@"
  echo $(($(now_ms) - began))
}
# on_side SIDE COMMAND...
on_side() { side=$1 "${@:2}"; }
# row WHAT FUNCTION [SIDE]: the function prints a time.
row() { compare "$1, ms" "on_side ${3:-warren} $2" "on_side docker $2"; }

start_project() {
  local node=h1
  [ "$side" != remote ] || node=h2
  mkdir -p "$MACHINE/$side"
  cat >"$MACHINE/$side/compose.yaml" <<END
services:
  app: &app
    image: app:1
    command: [sleep, '100000']
    stop_grace_period: 0s
    volumes: ["$data:/input:ro", "data:/data"]
    logging: {options: {max-size: 500m}}
    deploy: {placement: {constraints: [node.id==$node]}, update_config: {monitor: 0s}}
  small: *app
volumes: {data: {}}
END
  quietly compose up -d
}
in_app() { compose exec -T app busybox sh -c "$1"; }

write_lines() { in_app 'cat /input/lines >/proc/1/fd/1'; }
empty_log() { quietly compose up -d --force-recreate app; }
log_write() { empty_log && timed write_lines; }
# has_lines COUNT COMMAND...
has_lines() { equal "$("${@:2}" | wc -l)" "$1"; }
log_read() { timed has_lines $lines compose logs app; }
# follow_until TEXT ARGUMENT...: prints the followed lines up to the one with this text.
follow_until() {
  sed "/$1/q" < <(compose logs -f "${@:2}" 2>/dev/null)
  on_host pkill -f 'compose logs -f' || true
}
follow_burst() {
  has_lines $lines follow_until "request $lines " app &
  write_lines
  wait $!
}
log_follow() { empty_log && timed follow_burst; }
log_since() { timed has_lines 0 compose logs --since 1s "${1:-app}"; }
# Ends with a line that is written after the call began, so that the time includes the switch to new lines.
follow_tail() {
  local mark=mark$RANDOM$RANDOM
  follow_until "$mark" --tail 100 "$1" | {
    read -r
    compose exec -T "$1" busybox sh -c "echo $mark >/proc/1/fd/1" </dev/null
    grep "$mark"
  }
}
log_tail() { timed follow_tail "${1:-app}"; }
# has_page SERVICE TIME: the dashboard sends a page of the lines before that time.
has_page() {
  local url
  url="$(cat "$MACHINE/url")feeds/logs?name=warren_$1&count=1000&before=$2"
  grep -m 1 '^data: {"edge":"' < <(on_host curl -sN -m 20 "$url" 2>/dev/null)
}
# log_range SERVICE: a page from the middle of the log.
log_range() {
  local middle
  middle=$(compose logs -t --no-log-prefix "$1" | awk '{ times[NR] = $1 } END { print times[int(NR / 2)] }')
  timed has_page "$1" "$middle"
  on_host pkill -x curl || true
}
measure_logs() {
  seq -f '192.0.2.7 - - "GET /api/items?page=2 HTTP/1.1" 200 5120 "Mozilla/5.0" request %.0f took 12 ms' $lines >"$data/lines"
  row "write a million lines" log_write
  row "follow them" log_follow
  # A replaced container's log would be read too.
  for side in docker warren remote; do
    quietly compose down
    start_project
    quietly write_lines
    quietly compose exec -T small busybox sh -c "head -n $((lines / 10)) /input/lines >/proc/1/fd/1"
  done
  row "logs" log_read
  row "logs through another node" log_read remote
  row "logs --since" log_since
  side=warren
  compare "logs --since, against a tenth of the log, ms" log_since "log_since small"
  row "logs --tail 100 -f" log_tail
  compare "logs --tail 100 -f, against a tenth of the log, ms" log_tail "log_tail small"
  on_host "$WARREN" dashboard >"$MACHINE/url" 2>/dev/null &
  disown
  eventually 30 grep -q http "$MACHINE/url"
  compare "the dashboard's range, against a tenth of the log, ms" "log_range app" "log_range small"
}

# busybox's wc is slower than either side, so dd counts the bytes.
restore_dump() {
  in_app 'busybox dd of=/dev/null bs=100000 iflag=fullblock 2>&1' <"$data/large" | grep -x '5000+0 records in'
}
take_dump() { equal "$(in_app 'cat /input/large' | wc -c)" "$large_bytes"; }
exec_in() { timed restore_dump; }
exec_out() { timed take_dump; }
measure_exec() {
  row "500 MB into exec" exec_in
  row "500 MB out of exec" exec_out
  row "500 MB into exec, through another node" exec_in remote
  row "500 MB out of exec, through another node" exec_out remote
}

# Warren's cp into a container ends when the files are on the disk, and Docker's does not.
copy_and_sync() { compose cp "$@" && sync; }
# copy_in SOURCE COMMAND...
copy_in() { quietly in_app 'rm -rf /data/*' && timed "${@:2}" "$1" app:/data/; }
cp_in() { copy_in "$data/large" compose cp; }
cp_in_synced() { copy_in "$data/large" copy_and_sync; }
cp_out() { rm -f "$MACHINE/copy" && timed compose cp app:/input/large "$MACHINE/copy" && cmp "$data/large" "$MACHINE/copy"; }
cp_files() { copy_in "$data/files" compose cp; }
cp_over_files() { timed compose cp "$data/files" app:/data/; }
measure_cp() {
  mkdir "$data/files"
  head -c 40M "$data/large" | split -a 4 -b 4k - "$data/files/"
  row "cp of 500 MB in" cp_in
  row "the same, until it is on the disk" cp_in_synced
  row "cp of 500 MB out" cp_out
  row "cp of 10,240 small files" cp_files
  row "the same over the old ones" cp_over_files
}

# Each pull gets new layers, because both sides share containerd's content.
pull_new() {
  local program=("$WARREN" image)
  [ "$side" != docker ] || program=(docker)
  hub_publish "library/$side:1" "$side" 200 150 100 30 20
  timed on_host "${program[@]}" pull "$side:1"
}
measure_pull() {
  TRIALS=1 row "pull of 500 MB in seven layers" pull_new
  ip netns exec "$FABRIC" tc qdisc replace dev site1 root tbf rate 100mbit burst 256k latency 100ms
  TRIALS=1 row "the same at 100 Mbit/s" pull_new
}

# peak_memory HOST PROGRAM: of the oldest process of that name, in MiB.
# shellcheck disable=SC2016 # for awk
peak_memory() { on "$1" awk '$1 == "VmHWM:" { print int($2 / 1024) }' "/proc/$(on "$1" pgrep --oldest -x "$2")/status"; }

mkdir "$data"
large_bytes=500000000
head -c $large_bytes /dev/urandom >"$data/large"
fleet_up hub h1 h2
fleet_site 1 h1 h2
hub_start 10.250.0.11 "$FLEET/hosts" on hub
hub_trust on h1
hub_trust on h2
hub_publish library/app:1 app
unpack_docker
docker_start
starts h1 cluster init --node-id h1
starts h2 worker start --manager 192.168.1.12:8080 --node-id h2 --token "$(w h1 cluster join-token worker -q)"
for side in docker warren remote; do start_project; done
for part in ${PARTS:-logs exec cp pull}; do "measure_$part"; done
report "the daemon's peak memory, MiB (RSS)" "$(peak_memory h1 warren)" "$(peak_memory h1 dockerd)"
echo "the other node's: $(peak_memory h2 warren)"
