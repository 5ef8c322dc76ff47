# shellcheck shell=bash
# shellcheck disable=SC2016
# The cluster network on two hosts: addresses, names, virtual IPs, isolation and mesh ports.

use fleet probes
fleet_up h1 h2 h3
export API=h1

# The hosts' own DNS server is on their loopback, as systemd-resolved's is.
printf 'nameserver 127.0.0.1\nsearch lan\n' >"$FLEET/resolv.conf"
for host in h1 h2; do
  on $host mount --bind "$FLEET/resolv.conf" /etc/resolv.conf
  on $host dnsmasq --conf-file=/dev/null --pid-file= --no-resolv --no-hosts --local=/#/ --host-record=outside.lan,10.250.0.13
done

echo "  -- one node"
on h1 ip route add 10.75.0.0/24 dev eth0
check "a range that overlaps a route is refused" refuses 1 'overlaps 10.75.0.0/24' w h1 cluster init --cluster-range 10.72.0.0/13
check "and one that is no subnet" refuses 2 'not an IPv4 subnet' w h1 cluster init --cluster-range 10.72.0.0/27
check "nothing was made" equal "$(on h1 ls /var/lib/warren)" ""
require "a cluster begins" starts h1 cluster init --node-id h1
check "its range avoids the route" equal "$(api network inspect default -o json | jq -r .range)" 10.200.0.0/13
load_image h1 >/dev/null
check "a service" service web --readiness http://:80/ --readiness-interval 500ms --readiness-retries 1 --network-alias www.example.com
check "a client" service client --constraint node.id==h1
check "reaches it by name" reaches h1 client web
check "and so does the node, by its virtual IP" on h1 curl -fsS -m 3 "http://$(virtual_ip web)/"
check "a task reaches itself through its virtual IP" reaches h1 web web
check "one node needs no WireGuard" has_no_link h1 warren-mesh

echo "  -- two nodes"
require "a worker joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -o json | jq -r .token)"
load_image h2 >/dev/null
check "the service grows" api service scale web --replicas 3
check "each task has its own address" equal "$(addresses web | xargs -n1 | sort -u | wc -l)" 3
check "the virtual IP leads to all" eventually 20 answered_by h1 client web "web-1 web-2 web-3"
check "the path is direct" eventually 10 has_path h1 h2 DIRECT '.mtu == 1420 and .lastHandshake and .roundTrip'
check "tasks send packets of full size" grep 'mtu lock 1500' <(inside h1 client ip route get "$(virtual_ip web)")
check "the private key is in no answer" \
  lacks "$(on h2 base64 /var/lib/warren/security/mesh-key)" api node list -o json

echo "  -- names"
vip=$(virtual_ip web) first=$(running web '.[] | select(.slot == 1).status.address')
check "a name" resolves h1 client "$vip" WEB
check "over TCP" resolves h1 client "$vip" +tcp web.warren.internal
check "an alias, without EDNS" resolves h1 client "$vip" +noedns www.example.com
check "its tasks" resolves h1 client "$(addresses web)" tasks.web
check "a slot" resolves h1 client "$first" web.1
check "a host name" resolves h1 client "$first" web-1
check "a task's address" resolves h1 client web.1.warren.internal. -x "$first"
check "a virtual IP" resolves h1 client web.warren.internal. -x "$vip"
check "AAAA is empty, not denied" equal "$(status_of h1 client web AAAA)" NOERROR
check "an unknown name is denied" equal "$(status_of h1 client nothing.warren.internal)" NXDOMAIN
check "other names go to the host's server" resolves h1 client 10.250.0.13 outside.lan
check "also over TCP" resolves h1 client 10.250.0.13 +tcp outside.lan
musl-gcc -static -o "$MACHINE/lookup" "$E2E/lookup.c"
for pair in "web=$vip" "web.1=$first" outside=10.250.0.13; do
  check "glibc finds ${pair%=*}" equal "$(inside h1 client getent ahosts "${pair%=*}" | awk 'NR == 1 { print $1 }')" "${pair#*=}"
  check "musl finds ${pair%=*}" equal "$(inside h1 client "$MACHINE/lookup" "${pair%=*}")" "${pair#*=}"
