# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# With the oldest supported rsync, files that now end in zeros reach the standby whole, and holes stay holes.
use data failovers
rsync=$(debian_package rsync bookworm)
digests='cd /d && busybox md5sum *'

fleet_up h1 h2
# rsync's jail has /usr without the mounts below it.
for host in h1 h2; do on $host mount -t overlay -o "lowerdir=$rsync/usr:/usr" usr /usr; done
on h2 rsync --version | sed -n '1s/^/        /p'
require "a cluster begins" starts h1 cluster init --node-id h1
require "h2 joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
for host in h1 h2; do c $host images import "$MACHINE/web.tar" >/dev/null; done
api volume create data --node h1 >/dev/null
check "a service runs" create db --mount data:/d
check "it writes" run db 'printf "\003\350" >/d/row && busybox head -c 300000 /dev/urandom >/d/wiped'
check "the volume gets a standby" api volume update data --standby --every 1h
check "which is copied" eventually 60 has_standby data h2
check "the service writes zeros" run db 'cd /d && printf "\004\000" >row && busybox head -c 300000 /dev/zero >wiped &&
  busybox dd if=/dev/zero of=segment bs=64k count=16 && echo end | busybox dd of=sparse bs=1M seek=50'
# rsync's weak checksum of a block of spaces equals that of zeros, which makes a comparison with a large hole very slow.
check "and spaces before a hole" run db 'printf "%1000000s" "" >/d/spaces && busybox truncate -s 400M /d/spaces'
written=$(run db "$digests")
check "a switchover" api volume failover data --timeout 2m </dev/null
check "moves the service" eventually 30 runs_on db h2
check "with every byte" prints db "$digests" "$written"
check "and with its holes" run db 'test "$(busybox stat -c %b /d/sparse)" -lt 200'
fleet_down
