# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# With the default failover, a stopped daemon and a reboot lose no row, and a cut waits for the operator. Nor does
# `auto` lose a row in a reboot whose last copy fails.
use ledger
fleet_up h1 h2 h3 client
require "a manager" starts h1 cluster init --node-id h1 --manager-only
for host in h2 h3; do require "$host joins" with_systemd_stub joins $host; done
require "they have the image" load_image h2 h3
require "a database runs" create_ledger h2
# is_fenced STANDBY-NODE
is_fenced() { eventually 120 standby_is rows ".fenced and .state == \"ok\" and .nodeId == \"$1\""; }
require "it gets a standby" api volume update rows --standby
check "with a fence" is_fenced h3
require "a client writes" start_writing h2 h3

echo "  -- the daemon alone stops"
before=$(runs h2)
check "it stops" ends TERM h2
check "status says that the fence is lifted" has_condition fence-lifted rows
check "nothing fails over" stays_on h2 16
check "and the database takes writes" takes_writes 10
check "a failover has to be told that the machine is off" refuses 1 'has no fence' api volume failover rows --yes
check "it starts" with_systemd_stub starts h2 start
check "the fence is back" is_fenced h3
check "around the same container" still_run h2 "$before"

echo "  -- a reboot"
check "h2 shuts down" turn_off h2
check "the database fails over by itself" eventually 90 runs_on db h3
check "with all rows" has_all_rows h3
check "h2 boots" turn_on h2
check "and has the standby" is_fenced h2

echo "  -- a reboot without a last copy"
check "the owner accepts a loss" api volume update rows --failover auto
on h2 mount --bind /dev/null /usr/bin/rsync
check "h3 shuts down" turn_off h3
check "the failover waits for it" eventually 60 has_condition not-failed-over 'is rebooting'
check "beyond its lease" stays_on h3 15
on h2 umount /usr/bin/rsync
check "h3 boots" turn_on h3
check "the database takes writes" takes_writes 90
check "and has all rows" has_all_rows h3

echo "  -- a cut"
check "the default again" api volume update rows --failover lossless
check "the standby is up to date" is_fenced h2
fleet_cut h3
check "the failover waits for a command" eventually 60 has_condition not-failed-over 'would lose writes'
check "the old database is stopped" eventually 30 still_run h3 ''
check "so the command needs no promise" api volume failover rows --yes --timeout 2m
check "the database takes writes" takes_writes 60
check "status gives the loss up to the cut" has_condition failed-over 'last sign of life'
stop_writing
fleet_down
