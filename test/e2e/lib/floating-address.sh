# shellcheck shell=bash disable=SC2034,SC2154
# The floating address with the real keepalived and Traefik. The client is the host ca.
use fleet probes programs ingress
API=h1
FLOATING=10.250.0.50

# lan_up HOST...: with a changing MAC address on the switch, a client would follow a move without gratuitous ARP.
lan_up() {
  hosts=("$@")
  fleet_up "$@" ca
  ip -n "$FABRIC" link set br0 address 02:00:00:00:00:01
  require "Pebble runs" acme_up ca "$FLOATING"
}

# holders [ADDRESS]: the hosts that have it on an interface.
holders() {
  local host
  for host in "${hosts[@]}"; do
    [ -e "$FLEET/$FABRIC-$host/pid" ] || continue
    [ -z "$(on "$host" ip -o address show to "${1:-$FLOATING}")" ] || echo "$host"
  done | xargs
}
answers() { on ca curl -fsS -m "${1:-0.5}" "http://$FLOATING/.well-known/warren/health"; }
is_on() { equal "$(holders)" "$1" && answers "${2:-}"; }
has_one_holder() { equal "$(holders | wc -w)" 1 && answers; }
is_unheld() { equal "$(holders "$@")" ""; }

# stays_on HOST: for longer than an election takes.
stays_on() {
  local end=$(($(now_ms) + 7000))
  while [ "$(now_ms)" -lt "$end" ]; do
    is_on "$1" 5 || return 1
    sleep 0.2
  done
}

# moves_to HOST WHAT: also prints how long that took.
moves_to() {
  local start
  start=$(now_ms)
  check "$2" eventually 30 is_on "$1"
  echo "        after $(($(now_ms) - start)) ms"
}

# reports HOLDERS BACKUPS
reports() {
  local filter='[.addressHolders, .addressBackups] | map(. // [] | join(" ")) | join("/")'
  equal "$(api ingress config -o json | jq -r "$filter")" "$1/$2"
}
conditions_are() {
  local status filter='[.conditions[]?.kind | select(test("^(address|keepalived)-"))] | sort | join(" ")'
  status=$(api status -o json) || true
  equal "$(jq -c "$filter" <<<"$status")" "\"$1\""
}
keepalived_pids() { on "$1" cat /run/warren/warren0.vrrp/{keepalived,vrrp}.pid | xargs; }
keepalived_processes() { on "$1" ps -eo stat=,comm= | awk '$1 !~ /^Z/ && $2 == "keepalived"'; }
has_no_keepalived() { lacks keepalived keepalived_processes "$1"; }

# use_current_keepalived HOST...: until they reboot, they have that of Debian 13, which needs that release's C library.
use_current_keepalived() {
  local host package libc installed=/usr/sbin/keepalived
  package=$(debian_package keepalived trixie) &&
    libc=$(debian_package libc6 trixie)/usr/lib/$(uname -m)-linux-gnu || return 1
  # The process is named after its loader.
  cp "$libc"/ld-linux-*.so.? "$FLEET/keepalived"
  printf '#!/bin/sh\nexec "%s" --library-path "%s" "%s" "$@"\n' "$FLEET/keepalived" "$libc" "$package$installed" |
    install /dev/stdin "$FLEET/keepalived.sh"
  for host in "$@"; do
    # It does not start without the file of its build options.
    on "$host" mount --bind "$package/etc/keepalived" /etc/keepalived || return 1
    on "$host" mount --bind "$FLEET/keepalived.sh" $installed && on "$host" $installed --version || return 1
  done
}
