# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# Requests through the ingress during updates, new certificates, restarts and power cuts.
use fleet probes ingress
fleet_up h1 h2 ca
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "h2 joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
load_image h1 h2 >/dev/null
require "Traefik is loaded" load_traefik h2
require "Pebble runs" acme_up ca h2
check "the ingress runs on h2" enable_ingress --constraint node.id==h2
# shellcheck disable=SC2016 # Traefik's quotes
check "an application runs on both" echo_service app --mode global --https app.example.com:8000 \
  --label traefik.enable=true --label 'traefik.http.routers.app.rule=Host(`label.example.com`)' \
  --label traefik.http.services.app.loadbalancer.server.port=8000
check "and another on h1" echo_service files --https files.example.com:8000 --http files.lan:8000 \
  --constraint node.id==h1
for name in app label files; do check "$name is served" eventually 120 fetch ca h2 $name.example.com; done
reaches_both() { equal "$(for _ in $(seq 20); do fetch ca h2 "$1"; done | sort -u | wc -l)" 2; }
check "by both tasks" reaches_both app.example.com
start_all() {
  start_requests ca h2 app.example.com
  start_requests ca h2 label.example.com
  start_requests ca h2 app.example.com /slow -d body
}

# slow_request HEADERS: sends 4 bytes after the headers, later than Traefik's default timeout of 60 s.
slow_request() {
  { printf '%b\r\nHost: files.example.com\r\n\r\n' "$1" && sleep 65 && echo abc && sleep 10; } |
    on ca openssl s_client -quiet -no_ign_eof -connect h2:443 -servername files.example.com 2>&1
}
slow_request 'POST /upload HTTP/1.1\r\nContent-Length: 4' >"$log/upload" &
upload=$!
{ sleep 65 && echo abc; } | on ca curl -sS -T - -H Expect: -H Transfer-Encoding: -H 'Content-Length: 4' \
  -H 'Host: files.lan' http://h2/upload >"$log/plain-upload" 2>&1 &
plain_upload=$!
slow_request 'GET / HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: websocket' >"$log/websocket" &
websocket=$!

echo "  -- changes under load"
start_all
check "a rolling update" api service update app --force
check "loses no request" stop_requests
proxy=$(on h2 pidof traefik)
start_all
check "a further service" service new --https new.example.com
check "gets its certificate" eventually 120 fetch ca h2 new.example.com
check "and no request is lost" stop_requests
start_all
check "the proxy's daemon is killed" ends KILL h2
check "and starts again" starts h2 start
# shellcheck disable=SC2016
check "a label changes" api service update app \
  --label-add 'traefik.http.routers.late.rule=Host(`late.example.com`)'
check "and the proxy follows" eventually 120 fetch ca h2 late.example.com
check "no request is lost" stop_requests
check "the proxy was never restarted" equal "$(on h2 pidof traefik)" "$proxy"
wait $upload $plain_upload $websocket || true
check "a slow upload has outlasted all that" grep '/upload 4' "$log/upload"
check "on port 80 too" grep '/upload 4' "$log/plain-upload"
check "and so has an idle WebSocket" grep -x abc "$log/websocket"
start_all
check "an update of the proxy" api service update warren-ingress_proxy --force
check "loses no request" stop_requests

echo "  -- power cuts"
# The proxy keeps an idle connection for 1 s, and cannot repeat a request that it has sent on one.
check "the proxy has a connection to h1" fetch ca h2 files.example.com
fleet_cut h1
fetch ca h2 files.example.com / -m 60 >"$log/reused" 2>&1 &
reused=$!
fleet_power_off h1
start_requests ca h2 label.example.com
sleep 1
start_all
sleep 15
check "no new request fails when the manager and a task lose power" stop_requests
wait $reused || true
check "a request on the dead connection gets an error, and does not hang" grep 'returned error: 50[24]' "$log/reused"
fleet_power_off h2
fleet_boot h2
launches h2 start
for name in app label; do
  check "after a reboot with no manager, $name has its route and certificate" \
    eventually 120 fetch ca h2 $name.example.com
done
