# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A home node and a rented one are scanned from outside after each deploy, failover and `node add`.
override api
use fleet probes servers outside
fleet_up home rented later laptop
for host in home rented later; do require "$host is a fresh server" server $host; done
laptop_up
outside_up home rented later
add_ipv6 home rented laptop
on laptop ip address add 2001:db8:9::9/128 dev eth0 nodad
on laptop ip address add 2001:db8:1::9/64 dev eth0 nodad
on rented ip address add 2001:db8:1::2/64 dev eth0 nodad
for host in home rented; do on $host ip route add 2001:db8:9::9 dev eth0; done
api() { laptop "$@"; }
require "a cluster is created" api cluster create prod me@home --yes
require "a rented node is added" api node add me@rented --yes
require "both have the images" eval 'load_image home rented && load_traefik home rented'
scanned=(home rented)

mkdir "$MACHINE/app"
file=$MACHINE/app/compose.yaml
# declare_web KEYS
declare_web() {
  cat >"$file" <<END
name: app
volumes: {data: {}}
services:
  web: {image: "web:demo", stop_grace_period: 0s, volumes: [data:/data], $1}
END
}
up_on() { w "$1" compose -f "$file" up -d --no-monitor; }
up_remotely() { api compose -f "$file" up -d --no-monitor; }
standby='x-warren: {standby: true}'

declare_web "ports: ['8001:80'], $standby"
check "a port is published at home" says 'public clients on home,' up_on home
check "and answers the outside only there" eventually 30 is_public_on 8001 home
six() { on laptop curl -gfsS --noproxy '*' -m 3 --interface "$2" "http://[$(ipv6_of "$1")]:8001/"; }
check "also on IPv6" eventually 20 six home 2001:db8:9::9
check "where the rented node refuses the outside" gets_no_answer six rented 2001:db8:9::9
check "but not the LAN" six rented "$(ipv6_of laptop)"
check "nor its own prefix" six rented 2001:db8:1::9
declare_web "ports: [{published: 8001, target: 80, mode: ingress}, '8002:80'], $standby"
check "a port from a laptop answers nowhere, and says how to choose" says 'public: true' up_remotely
check "which is so" eventually 30 is_public_on 8002 ''
check "the first keeps its node" is_public_on 8001 home

echo "  -- a failover, down and a new node"
check "the standby is ready" eventually 90 standby_is app_data '.state == "ok"'
before=$(node_of app_web)
check "the data fails over" api volume failover app_data
check "to the other node" eventually 30 eval '[ "$(node_of app_web)" != "$before" ]'
check "and the port keeps its node" eventually 30 is_public_on 8001 home
check "down" api compose -f "$file" down
check "and up from the laptop" up_remotely
check "keep it too" eventually 30 is_public_on 8001 home
check "node add lists the ports" says '8001, 8002 of app_web' api node add me@later --yes
scanned+=(later)
check "which the new node keeps from the outside" eventually 30 is_public_on 8001 home
ends KILL rented
check "also while a daemon is gone" is_public_on 8001 home
on rented systemctl start warren

echo "  -- choices"
node=$(node_of app_web)
declare_web "ports: ['8001:80'], deploy: {placement: {constraints: [node.hostname==$node]}}"
check "a constraint" eventually 60 up_remotely
check "chooses its node" eventually 30 is_public_on 8001 "$node"
declare_web "ports: ['8001:80'], x-warren: {public: true}"
check "the key" says 'on every node' up_remotely
check "chooses all" eventually 30 is_public_on 8001 "${scanned[*]}"
check "a rollback" api stack rollback app
check "closes them again" eventually 30 is_public_on 8001 "$node"
declare_web "ports: ['8003:80']"
sed -i 's/name: app/name: swarm/' "$file"
check "a port of stack deploy" eval 'load_image later && api stack deploy -c "$file"'
check "answers everywhere" eventually 30 is_public_on 8003 "${scanned[*]}"

echo "  -- private names"
check "the ingress is enabled" api ingress enable --email admin@example.com --acme-server https://127.0.0.1:1/dir \
  --constraint node.id==rented
check "a name in a key" service admin --http admin.lan:80
check "and names in labels" service labelled --label traefik.enable=true \
  --label 'traefik.http.routers.r.rule=Host(`wiki.lan`) || HostRegexp(`^.+\.wiki\.lan$`) || Host(`example.com`)' \
  --label traefik.http.routers.r.priority=5000000 --label traefik.http.services.r.loadbalancer.server.port=80
# status_for SOURCE URL [ADDRESS]
status_for() {
  on laptop curl -gks --noproxy '*' -m 5 -o /dev/null -w '%{http_code}' --interface "$1" --connect-to "::${3:-rented}:" "$2"
}
has_status() { equal "$(status_for "${@:2}")" "$1"; }
for url in http://admin.lan https://wiki.lan https://a.wiki.lan https://WIKI.lan.; do
  check "$url is served to the LAN" eventually 40 has_status 200 "$(address_of laptop)" $url
  check "and not to the outside" has_status 403 "$outside" $url
done
check "which gets the public name of the same router" has_status 200 "$outside" https://example.com
check "IPv6 from outside is refused" has_status 403 2001:db8:9::9 http://admin.lan "[$(ipv6_of rented)]"
check "and the node's prefix is served" has_status 200 2001:db8:1::9 http://admin.lan "[$(ipv6_of rented)]"
check "a further network" api ingress enable --private-client 203.0.113.0/24
check "is served" eventually 20 has_status 200 "$outside" http://admin.lan

echo "  -- docker -H"
check "the other node becomes a manager" api node promote later
for host in later home; do
  check "run on $host" eventually 60 api docker -H ssh://me@$host run -d --name "on-$host" web:demo
  check "prefers that host" runs_on "on-$host" $host
done
check "another daemon is refused beside the context" refuses 1 'use ssh://' api docker -H tcp://staging:2375 ps
