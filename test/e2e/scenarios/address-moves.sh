# shellcheck shell=bash disable=SC2154
# suite: test-all
# The floating address moves when its holder fails or leaves, and only then.
# shellcheck source=test/e2e/floating-address.sh
source "$E2E/floating-address.sh"
lan_up h1 h2 h3
check "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
for host in h2 h3; do check "$host joins" joins "$host"; done
check "Traefik is loaded" load_traefik h2 h3
check "the address is set" enable_ingress --address "$FLOATING"
holder=$(holders)
other() { if [ "$holder" = h2 ]; then echo h3; else echo h2; fi; }
moves() {
  holder=$(other)
  moves_to "$holder" "$1"
}
settles() { check "the other node is a backup" eventually 120 reports "$holder" "$(other)"; }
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
api node activate "$(other)" >/dev/null
settles
check "which does not take it back" stays_on "$holder"

echo "  -- without managers"
ends KILL h1
fleet_power_off "$holder"
moves "it moves after a power loss"
fleet_boot "$(other)"
launches "$(other)" start
check "keepalived starts from the journal" eventually 120 keepalived_pids "$(other)"
check "and does not take it back" stays_on "$holder"
fleet_cut "$holder"
moves "it moves when the link goes down"
fleet_heal "$(other)"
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
on "$(other)" kill -CONT "$proxy"
kill_keepalived "$holder"
moves "a killed keepalived leaves no address behind"

echo "  -- a shutdown"
for host in h1 "$(other)"; do check "$host starts" starts "$host" start; done
with_systemd_stub starts "$holder" start
settles
begin_shutdown "$holder"
moves "the holder hands it over"
check "its daemon ends" eventually 60 is_off "$(other)"
check "after its keepalived" has_no_keepalived "$(other)"
fleet_power_off "$(other)"
fleet_boot "$(other)"
check "it boots" starts "$(other)" start
settles

echo "  -- leaving"
ends TERM "$holder"
check "the package's removal script runs" on "$holder" sh "$E2E/../../packaging/debian/prerm" remove
moves "and hands it over"
check "the node starts again" starts "$(other)" start
settles
check "leave" w "$holder" leave
moves "hands it over"
check "and ends keepalived" has_no_keepalived "$(other)"
ends KILL "$holder"
check "reset" w "$holder" reset --yes
check "removes the address" is_unheld
check "and ends keepalived" has_no_keepalived "$holder"
