# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A revision keeps its loaded image when the name is loaded again, on every node. Newer tags are found by their shapes.
use alerts data registry
fleet_up h1 h2
mount_srv h1
require "a manager" starts h1 cluster init --node-id h1
require "a worker" joins h2

# load VERSION NODE
load() {
  mkdir -p "$MACHINE/root/bin"
  cp "$(command -v busybox)" "$MACHINE/root/bin/sh"
  "$E2E/../../scripts/oci-image.sh" "$MACHINE/root" "$MACHINE/app.tar" app:1 \
    "{\"Env\": [\"PATH=/bin\", \"VERSION=$1\"], \"Cmd\": [\"sh\", \"-c\", \"while :; do sleep 1; done\"]}" &&
    api image load "$MACHINE/app.tar" --node "$2"
}
# deploy_on NODE [IMAGE]
deploy_on() {
  put h1 shop/compose.yaml "services:
  app: {image: '${2:-app:1}', stop_grace_period: 0s, deploy: {placement: {constraints: [node.id==$1]}}}"
  api stack deploy -c /srv/shop/compose.yaml shop "${@:3}"
}
kept() { equal "$(api image list --node "$1" -q | grep -c 'app:1@')" "$2"; }

check "an image is loaded" load one h1
check "and runs" deploy_on h1
check "another is loaded under its name" load two h1
check "a restart" api compose -f /srv/shop/compose.yaml restart
check "keeps the first" eventually 30 runs_version shop_app one
check "so does a new task on another node" api service update shop_app --constraint-rm node.id==h1 \
  --constraint-add node.id==h2 --update-monitor 0s
check "which copies it" runs_version shop_app one
check "a rehearsed deploy" deploy_on h2 app:1 --rehearse
check "takes the second" runs_version shop_app two
check "a third is loaded on the other node only" load three h1
check "a deploy" deploy_on h2
check "copies it over the second" runs_version shop_app three
check "a rollback" api stack rollback shop
check "returns to the second" runs_version shop_app two
check "the stack is deleted" api stack delete shop
check "and so are the images that have lost their tag" eventually 30 eval 'kept h1 0 && kept h2 0'

echo "  -- tags"
require "a registry" registry_up h1
# tag TAG YEAR
tag() { CREATED=$2-01-01T00:00:00Z release "$MACHINE/web.tar" "torrent:$1" "$1"; }
tag 5.2.3-ls9 2026
tag 20.04.1-ls1 2021
check "a stack" deploy_on h1 127.0.0.1:5000/torrent:5.2.3-ls9
newer_are() { api stack outdated -o json | holds ".[0] | [.newerTag, .newerMajorTag] == $1"; }
check "an older image is no new version" newer_are '[null, null]'
tag 5.2.3-ls10 2026
tag 6.0.0-ls11 2027
check "a later build and a later version are" newer_are '["5.2.3-ls10", "6.0.0-ls11"]'
lists() { grep -c '"GET /v2/torrent/tags/list' "$log/registry.out"; }
before=$(lists)
check "an update" says 'No new image' api stack update shop
check "lists no tags" equal "$(lists)" "$before"
check "and forgets none" holds '.imageChecks[0].newerTag == "5.2.3-ls10"' < <(api stack inspect shop -o json)
