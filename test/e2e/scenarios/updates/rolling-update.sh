# shellcheck shell=bash disable=SC2034,SC2154
# Rolling updates in both orders and a rollback, under load: each version is served, and no request fails.
use fleet probes
fleet_up h1 client
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "with an image" load_image h1
# A task that got traffic before it is ready would refuse it for two seconds.
# shellcheck disable=SC2016 # for the container's shell
check "two replicas that are slow to listen" service web --replicas 2 --publish 8088:80 --env V=1 \
  --readiness http://:80/version --readiness-start-period 60s --readiness-start-interval 200ms \
  --rollback-monitor 500ms -- sh -c 'sleep 2; echo "$(hostname)=$V" >/www/version; exec httpd -f -p 80 -h /www'
both_serve() {
  equal "$(on client curl -fsS -m 10 'http://h1:8088/version?[1-20]' | sort -u | xargs)" "web-1=$1 web-2=$1"
}
check "both serve" eventually 30 both_serve 1

on client python3 "$E2E/helpers/load.py" http://h1:8088/version 50 "$log/stop-load" >"$log/load.out" 2>&1 &
load_pid=$!
check "a client sends 50 requests a second" eventually 30 grep -q started "$log/load.out"
check "an update" api service update web --env-add V=2 --timeout 2m
check "replaces both" eventually 30 both_serve 2
check "another, stop-first" api service update web --env-add V=3 --update-order stop-first --timeout 2m
check "replaces both" eventually 30 both_serve 3
check "a rollback" api service rollback web --timeout 2m
check "brings back the previous version" eventually 30 both_serve 2
check "no request failed" stop_load
check "of more than 300" test "$(awk 'END { print $3 }' "$log/load.out")" -gt 300
