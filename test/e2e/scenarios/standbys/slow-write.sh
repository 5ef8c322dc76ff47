# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# A move, and a standby's first copy, begin in the middle of one slow write. Its ctime is old by then, and its end
# changes no timestamp. All of its bytes must arrive.
use data failovers
volumes=/var/lib/warren/volumes

# throttle SERVICE read|write: limits its container to 1 MiB a second on the disk of the volumes.
throttle() {
  local device container
  device=$(on h1 mountpoint -d $volumes)
  container=$(c h1 containers list -q "labels.\"warren.service\"==$1")
  if cgroup_is_v2; then
    on h1 tee "/sys/fs/cgroup/warren/$container/io.max" <<<"$device ${2:0:1}bps=1048576"
  else
    on h1 tee "/sys/fs/cgroup/blkio/warren/$container/blkio.throttle.$2_bps_device" <<<"$device 1048576"
  fi
}
# writer MODE read|write: a service and a volume of that name. SIGUSR1 starts the write, and a stop waits for its end.
writer() {
  api volume create "$1" --node h1 &&
    create "$1" --mount "$1:/d" --stop-timeout 2m -- sh -c 'trap exit TERM
      trap "/d/slow-write $0" USR1
      while :; do sleep 0.1; done' "$1" &&
    on h1 sh -c 'cp "$1" "$0" && head -c 12M /dev/zero | tr "\0" O >"$0/table" && sync -f "$0"' \
      "$volumes/$(volume "$1" .dataId)/data" "$MACHINE/slow-write" &&
    throttle "$1" "$2"
}
# Ends later than the 2 s after which a file counts as settled.
begin_write() {
  run "$1" 'kill -USR1 1
    busybox timeout 60 sh -c "until [ -e /d/begun ]; do sleep 0.1; done" && sleep 2.5 && [ ! -e /d/ended ]'
}
is_whole() {
  eventually 30 runs_on "$1" h2 && prints "$1" 'busybox tr -cd N </d/table | busybox wc -c' $((12 << 20))
}
# overlap NAME COMMAND...: the command begins during the write of that service, and takes its volume to h2.
overlap() { begin_write "$1" && "${@:2}" "$1"; }
move() { api volume move "$1" --to h2 --timeout 3m; }
switch_over() {
  api volume update "$1" --standby --every 1h --max-freeze 1m && eventually 120 has_standby "$1" h2 &&
    api volume failover "$1" --timeout 3m </dev/null
}

clang -static -O1 -o "$MACHINE/slow-write" "$E2E/slow-write.c"
fleet_up h1 h2
truncate -s 320M "$FLEET/disk.img"
mkfs.ext4 -q "$FLEET/disk.img"
require "a cluster begins" starts h1 cluster init --node-id h1
on h1 mount -o loop,X-mount.mkdir "$FLEET/disk.img" $volumes
require "h2 joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
for host in h1 h2; do c $host images import "$MACHINE/web.tar" >/dev/null; done

check "a service that writes with O_DIRECT" writer direct write
check "its volume moves during a write" overlap direct move
check "and has all of the write" is_whole direct

check "a service that writes through the page cache" writer buffered read
check "its volume moves during a write" overlap buffered move
check "and has all of the write" is_whole buffered

check "a service that writes asynchronously" writer async write
check "its volume gets a standby during a write, and switches over" overlap async switch_over
check "and has all of the write" is_whole async
fleet_down
