# shellcheck shell=bash disable=SC2154
# suite: test-all
# The floating address moves when its holder fails or leaves, and only then.
use floating-address
lan_up h1 h2 h3
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
for host in h2 h3; do require "$host joins" joins "$host"; done
require "Traefik is loaded" load_traefik h2 h3
check "the address is set" enable_ingress --address "$FLOATING"
holder=$(holders)
non_holder() { if [ "$holder" = h2 ]; then echo h3; else echo h2; fi; }
moves() {
  holder=$(non_holder)
  moves_to "$holder" "$1"
}
settles() { check "the other node is a backup" eventually 120 reports "$holder" "$(non_holder)"; }
# shellcheck disable=SC2046 # words
kill_keepalived() { on "$1" kill -KILL $(keepalived_pids "$1"); }
settles

echo "  -- the daemon"
pids=$(keepalived_pids "$holder")
ends TERM "$holder"
check "it starts again" starts "$holder" start
check "the address stays" stays_on "$holder"
check "with the same keepalived" equal "$(keepalived_pids "$holder")" "$pids"

echo "  -- a drain"
check "the holder is drained" api node drain "$holder"
moves "the address has moved"
api node activate "$(non_holder)" >/dev/null
settles
check "which does not take it back" stays_on "$holder"

echo "  -- without managers"
ends KILL h1
fleet_power_off "$holder"
moves "it moves after a power loss"
fleet_boot "$(non_holder)"
launches "$(non_holder)" start
check "keepalived starts from the journal" eventually 120 keepalived_pids "$(non_holder)"
check "and does not take it back" stays_on "$holder"
fleet_cut "$holder"
moves "it moves when the link goes down"
fleet_heal "$(non_holder)"
check "and stays when that returns" stays_on "$holder"
pids=$(keepalived_pids "$holder")
kill_keepalived "$holder"
is_restarted() { now=$(keepalived_pids "$holder") && [ "$now" != "$pids" ]; }
check "a killed keepalived is started again" eventually 30 is_restarted
# The restarted one may win the election, or lose it.
is_elected() { holder=$(holders) && [[ $holder = h? ]] && stays_on "$holder"; }
check "and one node has the address" eventually 30 is_elected

echo "  -- without daemons"
proxy=$(runs "$holder" | awk '{ print $2 }')
for host in h2 h3; do ends KILL "$host"; done
on "$holder" kill -STOP "$proxy"
moves "it leaves a proxy that hangs"
on "$(non_holder)" kill -CONT "$proxy"
kill_keepalived "$holder"
moves "a killed keepalived leaves no address behind"

echo "  -- a shutdown"
for host in h1 "$(non_holder)"; do check "$host starts" starts "$host" start; done
with_systemd_stub starts "$holder" start
settles
begin_shutdown "$holder"
moves "the holder hands it over"
check "its daemon ends" eventually 60 is_off "$(non_holder)"
check "after its keepalived" has_no_keepalived "$(non_holder)"
fleet_power_off "$(non_holder)"
fleet_boot "$(non_holder)"
check "it boots" starts "$(non_holder)" start
settles

echo "  -- leaving"
ends TERM "$holder"
check "the package's removal script runs" on "$holder" sh "$E2E/../../packaging/debian/prerm" remove
moves "and hands it over"
check "the node starts again" starts "$(non_holder)" start
settles
check "leave" w "$holder" leave
moves "hands it over"
check "and ends keepalived" has_no_keepalived "$(non_holder)"
ends KILL "$holder"
check "reset" w "$holder" reset --yes
check "removes the address" is_unheld
check "and ends keepalived" has_no_keepalived "$holder"
