# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# A standby's copies give way to the application. The old copy outlasts a drain of its node, and a limit on the
# bandwidth holds. A volume's directory that is replaced on its node does not empty the standby.
use replicas failovers
require "a cluster with a service" replicas_up ext4 h4
check "it has data" run db 'echo kept >/rows/marker && busybox head -c 90000000 /dev/urandom >/rows/table'
check "and a standby" add_standby
check "which is copied" eventually 120 has_standby rows h3
check "the application gets the room of the local copy" run db \
  'for _ in $(busybox seq 14); do busybox head -c 10000000 /dev/urandom >>/rows/log || exit; busybox sleep 1; done'
# The kind of the condition changes once the last copy is 30 s old.
lacks_room() { has_condition standby-failing 'no room' || has_condition standby-old 'no room'; }
check "status says that the copies lack room" eventually 60 lacks_room
run db 'busybox rm /rows/log /rows/table && busybox head -c 3000000 /dev/urandom >/rows/table'
check "with room again the standby catches up" eventually 120 is_current

on h2 sh -c 'cd "$0" && mv data data.old && mkdir data' "$volumes/$rows"
check "a replaced directory fails the copy" eventually 60 reason_has 'was replaced while db runs'
check "and the standby keeps the data" on h3 test -s "$(whole_tree)/$rows/data/table"
on h2 sh -c 'cd "$0" && rmdir data && mv data.old data' "$volumes/$rows"
check "the copies go on when it is back" eventually 60 has_standby rows h3

require "a third worker joins" starts h4 worker start --manager h1:8080 --node-id h4 \
  --token "$(api cluster join-token worker -q)"
c h4 images import "$MACHINE/web.tar" >/dev/null
check "the copies get little bandwidth" api volume update rows --bandwidth 16KiB
check "the standby's node is drained" api node drain h3
check "status says that the new copy is not whole" eventually 60 has_condition standby-pending 'node h3 keeps one'
sleep 10
check "which takes its time" has_condition standby-pending 'node h3 keeps one'
fleet_power_off h2
check "after the loss of the primary the old copy takes over" \
  eventually 120 api volume failover rows --yes --machine-is-off --timeout 2m
check "with the data" has db /rows kept
fleet_down
