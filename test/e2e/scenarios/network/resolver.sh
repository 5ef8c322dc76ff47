# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# Forwarded DNS queries: aliases that are domains, a service's own servers, slow servers and bursts.
use fleet probes
fleet_up h1
API=h1
upstreams() { printf 'nameserver %s\n' "$@" >"$FLEET/resolv.conf"; }
upstreams 127.0.0.1
on h1 mount --bind "$FLEET/resolv.conf" /etc/resolv.conf
dnsmasq=(dnsmasq --conf-file=/dev/null --pid-file= --no-resolv --no-hosts --local=/#/ --bind-interfaces)
on h1 "${dnsmasq[@]}" --listen-address=127.0.0.1 --host-record=outside.lan,192.0.2.1 --txt-record=example.test,proof
on h1 setsid -f python3 "$E2E/helpers/slow-dns.py" serve 127.0.0.2 </dev/null >/dev/null 2>&1
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
check "a service has a domain as its alias" service web --network-alias example.test --network-alias db.lan
check "its address is the service's" resolves h1 web "$(virtual_ip web)" example.test
check "its other records are the domain's" resolves h1 web proof example.test TXT
check "an alias that the upstream denies still exists" says NOERROR inside h1 web dig @127.0.0.11 db.lan TXT

# Nothing listens on the first of them.
check "a service has its own servers" service own --dns 127.0.0.9 --dns 127.0.0.1
inside h1 own "${dnsmasq[@]}" --listen-address=127.0.0.1 --host-record=outside.lan,192.0.2.2
asks_own() { resolves h1 own 192.0.2.2 @127.0.0.11 outside.lan "$@"; }
check "the resolver asks them from the task's network" asks_own
for turn in 1 2 3; do check "also over TCP ($turn)" asks_own +tcp; done
check "and answers a burst" inside h1 own python3 "$E2E/helpers/slow-dns.py" ask outside.lan 300
check "cluster names still resolve" resolves h1 own "$(virtual_ip web)" web
check "other services keep the node's server" resolves h1 web 192.0.2.1 outside.lan
ends KILL h1
check "own servers are asked without the daemon" asks_own
check "the daemon starts" starts h1 start
on h1 kill -9 "$(on h1 pgrep -nf 'warren names$')"
check "and by a new resolver" eventually 20 asks_own

upstreams 127.0.0.2
check "a server may take 3 s" eventually 15 inside h1 web python3 "$E2E/helpers/slow-dns.py" ask slow.lan 1
check "with 1,000 queries open" eventually 15 inside h1 web python3 "$E2E/helpers/slow-dns.py" ask slow.lan 1000
upstreams 127.0.0.2 127.0.0.1
check "the next server is asked meanwhile" eventually 15 resolves h1 web 192.0.2.1 +time=5 outside.lan