done
check "a container may listen on port 53 itself" inside h1 client python3 -c 'import socket; socket.socket(type=socket.SOCK_DGRAM).bind(("", 53))'
resolver() { on h1 pgrep -f 'warren names$'; }
check "the resolver is unprivileged" equal "$(on h1 ps -o user= -p "$(resolver)")" nobody
counted() { on h1 curl -fsS http://127.0.0.1:9090/metrics | grep -cE '^warren_(dns_queries_total.outcome="answered|mesh_peers.path="direct)". [1-9]' | grep 2; }
check "queries and peers are counted" eventually 10 counted
start_load h1 client http://web/ 50
on h1 kill -9 "$(resolver)"
sleep 1
check "the daemon stops" ends TERM h1
sleep 3
check "and starts" starts h1 start
sleep 1
check "no request failed while the resolver was killed and the daemon was away" stop_load
one_resolver() { equal "$(resolver | wc -l)" 1; }
check "one resolver is left" eventually 10 one_resolver
on h1 kill -9 "$(on h1 pgrep wireguard-go)" 2>/dev/null || on h1 ip link delete warren-mesh
check "a lost WireGuard device comes back" eventually 20 answered_by h1 client web "web-1 web-2 web-3"
on h1 nft flush ruleset
check "and so do flushed rules" eventually 20 answered_by h1 client web "web-1 web-2 web-3"

echo "  -- only ready tasks"
remote=$(running web '[.[] | select(.nodeId == "h2")][0]')
others=$(running web "[.[] | select(.id != $(jq .id <<<"$remote")) | \"web-\(.slot)\"] | sort | join(\" \")")
on h2 mv "/proc/$(jq .status.pid <<<"$remote")/root/www/"{index.html,gone}
check "a task that fails its check drops out" eventually 20 answered_by h1 client web "$others"
check "but keeps its own name" resolves h1 client "$(jq -r .status.address <<<"$remote")" "web.$(jq .slot <<<"$remote")"
before=$(addresses web)
on h2 kill -9 "$(jq .status.pid <<<"$remote")"
check "restarted, it is back" eventually 30 answered_by h1 client web "web-1 web-2 web-3"
check "with its address" equal "$(addresses web)" "$before"

echo "  -- UDP"
check "a UDP server" service echo --constraint node.id==h2 -- sh -c 'sleep 1000'
serve_udp() {
  inside h2 echo timeout 60 python3 -c "
import socket
s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('', 7))
while True: s.sendto(b'$1', s.recvfrom(9)[1])" 2>/dev/null &
  disown
}
# One flow, which never pauses.
inside h1 client timeout 90 python3 -uc '
import socket, time
s = socket.socket(type=socket.SOCK_DGRAM); s.settimeout(0.1); target = (socket.gethostbyname("echo"), 7); answer = b""
while answer != b"second":
    s.sendto(b"?", target); time.sleep(0.05)
    try: print(answer := s.recv(9))
    except OSError: pass' >"${log:?}/udp.out" &
disown
serve_udp first
check "it answers through the virtual IP" eventually 20 grep -q first "$log/udp.out"
api service scale echo --replicas 0 >/dev/null
check "without tasks a connection is refused at once" refuses 7 "connect" reaches h1 client echo 1
api service scale echo --replicas 1 >/dev/null
serve_udp second
check "the same flow reaches the next task" eventually 20 grep -q second "$log/udp.out"
api service delete echo >/dev/null

echo "  -- networks"
check "an unknown network is refused" refuses 3 'network "back" does not exist' service db --network back
check "a network" api network create back --internal
check "its name is taken" refuses 4 'exists already' api network create BACK
check "a database in it" service db --network back --mode global
check "an application in two" service app --network back --network default --constraint node.id==h1
check "which reaches the database on both nodes" eventually 20 answered_by h1 app db "db-h1 db-h2"
check "and the other network" reaches h1 app web
check "a task outside cannot resolve it" equal "$(status_of h1 client db)" NXDOMAIN
for address in $(virtual_ip db) $(addresses db); do
  check "nor reach $address" cannot_connect reaches h1 client "$address" 1
done
check "nor be reached by it" cannot_connect reaches h2 db "$(addresses client)" 1
on h3 busybox httpd -p 8000 -h /usr/share/doc
goes_out() { inside "$1" "$2" curl -sS -m 1 -o /dev/null http://10.250.0.13:8000/; }
check "an internal network has no way out" cannot_connect goes_out h1 db
check "not by DNS either" equal "$(status_of h1 db outside.lan)" SERVFAIL
check "a second network gives one" goes_out h1 app
on h3 ip route add 10.200.0.0/13 via 10.250.0.11
check "a neighbour with a route reaches no task" cannot_connect on h3 curl -fsS -m 1 "http://$(addresses client)/"
check "a network in use stays" refuses 1 'in use by services app, db' api network delete back
check "a service leaves it" api service update app --network-rm back
check "and no longer reaches the database" cannot_connect reaches h1 app "$(virtual_ip db)" 1
api service delete db app >/dev/null
check "now it can be deleted" api network delete back
check "a service without a network" service alone --network none
check "has only its loopback" equal "$(api service exec alone -- ls /sys/class/net | grep -c eth0)" 0
api service delete alone >/dev/null

echo "  -- mesh ports"
check "a mesh port" service front --constraint node.id==h2 --publish 8088:80,mode=mesh
for address in 10.250.0.11 10.250.0.12; do
  check "answers on $address" eventually 10 on h3 curl -fsS -m 2 "http://$address:8088/"
done
check "and on the loopback of a node without a task" on h1 curl -fsS -m 2 http://127.0.0.1:8088/
sees_client() { api service logs front 2>&1 | grep -q '10.250.0.13'; }
check "the task's own node keeps the client's address" eventually 10 sees_client
check "it is taken for all others" refuses 4 'taken by service front' service other --publish 8088:81
check "the API's second port is, too" refuses 4 'Warren itself' service other --publish 24781:80,mode=mesh
check "[::] is accepted" service other --publish '[::]:8089:80' --replicas 0

echo "  -- removal"
ends KILL h2 >/dev/null
check "a node is removed" api node remove h2 --force
check "and is cut off" eventually 20 cannot_connect reaches h2 front "$(addresses client)" 1
check "the other cleans up its mesh" eventually 10 has_no_link h1 warren-mesh
api service delete web client front other >/dev/null
nothing_on() { equal "$(fleet_use "$1" && inventory | grep -v '^veth eth0@')" ""; }
check "nothing of a task is left" eventually 20 nothing_on h1
