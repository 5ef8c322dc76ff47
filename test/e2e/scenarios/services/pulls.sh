# shellcheck shell=bash disable=SC2154
# Pulls from a stand-in for Docker Hub: its allowance, a slow registry, and a bad line.
use bad-line probes
export API=h1
bad_line_up
require "a cluster begins" starts h1 cluster init --node-id h1
project=$MACHINE/shop
mkdir "$project"
compose() { on h1 env -C "$project" "$WARREN" compose "$@"; }
serves() { equal "$(on h1 curl -fsS --noproxy '*' "127.0.0.1:$1/version")" "$2"; }

echo "  -- the allowance"
hub_publish library/app:1 one
cat >"$project/compose.yaml" <<'END'
services:
  app: {image: 'app:1', pull_policy: always, ports: ['8001:80'], stop_grace_period: 0s, deploy: {update_config: {monitor: 0s}}}
END
require "a project starts" compose up -d
check "with one GET for the index, and one for the manifest" equal "$(hub_manifest_gets)" 2
touch "$HUB/limit"
check "at the limit, an unchanged image is pulled" compose pull
check "and deployed" compose up -d
rm "$HUB/limit"
hub_publish library/app:1 two
hub_forget
check "a new image is found" api stack outdated
check "and deployed" compose up -d
check "and runs" eventually 10 serves 8001 two
check "each of its manifests was fetched once" equal "$(hub_manifest_gets)" 2

echo "  -- a loaded image"
load_image h1 >/dev/null
hub_publish library/web:demo stranger
hub_publish library/app:1 three
echo "  web: {image: 'web:demo', ports: ['8002:80'], stop_grace_period: 0s}" >>"$project/compose.yaml"
check "is skipped with a warning" says 'warren image follow web:demo' compose pull
check "up follows" compose up -d
check "with the other image's new version" eventually 10 serves 8001 three
check "and not the stranger's" says 'Hello from Warren' on h1 curl -fsS --noproxy '*' 127.0.0.1:8002
compose down >/dev/null 2>&1

echo "  -- a registry that is slow, or away"
require "a service runs" service tag --image app:1 --publish 8003:80 --update-order stop-first
hub_publish library/app:1 four
echo 1.1 >"$HUB/delay"
check "an update waits for a slow registry" lacks 'may be old' api service update tag --image app:1
check "and runs its image" eventually 10 serves 8003 four
rm "$HUB/delay"
router 1 ip link set wan down
check "without the line, it names the image that it kept" \
  refuses_matching 0 "kept its node's image app:1 (sha256:.*no route" api service update tag --image app:1
router 1 ip link set wan up
api service delete tag >/dev/null 2>&1

echo "  -- a bad line"
hub_publish library/edge:1 edge 1 5 5
require "the line is slow" slow_down_line
check "a pull survives two outages and a new address" pull_through_outages library/edge:1 "$WARREN" image pull edge:1
check "and shows that it waits" grep retrying "$log/pull.out"
check "with one GET for each manifest" equal "$(hub_manifest_gets)" 2
check "and at most 1.1 times the image" hub_sent_at_most 110 library/edge:1
check "the image runs" service edge --image edge:1 --publish 8004:80
check "and answers" eventually 10 serves 8004 edge
