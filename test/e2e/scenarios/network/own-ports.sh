# shellcheck shell=bash disable=SC2154
# One machine with default settings: tasks publish the ports of the API, Raft, metrics and the mesh.
use own-ports
fleet_up h1 laptop

require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
api context export "$FLEET/context" >/dev/null 2>&1
remote() { on laptop env "XDG_CONFIG_HOME=$FLEET/config" "$WARREN" "$@"; }
check "a context that names port 8080" remote context import test "$FLEET/context"
check "the deploy says what is yielded" says 'yields port 8080/tcp to service app_web' \
  deploy h1 '8080:80, 7946:80, 9090:80, 51820:5300/udp'
check "the task has the TCP ports" serves laptop h1:8080 h1:7946 h1:9090
check "on the loopback, too" serves h1 127.0.0.1:8080 127.0.0.1:9090
echo_udp h1
check "and the UDP port" eventually 10 echoes laptop h1
check "the node reports it" eventually 10 has_yielded h1 '7946 8080 9090 51820'
check "the context still works" remote node list --context test
check "metrics are on their second port" has_metrics h1 24783
check "the stack is deleted" api stack delete app
check "Warren takes its ports back" eventually 20 has_yielded h1 ''
check "the API answers on 8080" is_warren laptop h1:8080
check "metrics answer on 9090" has_metrics h1 9090

echo "  -- a task that binds the port itself"
check "a task with the host's network" says 'yields port 8080/tcp' \
  service direct --network host --publish 8080:8080 -- httpd -f -p 8080 -h /www
ends KILL h1
check "the daemon starts beside it" starts h1 start
check "the task has the port" serves laptop h1:8080
check "the context works" remote service delete direct --context test
check "the API is back" eventually 20 is_warren laptop h1:8080

echo "  -- an address from a flag"
ends TERM h1
check "the daemon starts with --api-addr" starts h1 start --api-addr h1:8080
check "and keeps that port" refuses 4 'Warren itself' service web --publish 8080:80,mode=mesh
