# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# A writer on a shared file system loses its network, its daemon and its mount, which still takes its writes or comes
# late. Its log never shows two writers.
use shared-storage
require "a cluster" shared_cluster_up h2 h3
compose h1:shop "$(writer db /srv/shared/db:/data '' 'x-warren: {standby: {failover: auto}}')"
require "a writer with automatic failover" deploy_stack shop
is_ready() { standby_is /srv/shared/db ".autoReady and .nodeId == \"$1\""; }
a=$(node_of shop_db)
b=$(other "$a")
check "can fail over" eventually 60 is_ready "$b"

echo "  -- a restarted daemon"
ends KILL "$a"
check "the daemon starts again" starts "$a" start
check "and its writer runs on past the old deadline" throughout 14 has_had_writers db/db.log 1

echo "  -- a cut link"
fleet_cut "$a"
check "the other node takes over" eventually 90 has_had_writers db/db.log 2
check "alone" throughout 5 has_had_writers db/db.log 2
fleet_heal "$a"
check "the old node becomes the standby" eventually 120 is_ready "$a"
check "and has started no writer" has_had_writers db/db.log 2

echo "  -- a dead daemon"
ends KILL "$b"
check "the other node takes over" eventually 90 has_had_writers db/db.log 3
check "alone" throughout 5 has_had_writers db/db.log 3
check "the daemon returns" starts "$b" start
check "and its node becomes the standby" eventually 120 is_ready "$b"

echo "  -- a lost mount"
on "$b" umount /srv/shared
check "on the standby's node it is a condition" eventually 30 has_condition mount-unavailable "node $b, /srv/shared"
check "and the forecast knows" eventually 20 verdict_is "$a" shop_db '.verdict == "stops" and (.reason | test("mounted"))'
mount_export "$b"
check "until it is back" eventually 30 has_no_condition mount-unavailable ''
server=$(on "$a" pgrep -x bindfs)
on "$a" kill -STOP "$server"
check "a hung mount is a condition" eventually 40 has_condition mount-unavailable "shop_db cannot use its data"
check "that delays no other service" create other --constraint "node.id==$a"
check "and fails nothing over" throughout 15 runs_on shop_db "$a"
on "$a" kill -CONT "$server"
check "the writer goes on" eventually 30 has_had_writers db/db.log 3

echo "  -- an orderly reboot"
check "the standby is ready" eventually 60 is_ready "$b"
ends TERM "$a"
require "a daemon under systemd" with_systemd_stub starts "$a" start
check "has its fence again" eventually 60 is_ready "$b"
begin_shutdown "$a"
check "the writer moves" eventually 60 has_had_writers db/db.log 4
check "the daemon ends" eventually 60 is_off "$a"
fleet_power_off "$a"

echo "  -- a mount that is late at a boot"
fleet_power_off "$b"
boot "$b"
check "the node starts without its mount" starts "$b" start
check "the task waits for it" eventually 40 waits shop_db 'mounted'
check "and has created nothing" equal "$(on "$b" ls -A /srv/shared)" ""
check "nor does a deploy" lacks 'starts with an empty' api stack deploy -c /srv/shop/compose.yaml shop --detach
mount_export "$b"
check "the task starts with the mount" eventually 40 has_had_writers db/db.log 5
fleet_down
