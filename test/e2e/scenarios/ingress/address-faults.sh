# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# The holder of the floating address is half gone, and the clients reach the two hosts that serve.
use floating-address failovers
lan_up h1 h2 h3
add_ipv6 h1 h2 h3 ca
require "a cluster begins" starts h1 cluster init --node-id h1
for host in h2 h3; do
  require "$host joins" starts $host manager join --leader h1:8080 --node-id $host \
    --token "$(api cluster join-token manager -q)"
done
require "Traefik is loaded" load_traefik h1 h2 h3
require "and the application" load_image h1 h2 h3
check "a database has a name" service db --mount rows:/d --https db.lan:80
check "and a standby" api volume update rows --standby --every 2s --failover auto
check "the address is set" enable_ingress --address "$FLOATING"
check "the client trusts the cluster" eventually 30 trust_cluster_ca

# settle on|off: the database is on the address's holder, or not. Sets $holder and $others.
settle() {
  eventually 120 all_are_back && eventually 120 standby_is rows .autoReady && eventually 60 has_one_holder || return 1
  holder=$(holders)
  mapfile -t others < <(printf '%s\n' h1 h2 h3 | grep -v "$holder")
  API=${others[0]}
  if [ "$1" = on ]; then place=$holder; else place=${others[0]}; fi
  runs_on db "$place" || api volume move rows --to "$place" || return 1
  eventually 120 standby_is rows .autoReady && eventually 60 is_served && is_on "$holder" 5
}
is_served() {
  local target
  for target in "$FLOATING" "[$(ipv6_of "${others[0]}")]" "[$(ipv6_of "${others[1]}")]"; do
    fetch ca "$target" db.lan /cgi-bin/whoami -m 1 || return 1
  done
}
has_moved() { [[ $(holders) = h? && $(holders) != "$holder" ]]; }
keeps_answering() { for _ in {1..20}; do fetch ca "$FLOATING" db.lan && sleep 0.5 || return 1; done; }
has_recovered() { has_moved && is_served; }
recovers() {
  local start
  start=$(now_ms)
  check "another node takes the address, and the application answers there and over IPv6" eventually 30 has_recovered
  echo "        after $(($(now_ms) - start)) ms"
  check "and the application keeps answering" keeps_answering
  # curl exits with 22 for an error status.
  check "the health URL turns a load balancer away" eventually 30 exits_with '7|22|28' proxy_health ca "$holder"
  for host in "${others[@]}"; do check "but not from $host" proxy_is_healthy ca "$host"; done
}
# block NFT-MATCH: between the holder and the others. The mesh would turn to IPv6.
block() {
  local peers peers6
  peers="{ $(address_of "${others[0]}"), $(address_of "${others[1]}") }"
  peers6="{ $(ipv6_of "${others[0]}"), $(ipv6_of "${others[1]}") }"
  on "$holder" nft "table inet fault {
    chain in { type filter hook input priority -10; ip saddr $peers $1 drop; ip6 saddr $peers6 $1 drop; }
    chain out { type filter hook output priority -10; ip daddr $peers $1 drop; ip6 daddr $peers6 $1 drop; }
  }"
}
unblock() { on "$holder" nft delete table inet fault; }

echo "  -- a daemon that restarts"
check "the cluster is whole" settle off
ends TERM "$holder"
launches "$holder" start
check "keeps the address" stays_on "$holder"
check "and its health URL" proxy_is_healthy ca "$holder"

echo "  -- UDP is blocked"
check "the cluster is whole" settle off
proxy=$(runs "$holder")
block 'meta l4proto udp'
recovers
sleep 20
check "its proxy is not restarted for that" still_run "$holder" "$proxy"
unblock

echo "  -- UDP to a service's only node is blocked"
check "the cluster is whole" settle off
check "a service runs on one other node" service lone --https lone.lan:80 --constraint "node.id==${others[1]}"
holder=${others[1]}
others[1]=$(holders)
block 'meta l4proto udp'
check "its name is critical" eventually 120 has_condition name-down 'lone.lan of service lone does not answer'
unblock

echo "  -- the holder is cut off from the others"
check "the cluster is whole" settle on
block ''
recovers
unblock

echo "  -- its daemon is killed"
check "the cluster is whole" settle on
ends KILL "$holder"
recovers
check "it starts again" starts "$holder" start

echo "  -- its daemon hangs"
check "the cluster is whole" settle on
signals STOP "$holder"
recovers
signals CONT "$holder"
check "its health URL recovers" eventually 60 proxy_is_healthy ca "$holder"
