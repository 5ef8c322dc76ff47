#!/bin/sh
# Tries the fence on this kernel, in a namespace of its own. FenceRulesTests keeps the .nft files equal to Warren's.
set -eux
cd "$(dirname "$0")"
ip netns add fenced
trap 'ip link delete fenced; ip netns delete fenced' EXIT
ip link add fenced type veth peer name eth0 netns fenced
ip address add 192.168.79.1/24 dev fenced
ip link set fenced up
printf '%s\n' 'address add 192.168.79.2/24 dev eth0' 'link set eth0 up' 'link set lo up' | ip -n fenced -batch -

inside() { ip netns exec fenced "$@"; }
write() { inside nft -f "$1.nft"; }
# Nothing listens, so curl is refused (7) where packets pass, and times out (28) where they do not.
status() { "$@" --silent --noproxy '*' --max-time 3 || echo $?; }
both_ways() { [ "$(status curl 192.168.79.2:9) $(status inside curl 192.168.79.1:9)" = "$1 $1" ]; }

write open
both_ways 28
write timer
both_ways 7
sleep 31
both_ways 28
[ "$(status inside curl 127.0.0.1:9)" = 7 ]
write timer
both_ways 7
write close
both_ways 28
write remove
both_ways 7
