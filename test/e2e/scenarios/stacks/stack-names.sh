# shellcheck shell=bash disable=SC2154,SC2016
# suite: test-all
# A stack on two hosts: own names, names of unhealthy services, fixed addresses, port ranges, and buildah's network.
use fleet probes
fleet_up h1 h2 h3
# shellcheck disable=SC2034 # for probes.sh
API=h3
require "a cluster begins" starts h3 cluster init --node-id h3 --manager-only
on h2 ip route add 10.87.5.0/24 dev eth0
for host in h1 h2; do
  require "a worker joins" starts $host worker start --manager h3:8080 --node-id $host \
    --token "$(api cluster join-token worker -q)"
  eventually 20 load_image $host
done

# deploy STACK [OPTION...]: its file is on standard input, and may use the anchors h1 and h2.
deploy() {
  local host
  for host in h1 h2; do
    echo "x-$host: &$host {image: 'web:demo', stop_grace_period: 0s,"
    echo "  deploy: {placement: {constraints: [node.id==$host]}, update_config: {monitor: 1s}}}"
  done >"$MACHINE/$1.yaml"
  cat >>"$MACHINE/$1.yaml"
  api stack deploy -c "$MACHINE/$1.yaml" "$@"
}

echo "  -- names"
health() { echo "{test: 'busybox wget -qO- http://$1/', interval: 1s, timeout: 3s, start_period: 60s}"; }
check "checks of the own name, and of each other, pass" deploy shop --timeout 90s <<END
services:
  db:
    <<: *h1
    container_name: database
    hostname: primary
    networks: {default: {aliases: [sql.example.com]}}
    # httpd takes no name, so ping resolves it.
    command: sh -c 'httpd -f -h /www -p \$\$(busybox ping -c1 database | busybox grep -om1 "10[.][0-9.]*"):80'
    healthcheck: $(health db)
  left: {<<: *h1, healthcheck: $(health right)}
  right: {<<: *h2, healthcheck: $(health left)}
END
own=$(addresses shop_db)
for name in db shop_db database primary sql.example.com; do
  check "$name is the task's own address" resolves h1 shop_db "$own" $name
done
check "others get the virtual IP" resolves h2 shop_right "$(virtual_ip shop_db)" db
check "which leads to the program that is bound to its name" reaches h2 shop_right db
check "a service that never gets healthy, and one that cannot start" deploy shop --detach <<END
services:
  sick: {<<: *h2, ports: ['8088:80'], healthcheck: {test: 'exit 1', interval: 5s, start_period: 1h}}
  broken: {<<: *h2, command: /nothing}
END
check "the first is reached by its name" eventually 30 reaches h1 shop_left sick
for host in h1 h2; do check "and by its port on $host" eventually 10 on h3 curl -fsS -m 2 http://$host:8088/; done
check "the second refuses connections" eventually 10 refuses 7 connect reaches h1 shop_left broken 1
api service delete shop_broken shop_db >/dev/null

echo "  -- fixed addresses"
# site HOST SERVER-ADDRESS CLIENT-ADDRESS
site() {
  deploy site --timeout 90s <<END
networks:
  lan: {ipam: {config: [{subnet: 172.28.0.0/24}]}}
  other: {internal: true, ipam: {config: [{subnet: 172.29.0.0/24}]}}
services:
  server:
    <<: *$1
    command: sh -c 'busybox httpd -p 172.29.0.2:81 -h /www && exec busybox httpd -fv -p $2:80 -h /www'
    healthcheck: $(health server)
    ports: ['8089:80']
    networks: {lan: {ipv4_address: $2}, other: {ipv4_address: 172.29.0.2}}
  client: {<<: *h1, dns: 172.28.0.2, networks: {lan: {ipv4_address: $3}}}
  plain: {<<: *h1, networks: [other]}
END
}
check "a program binds to its fixed addresses" site h2 172.28.0.2 172.28.0.3
check "a peer on another node reaches it there" inside h1 site_client curl -fsS -m 3 http://172.28.0.2/
check "and is seen under its own" eventually 10 says 172.28.0.3: api service logs site_server
check "the name resolves to it" resolves h1 site_client 172.28.0.2 server
check "the second network has its own" resolves h1 site_plain 172.29.0.2 server
check "which is reached, too" reaches h1 site_plain 172.29.0.2:81
check "so is the published port" on h3 curl -fsS -m 3 http://h1:8089/
check "another stack does not reach it" cannot_connect reaches h1 shop_left 172.28.0.2 1
on h3 busybox httpd -p 8000 -h /usr/share/doc
check "the task has a way out" inside h2 site_server curl -sS -m 3 -o /dev/null http://10.250.0.13:8000/
check "it cannot be scaled" refuses 2 '2 replicas cannot share it' api service scale site_server --replicas 2
claim() {
  deploy rival <<END
networks: {default: {ipam: {config: [{subnet: ${1%.*}.0/24}]}}}
services: {app: {<<: *h1, networks: {default: {ipv4_address: $1}}}}
END
}
check "its address is taken" refuses 4 'service site_server has it' claim 172.28.0.2
check "so is a node's" refuses 4 'node h2 has it' claim 10.250.0.12
check "and the cluster's range" refuses 4 "cluster's range" claim 10.72.9.9
start_load h1 site_client http://172.28.0.2/ 20
check "it moves to the peer's node" site h1 172.28.0.2 172.28.0.3
check "and is updated there" api service update site_server --env-add VERSION=2
check "and no request failed" stop_load
inside h1 site_server dnsmasq --conf-file=/dev/null --pid-file=/run/dns.pid --no-resolv --no-hosts --local=/#/ \
  --bind-interfaces --listen-address=172.28.0.2 --host-record=printer.lan,203.0.113.5
