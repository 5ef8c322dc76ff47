# shellcheck shell=bash disable=SC2154
# suite: test-all
# Setting, changing and removing the floating address, and what Warren says when it cannot work.
use floating-address
lan_up h1 h2 h3
fleet_site 1 h3
on h2 sh -c 'ip link set eth0 down && ip link set eth0 name enx001122334455 up'
require "a cluster begins" starts h1 cluster init --node-id h1
require "a node of another LAN joins" joins h3
require "Traefik is loaded" load_traefik h1 h3
keepalived=$(PATH=$PATH:/usr/sbin command -v keepalived)

echo "  -- refusals"
check "IPv6" refuses 2 'IPv6 is not supported' enable_ingress --address fd00::50
check "a broadcast address" refuses 2 'broadcast address of 10.250.0.0/24' enable_ingress --address 10.250.0.255
check "another network" refuses 1 'network of no node' enable_ingress --address 10.251.0.50
check "a node's address" refuses 4 'in use by node h1' enable_ingress --address 10.250.0.11
on ca nft 'table ip test { chain input { type filter hook input priority 0; policy drop; }; }'
check "that of a device behind a firewall" refuses 4 "$(on ca cat /sys/class/net/eth0/address)" \
  enable_ingress --address "$(address_of ca)"
on ca nft delete table ip test
on h1 mount --bind /dev/null "$keepalived"
check "no keepalived" refuses 1 "install keepalived' on h1" enable_ingress --address "$FLOATING"
on h1 umount "$keepalived"
check "they changed nothing" equal "$(api ingress config -o json 2>/dev/null | jq .settings)" null

echo "  -- one node, then two"
check "it is set, with a warning" says "cannot hold $FLOATING: h3" enable_ingress --address "$FLOATING"
check "and answers when the command returns" is_on h1 5
check "the list names the holder" says "$FLOATING: held by h1" api ingress list
on h2 mount --bind /dev/null "$keepalived"
require "a node joins" joins h2
require "Traefik is loaded" load_traefik h2
check "its missing keepalived is a condition" eventually 60 conditions_are keepalived-down
on h2 umount "$keepalived"
check "with keepalived it becomes a backup" eventually 120 reports h1 h2
check "the address stays" stays_on h1
check "the other LAN runs none" has_no_keepalived h3
is_not_advertised() {
  api node inspect h1 -o json |
    jq -e '.description.underlay | tostring | test("10.250.0.11") and (test("0\\.50") | not)'
}
check "the holder does not advertise it as its own" is_not_advertised
check "or connect from it" says 'src 10.250.0.11' on h1 ip route get 10.250.0.12
check "the command can be repeated" enable_ingress --address "$FLOATING"
check "without the option it stays" says "Address: $FLOATING" enable_ingress

echo "  -- an update of the proxy"
rm -f "$log/stop-load"
on ca python3 "$E2E/helpers/load.py" "http://$FLOATING/.well-known/warren/health" 10 "$log/stop-load" >"$log/load.out" 2>&1 &
# shellcheck disable=SC2034 # for stop_load
load_pid=$!
check "it succeeds" api service update warren-ingress_proxy --force
check "no request fails" stop_load
check "the address has not moved" is_on h1 5

echo "  -- a firewall"
for host in h1 h2; do on "$host" iptables -A INPUT -p 112 -j DROP; done
check "two holders are a condition" eventually 90 conditions_are address-conflict
check "and fail the command" refuses 1 'several nodes hold it: h1, h2' enable_ingress --address "$FLOATING"
check "doctor names the chain" \
  doctor_check h2 'floating address' '.outcome == "warning" and (.detail | test("chain INPUT .* VRRP"))'
for host in h1 h2; do on "$host" sh -c "$(doctor_check "$host" 'floating address' .fix 2>/dev/null)"; done
check "its fix leaves one holder" eventually 30 has_one_holder
check "and ends the condition" eventually 30 conditions_are ''
check "and the warning" doctor_check h2 'floating address' '.outcome == "ok"'

echo "  -- beside the owner's keepalived, which has the same router id"
cat >"$MACHINE/own.conf" <<END
vrrp_instance own {
  version 3
  interface eth0
  priority 254
  $(on h1 grep virtual_router_id /run/warren/warren0.vrrp/keepalived.conf)
  virtual_ipaddress {
    10.250.0.99/24
  }
}
END
on h1 "$keepalived" --vrrp --use-file "$MACHINE/own.conf"
check "that gets its address" eventually 30 says h1 holders 10.250.0.99
check "ours stays" stays_on "$(holders)"

echo "  -- changing and removing"
FLOATING=10.250.0.60
check "another address" enable_ingress --address "$FLOATING"
check "it answers" eventually 10 has_one_holder
check "the old one is gone" is_unheld 10.250.0.50
check "the proxy leaves the LAN" enable_ingress --constraint node.id==h3
check "no holder is a condition" eventually 60 conditions_are address-unheld
check "the proxy returns" enable_ingress --no-constraints
check "and the address" eventually 60 has_one_holder
check "--no-address" enable_ingress --no-address
check "removes it" eventually 20 is_unheld
check "it is set again" enable_ingress --address "$FLOATING"
check "disable" api ingress disable
check "removes it too" eventually 20 is_unheld
check "and ends keepalived" eventually 20 has_no_keepalived h2
check "the owner's still has its address" equal "$(holders 10.250.0.99)" h1
