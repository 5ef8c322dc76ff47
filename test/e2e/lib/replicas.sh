# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# The service db on h2 writes to the volumes rows and sums, whose standby is on h3. The volumes of both hosts are on
# loop devices, so that a power cut loses what was not synced.
use data
volumes=/var/lib/warren/volumes

mount_disk() { on "$1" mount -o loop,X-mount.mkdir "$FLEET/$1.img" $volumes; }
is_detached() { equal "$(losetup -j "$FLEET/$1.img")" ""; }
# The ioctl is the shutdown of ext4 and XFS, with the flag that flushes nothing. 7 is the major number of loop devices.
cut_power() {
  on "$1" python3 -c 'import fcntl, os, struct, sys
disk = os.open(sys.argv[1], os.O_RDONLY)
assert os.path.ismount(sys.argv[1]) and os.major(os.fstat(disk).st_dev) == 7
fcntl.ioctl(disk, 0x8004587D, struct.pack("I", 2))' $volumes &&
    fleet_power_off "$1" && eventually 60 is_detached "$1" && fleet_boot "$1" && mount_disk "$1"
}

# replicas_up ext4|xfs [FURTHER-HOST...]
replicas_up() {
  local host
  fleet_up h1 h2 h3 "${@:2}"
  starts h1 cluster init --node-id h1 --manager-only || return 1
  for host in h2 h3; do
    truncate -s 320M "$FLEET/$host.img" && "mkfs.$1" -q "$FLEET/$host.img" && mount_disk $host &&
      starts $host worker start --manager h1:8080 --node-id $host --token "$(api cluster join-token worker -q)" &&
      c $host images import "$MACHINE/web.tar" || return 1
    [ $host = h3 ] || create db --mount rows:/rows --mount sums:/sums || return 1
  done
  rows=$(volume rows .dataId) sums=$(volume sums .dataId)
}
# Without a fence, the writer outlasts a daemon that is killed.
add_standby() { api volume update rows --standby --every 1s --failover manual; }

# Rewrites a file in place with the same size and mtime. Its checksum goes to the other volume.
write_version() {
  eventually 60 run db 'cd /rows && : >busy && busybox dd if=/dev/urandom of=table bs=1M count=8 conv=notrunc &&
    busybox touch -t 202001010000 table && busybox md5sum table >/sums/table && busybox rm busy'
}
# The tree that a failover would use.
whole_tree() { on h3 sh -c 'cd "$0"/*.replica && echo "$PWD/$(jq -r ".copy.trees[0]" manifest.json)"' $volumes; }
is_whole() {
  on h3 sh -c 'cd "$0/$1/data" && { [ -e busy ] || md5sum -c "$0/$2/data/table"; }' "$(whole_tree)" "$rows" "$sums"
}
is_current() {
  local tree id digest='cd "$0/data" && find . -type f -exec md5sum {} + | sort'
  tree=$(whole_tree) || return 1
  for id in "$rows" "$sums"; do
    equal "$(on h3 sh -c "$digest" "$tree/$id")" "$(on h2 sh -c "$digest" "$volumes/$id")" || return 1
  done
  # A transfer may have begun meanwhile.
  equal "$(whole_tree)" "$tree"
}
reason_has() { volume rows .standbyStatus.reason | tee /dev/stderr | grep -E -- "$1"; }
rsyncs() { on "$1" ps -eo pid=,stat=,comm= | awk '$2 !~ /^Z/ && $3 == "rsync" { print $1 }' | grep .; }
no_rsync() { finds_nothing rsyncs h2 && finds_nothing rsyncs h3; }

sent_kib() { on h2 ip -s -j link show eth0 | jq '.[0].stats64.tx.bytes / 1024 | floor'; }
has_sent() { [ "$(sent_kib)" -ge "$1" ]; }
slow_link() { on h2 tc qdisc replace dev eth0 root tbf rate 8mbit burst 32kb latency 200ms; }
fast_link() { on h2 tc qdisc del dev eth0 root 2>/dev/null || true; }
# Returns when a part of a new version has arrived.
in_transfer() {
  local before
  before=$(sent_kib)
  slow_link && write_version && eventually 60 has_sent $((before + 1000 + RANDOM % 3000))
}
