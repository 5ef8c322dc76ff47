# shellcheck shell=bash disable=SC2154
# suite: test-all
# A pull that is cancelled, or whose image does not fit on the disk, wastes no bytes.
use bad-line full-disk probes
export API=h1
bad_line_up
require "a small disk" make_disk h1 400M mkfs.ext4
require "a cluster begins" starts h1 cluster init --node-id h1

hub_publish library/large:1 large 40 40
require "that is nearly full" on h1 fallocate -l 230M /var/lib/warren/ballast
hub_forget
check "an image that does not fit is refused" refuses 1 'does not fit' api image pull large:1
check "and so is a task's pull" refuses '1|6' 'does not fit' api service create large --image large:1 --timeout 15s
check "without a second download" hub_sent_at_most 100 library/large:1
require "the service is deleted" api service delete large
hub_forget
check "a pull by hand" refuses 1 'does not fit' api image pull large:1
check "tries again" hub_has_sent 1000000
on h1 rm /var/lib/warren/ballast
check "with more room it is pulled at once" api image pull large:1

hub_publish library/edge:1 edge 15 15
require "the line has 40 Mbit/s" \
  ip netns exec "$FABRIC" tc qdisc replace dev site1 root tbf rate 40mbit burst 32k latency 50ms
hub_forget
check "a pull is cancelled" exits_with 124 on h1 timeout -s INT 3 "$WARREN" image pull edge:1
check "the next one succeeds" api image pull edge:1
check "and together they fetch little more than the image" hub_sent_at_most 115 library/edge:1
