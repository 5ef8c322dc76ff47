# shellcheck shell=bash
# The mesh through NAT: a manager that only relays, two workers at one site and one at another.

use fleet probes
fleet_up h1 h2 h3 h4
export API=h1
fleet_site 1 h2 h3
fleet_site 2 h4
masquerade 1 fully-random
masquerade 2 fully-random

require "a cluster begins, in a range of its choice" starts h1 cluster init --node-id h1 --manager-only --cluster-range 172.20.0.0/16 --node-down 120s
token=$(api cluster join-token worker -o json | jq -r .token)
for host in h2 h3 h4; do require "$host joins from behind NAT" starts $host worker start --manager h1:8080 --node-id $host --token "$token"; done
load_image h2 h3 h4 >/dev/null
check "a service on each" service web --mode global
check "with addresses of that range" grep -E '^(172\.20\.[0-9.]+ ?){3}$' <(addresses web)

echo "  -- NATs that choose ports at random"
for host in h2 h4; do check "$host reaches all" eventually 30 answered_by $host web web "web-h2 web-h3 web-h4"; done
check "the other site through the relay" eventually 10 has_path h2 h4 RELAYED '.relayId == "h1" and .mtu == 1360'
check "its own LAN directly" has_path h2 h3 DIRECT '.endpoint == "192.168.1.13:51820"'
remote=$(running web '.[] | select(.nodeId == "h4").status.address')
on h4 sh -c "yes PLAINTEXT | head -c 1000000 >/proc/$(running web '.[] | select(.nodeId == "h4").status.pid')/root/www/large"
downloads() { equal "$(inside h2 web curl -fsS -m "${1:-20}" "http://$remote/large" | wc -c)" 1000000; }
# The buffer holds the whole transfer, so a busy machine drops none of it.
on h1 timeout 120 tcpdump -B 32768 -Z root -Uni any -w "$log/relay.pcap" 2>"${log:?}/tcpdump.out" &
capture=$!
eventually 10 grep -q listening "$log/tcpdump.out"
check "a large file passes" downloads
captured() { [ "$(stat -c %s "$log/relay.pcap")" -gt 1000000 ]; }
check "the relay carried it" eventually 20 captured
on h1 pkill tcpdump
wait $capture || true
check "and saw it in clear on none of its interfaces" finds_nothing grep -qa PLAINTEXT "$log/relay.pcap"

echo "  -- a path that silently drops large packets"
router 2 nft "add table ip narrow; add chain ip narrow drops { type filter hook prerouting priority -500; }; add rule ip narrow drops ip length gt 1400 drop"
recovers() { downloads 3; }
check "the large file passes again" eventually 40 recovers
check "with a smaller MTU" eventually 20 has_path h2 h4 RELAYED '.mtu == 1136'
router 2 nft delete table ip narrow

echo "  -- NATs that keep ports"
masquerade 1
masquerade 2
# Tries of a direct path have become rare by now; a daemon that starts begins them anew.
for host in h2 h3 h4; do ends TERM $host && starts $host start; done
check "the sites find a direct path" eventually 90 has_path h2 h4 DIRECT '(.endpoint | startswith("10.250.0.202:"))'
check "which carries traffic" downloads

echo "  -- the uplink is down"
fleet_cut site1
check "the site routes around the task that it has lost" eventually 20 answered_by h2 web web "web-h2 web-h3"
blames_port() { w h2 doctor -o json | jq -e '.[] | select(.name == "mesh") | .detail | test("h4.*UDP port 51820")'; }
check "doctor names the peer and the port" blames_port
before=$(inside h2 web dig +short tasks.web | sort | xargs)
for host in h2 h3; do fleet_power_off $host; done
for host in h2 h3; do fleet_boot $host && launches $host start; done
check "after a power cut, without a manager, they find each other by name" eventually 60 answered_by h2 web web "web-h2 web-h3"
check "at the same addresses" eventually 10 resolves h3 web "$before" tasks.web
fleet_heal site1
check "with the uplink, the other site is back" eventually 60 answered_by h2 web web "web-h2 web-h3 web-h4"
