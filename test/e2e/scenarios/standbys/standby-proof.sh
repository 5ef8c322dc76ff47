# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# A copy that rsync damages or skips is not accepted. `volume verify` finds a byte that has changed below the file
# system, at each stage, and repairs it. After a switchover only the differences are sent.
use replicas failovers
require "a cluster with a service" replicas_up ext4
check "it has data" run db 'echo one >/rows/row && busybox head -c 8000000 /dev/urandom >/rows/table'
check "a standby says what room it needs" tell api volume update rows --standby --every 1s
check "on both nodes" told 'MiB of data.* twice the data'
check "it is copied" eventually 60 has_standby rows h3
check "and verified by itself" eventually 60 standby_is rows .verification.verifiedAt

# with_rsync HOST COMMAND: from now on that runs in place of rsync, which is "$0.real".
with_rsync() {
  printf '#!/bin/sh\n%s\n' "$2" >"$FLEET/$1-usr/bin/rsync"
}
for host in h2 h3; do
  install -D "$(command -v rsync)" "$FLEET/$host-usr/bin/rsync.real"
  install -m 755 /dev/null "$FLEET/$host-usr/bin/rsync"
  with_rsync $host 'exec "$0.real" "$@"'
  # rsync's jail has /usr without the mounts below it.
  on $host mount -t overlay -o "lowerdir=$FLEET/$host-usr:/usr" usr /usr
done
has_row() { equal "$(on h3 cat "$(whole_tree)/$rows/data/row")" "$1"; }
# is_caught HOST COMMAND OLD NEW
is_caught() {
  with_rsync "$1" "$2" && run db "echo $4 >/rows/row" &&
    eventually 60 reason_has 'differs from the data in .rows/row' &&
    has_row "$3" && with_rsync "$1" 'exec "$0.real" "$@"' && eventually 60 has_row "$4"
}
check "a file that rsync skips is caught" is_caught h2 'exec "$0.real" --exclude=row "$@"' one two
flip='"$0.real" "$@" && { [ ! -f /volume/data/row ] || printf X | dd of=/volume/data/row conv=notrunc 2>/dev/null; }'
check "and a byte that it changes" is_caught h3 "$flip" two six
check "a difference stays a condition" has_condition standby-differed rows
check "until a verification passes" api volume verify rows
check "which clears it" has_no_condition standby-differed rows

# rot HOST FILE: changes a byte of the file on its disk, but not in the page cache.
rot() {
  on "$1" python3 -c 'import fcntl, os, struct, sys
image, name = sys.argv[1:]
os.sync()
with open(name, "rb") as file:
    block = struct.unpack("I", fcntl.ioctl(file, 1, struct.pack("I", 100)))[0] * os.statvfs(name).f_bsize  # FIBMAP
with open(image, "r+b") as disk:
    disk.seek(block)
    byte = disk.read(1)[0]
    disk.seek(block)
    disk.write(bytes([byte ^ 1]))' "$FLEET/$1.img" "$2"
}
replica=$(dirname "$(whole_tree)")
api volume update rows --every 1h >/dev/null
for stage in "h2 $volumes/$rows.copy" "h3 $replica/incoming/$rows" "h3 $replica/spare/$rows"; do
  api volume verify rows >/dev/null
  check "a byte rots in ${stage##*volumes/}" rot "${stage% *}" "${stage#* }/data/table"
  check "verify fails" tell refuses 1 'differed in' api volume verify rows
  check "and names the file" told 'differed: rows/table'
  check "the repair is proven" api volume verify rows
done

table=$volumes/$rows/data/table
good=$(run db 'busybox md5sum </rows/table')
check "a byte rots in the volume itself" rot h2 "$table"
check "verify fails" tell refuses 1 'differed in' api volume verify rows
check "and names that disk" told "rows/table .on the volume's own disk"
on h2 dd if="$table" iflag=nocache count=0 status=none
check "once the service reads it too" refuses 1 'differed in' api volume verify rows
check "the earlier version is in the trash" equal \
  "$(on h2 sh -c 'md5sum <"$(dirname "$(grep -lx rows-differed "$0"/*.trash/name)")/data/table"' "$volumes")" "$good"
check "and the copies go on" api volume verify rows

sum=$(run db 'busybox md5sum /rows/table')
check "a byte rots before a switchover" rot h3 "$replica/incoming/$rows/data/table"
sent_by_h3() { on h3 ip -s -j link show eth0 | jq '.[0].stats64.tx.bytes'; }
before=$(sent_by_h3)
check "the switchover" api volume failover rows --timeout 2m </dev/null
on h3 sh -c 'dd if="$0" iflag=nocache count=0' "$volumes/$(volume rows .dataId)/data/table" 2>/dev/null
check "loses nothing" prints db 'busybox md5sum /rows/table' "$sum"
check "the old node is the standby" eventually 60 has_standby rows h2
check "without getting the data again" test $(($(sent_by_h3) - before)) -lt 2000000
check "the standby's disk fails" on h2 mount -o remount,abort "$volumes"
check "status says so" eventually 30 has_condition standby-unusable 'takes no writes'
fleet_down
