# shellcheck shell=bash disable=SC2154
# suite: test-all
# Three hosts: internal tasks, the node as a client, deleted mesh links, and dead tasks and nodes without a manager.
use network-faults
fleet_up h1 h2 h3

require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
for host in h2 h3; do require "a worker joins" joins $host; done
load_image h2 h3 >/dev/null
check "a service" service web --constraint node.id==h3 --publish 8088:80,mode=mesh --publish 7001:7000,mode=mesh \
  --readiness http://:80/ --readiness-interval 500ms --readiness-retries 3
check "a client" service client --constraint node.id==h2 --publish 8089:80
check "which reaches it" eventually 30 reaches h2 client web
vip=$(virtual_ip web)
check "a service that publishes nothing" service private --constraint node.id==h3
check "is reached by the other node at its virtual IP" eventually 10 gets h2 "$(virtual_ip private)"
check "a mesh port is held on a node without its task" on h2 sh -c 'ss -ltn | grep :8088'

echo "  -- an internal network"
api network create back --internal >/dev/null
check "a service in it" service db --network back --mode global --publish 8090:80
check "its tasks reach each other" eventually 30 answered_by h2 db db "db-h2 db-h3"
check "its published port answers" gets h2 127.0.0.1:8090
echo node >"$FLEET/index.html"
for host in h2 h3; do on $host busybox httpd -p 8000 -h "$FLEET"; done
near=$(addresses client)
far=$(addresses web)
asks() { inside h2 "$1" curl -fsS -m 2 "http://$2/"; }
for target in 10.250.0.12:8088 10.250.0.12:8089 10.250.0.12:8000 "${near%.*}.1:8000"; do
  check "another task reaches $target" eventually 10 asks client "$target"
  check "the internal one does not" cannot_connect asks db "$target"
done
check "a connection to the outside is refused at once" is_refused asks db 10.250.0.13:8000
check "it does not reach the other node" cannot_connect asks db "${far%.*}.1:8000"

echo "  -- without a manager"
www=/proc/$(running web '.[0].status.pid')/root/www
ends KILL h1
on h3 mv "$www"/{index.html,gone}
check "the only task is not ready, and connections are refused" eventually 20 is_refused reaches h2 client web
on h3 mv "$www"/{gone,index.html}
check "it is ready again" eventually 20 reaches h2 client web

serves_connections inside h3 web
check "a connection" connects paused web 7000 inside h2 client
fleet_cut h3
sleep 5
fleet_heal h3
# Long enough for the node to check its connections.
sleep 10
answer paused
check "survives a short cut" connection_is paused answered
check "a connection to the virtual IP" connects virtual web 7000 inside h2 client
check "one to the task" connects direct "$far" 7000 inside h2 client
check "one from the node" connects node "$vip" 7000 on h2
check "one through a mesh port" connects port h2 7001 on h1
fleet_cut h3
died=$(now_ms)
for name in virtual direct node port; do check "is reset when the node is gone: $name" connection_is $name reset; done
echo "        after $(($(now_ms) - died)) ms"
check "new ones are refused" is_refused reaches h2 client web
fleet_heal h3
check "until the node is back" eventually 60 reaches h2 client web

check "a connection" connects rebooted web 7000 inside h2 client
fleet_cut h3
fleet_power_off h3
fleet_boot h3
launches h3 start
check "is reset after a quick reboot" connection_is rebooted reset
check "which logs no error of the resolver" finds_nothing grep resolver.not-restored "$log/h3.log"

echo "  -- deleted links"
on h2 ip link set warren-mesh mtu 1000
check "the mesh gets its MTU back" eventually 30 on h2 sh -c 'ip link show warren-mesh | grep "mtu 1420"'
for change in "link set warren-mesh down" "route flush dev warren-mesh" "link delete warren-mesh" \
  "link delete warren0"; do
  check "ip $change" on h2 sh -c "ip $change"
  check "is undone" eventually 40 reaches h2 client web
done
