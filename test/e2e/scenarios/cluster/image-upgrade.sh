# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# time limit: 3600
# Loaded images with an upgraded manager and workers of 0.2.0. The first run builds that release.
use fleet probes
fleet_up h1 h2 h3
API=h1
current=$WARREN
WARREN=$(released_binary 0.2.0)
require "a cluster of 0.2.0" starts h1 cluster init --node-id h1 --manager-only --node-down 2m
token=$(api cluster join-token worker -q)
for host in h2 h3; do
  require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"
done
place() { service "$1" --constraint "node.id==$2" --pull-policy never --timeout 90s "${@:3}"; }
require "an image is loaded on one worker" load_image h2
check "and runs there" place old h2

ends TERM h1
WARREN=$current
check "the manager is upgraded" starts h1 start
for host in h2 h3; do check "it reaches $host" eventually 60 api image list --node $host; done
check "the image still starts new tasks" api service scale old --replicas 2 --timeout 90s
place new h3 --detach >/dev/null
lacks_image() { api service ps new -o json | jq -e 'any(.status.message // "" | contains("warren image load"))'; }
check "the other worker does not get it" eventually 60 lacks_image
check "it is loaded again" load_image h2
check "and then copied between the old workers" eventually 90 runs_on new h3