musl-gcc -static -o "$MACHINE/lookup" "$E2E/lookup.c"
check "as a DNS server it answers glibc" says 203.0.113.5 inside h1 site_client getent ahosts printer.lan
check "and musl" says 203.0.113.5 inside h1 site_client "$MACHINE/lookup" printer.lan
check "which still finds the cluster's names" equal \
  "$(inside h1 site_client sh -c 'for _ in $(seq 100); do "$0" server || echo failed; done' "$MACHINE/lookup" | uniq)" \
  172.28.0.2
on h1 kill "$(on h1 cat /run/dns.pid)"
check "one deploy swaps two addresses" site h2 172.28.0.3 172.28.0.2
check "which work" eventually 10 reaches h1 site_client 172.28.0.3

echo "  -- 10,000 ports"
# A flow that is older than the rule of its port.
on h3 timeout 120 python3 -uc '
import socket
s = socket.socket(type=socket.SOCK_DGRAM); s.settimeout(0.2)
while True:
    s.sendto(b"?", ("h1", 18999))
    try: print(s.recv(9)); break
    except OSError: pass' >"$log/udp.out" &
disown
started=$(now_ms)
check "are published" deploy media --timeout 60s <<END
services: {rtp: {<<: *h2, ports: ['10000-18999:10000-18999/udp', '2001-3000:1-1000']}}
END
echo "        in $(($(now_ms) - started)) ms"
for host in h1 h2; do
  check "a shifted range answers on $host" eventually 10 on h3 curl -fsS -m 2 http://$host:2080/
done
check "the last UDP port receives" inside h2 media_rtp timeout 20 python3 -c '
import socket
s = socket.socket(type=socket.SOCK_DGRAM); s.bind(("", 18999)); s.sendto(b"answer", s.recvfrom(9)[1])'
check "and answers" eventually 10 grep -q answer "$log/udp.out"
relay_ticks() { on h2 awk '{ print $14 + $15 }' "/proc/$(on h2 pgrep -f 'warren.* relay ')/stat"; }
# Less than a tenth of a core.
relay_is_idle() {
  local before
  before=$(relay_ticks) && sleep 3 && [ $(($(relay_ticks) - before)) -lt 30 ]
}
check "the IPv6 relay is idle" eventually 60 relay_is_idle
check "the service is updated" api service update media_rtp --env-add VERSION=2 --timeout 60s

echo "  -- a reboot without managers"
fleet_power_off h3
for host in h1 h2; do
  on $host sync
  fleet_power_off $host
  fleet_boot $host
  launches $host start
done
check "the fixed address is back" eventually 90 reaches h1 site_client 172.28.0.3
check "the unhealthy service is reached" eventually 30 reaches h1 shop_left sick
check "the range is published" eventually 30 on h1 curl -fsS -m 2 http://127.0.0.1:2080/

echo "  -- the bridge"
bridge() { on "$1" ip -json address show warren0 | jq -r '.[0].addr_info[] | select(.prefixlen == 16).local'; }
check "a new node leaves 10.88.0.0/16 alone" equal "$(bridge h1)" 10.87.0.1
check "one that had to take the next subnet keeps it" equal "$(bridge h2)" 10.86.0.1
project=$MACHINE/built
mkdir "$project"
cp "$(command -v busybox)" "$project"
printf '%s\n' 'FROM scratch' 'COPY busybox /' 'RUN ["/busybox", "wget", "-O-", "http://10.250.0.12:2080/"]' \
  >"$project/Dockerfile"
check "buildah's RUN reaches another host" on h1 timeout 60 buildah --root "$project.store" --runroot "$project.run" \
  --storage-driver vfs build --network private "$project"
