# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# `max_loss` measures the writes at stake. The time in which a whole site was off does not count. The time in which the
# primary wrote without its standby does, although the standby's node was off for just as long.
use ledger
fleet_up h1 h2 h3 client
require "a manager" starts h1 cluster init --node-id h1 --manager-only
for host in h2 h3; do require "$host joins" joins $host; done
require "they have the image" load_image h2 h3
require "a database" create_ledger h2
# Up to 40 s and a lease of each outage count, because a node renews its mark only every 30 s.
require "whose standby may lack 70 s" protect_ledger h3 --max-loss 70s
require "a client writes" start_writing h2 h3

echo "  -- the site loses power, and the database's machine stays off"
copied=$(now_ms)
check "the rows are copied" awaits_copy rows
for host in h1 h2 h3; do unplug $host; done
sleep 80
for host in h1 h3; do check "$host boots" turn_on $host; done
check "the primary gets time to boot" stays_on h2 90
check "then the database takes writes again" takes_writes 120
check "on the standby's node" eventually 30 runs_on db h3
check "with the rows that were copied" has_rows_until h3 "$copied"
check "status says that later writes are lost" has_condition failed-over 'later writes are lost'

echo "  -- the primary writes on while its standby's node is off"
require "h2 boots" turn_on h2
require "and becomes the standby" can_fail_over_to h2
: >"$acknowledged"
unplug h2
sleep 80
check "the database still takes writes" takes_writes 30
for host in h1 h3; do unplug $host; done
for host in h1 h2; do check "$host boots" turn_on $host; done
check "nothing fails over, also after the time to boot" stays_on h3 140
check "status says that the standby is too old" has_condition not-failed-over 'max-loss'
check "the primary boots" turn_on h3
check "and takes writes" takes_writes 90
check "no row is lost" has_all_rows h3
stop_writing
fleet_down
