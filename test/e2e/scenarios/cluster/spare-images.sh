# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A built service, a built job and a pulled service survive the loss of the node that had their images, and of the
# registry. h3 gets the spare copies. h4 has opted out, and runs the replacements, so it has to ask h3.
use probes registry
fleet_up h1 h2 h3 h4
API=h1
require "a manager" starts h1 cluster init --node-id h1 --manager-only --node-down 5s
require "a worker" joins h2
require "with a registry that only it can reach" registry_up h2

project=$MACHINE/shop
mkdir -p "$project"/{app,job} "$project.bin"
printf '#!/bin/sh\nPATH=%s exec buildah --root %s --runroot %s --storage-driver vfs "$@"\n' \
  "$PATH" "$project.store" "$project.run" >"$project.bin/buildah"
chmod +x "$project.bin/buildah"
for part in app job; do
  cp "$(command -v busybox)" "$project/$part"
  echo "built $part" >"$project/$part/index.html"
  printf '%s\n' 'FROM scratch' 'COPY busybox index.html /' >"$project/$part/Dockerfile"
done
cat >"$project/compose.yaml" <<'END'
services:
  app:
    build: app
    command: [/busybox, httpd, -f, -h, /]
    ports: ['8000:80']
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 0s}}
  job:
    build: job
    command: [/busybox, cat, /index.html]
    x-warren: {schedule: '0 0 29 2 *'}
END
# pulled NAME PORT: a service whose image, from the registry, serves its name.
pulled() {
  release "$MACHINE/web.tar" "$1:1" "$1" 'echo $VERSION >/www/name; exec httpd -f -p 80 -h /www' &&
    api service create "$1" --image "127.0.0.1:5000/$1:1" --publish "$2:80" --stop-timeout 0s --update-monitor 0s
}
# serves HOST:PORT/PATH TEXT
serves() { equal "$(on h1 curl -fsS -m 2 --noproxy '*' "http://$1")" "$2"; }
# has NODE NAMES: its images are these, by the last word of their repository.
has() {
  local images
  images=$(api image list --node "$1" -o json) &&
    equal "$(jq -r '[.[].reference | capture("(?<word>[a-z]+):[^/]*$").word] | sort | join(" ")' <<<"$images")" "$2"
}
# forecast_says NODE SERVICE FILTER
forecast_says() {
  { api node losses "$1" -o json || true; } | tee /dev/stderr |
    jq -en --arg name "$2" "input | .[0].effects[] | select(.name == \$name) | $3"
}
task_says() { api service ps "$1" -o json | tee /dev/stderr | jq -e --arg text "$2" 'any(.status.message // "" | contains($text))'; }

require "a stack is built" on h1 env "PATH=$project.bin" "$WARREN" stack deploy -c "$project/compose.yaml" --build
require "and an image is pulled" pulled public 8001

echo "  -- opting out"
require "a worker with the label" starts h4 worker start --manager h1:8080 --node-id h4 \
  --token "$(api cluster join-token worker -q)" --label io.warren.spare-images=false
check "the forecast names the label" eventually 20 \
  forecast_says h2 shop_app '.cause == "image" and (.advice | contains("io.warren.spare-images"))'
require "a worker without it" joins h3
check "gets each image, the pulled one from its peer" eventually 60 has h3 "app job public"
check "the other gets none" has h4 ""
check "the service would move now" forecast_says h2 shop_app '.verdict == "moves"'
check "and the job would run" forecast_says h2 shop_job '.verdict == "serves"'

activity() { echo "$(api cluster info -o json | jq -er .commitIndex) $(cat "$log"/h?.log | grep -c ' image\.')"; }
# Longer than the leader's pause between two looks at the images.
is_idle() { local before && before=$(activity) && sleep 12 && equal "$(activity)" "$before"; }
check "then nothing is written or copied" eventually 30 is_idle

echo "  -- pruning"
check "a prune removes nothing" says 'Freed: 0' api image prune
check "nor does one of the spare's node" says 'Freed: 0' api image prune --node h3
check "the copies are there" has h3 "app job public"

echo "  -- a power cut, which the registry shares"
require "the spare's node takes no tasks" api node drain h3
fleet_cut h2
fleet_power_off h2
check "the built service answers again" eventually 60 serves h4:8000/ "built app"
check "so does the pulled one" eventually 60 serves h4:8001/name public
check "the job runs" says "built job" api service run shop_job

echo "  -- a registry that refuses"
require "a registry for the one worker" registry_up h4
require "and another service" pulled private 8002
mv "$FLEET/registry/docker/registry/v2/repositories/private" "$FLEET/withdrawn"
require "the other worker's registry has withdrawn the image" registry_up h3
require "that worker takes tasks again" api node activate h3
check "the forecast says that the service would stop" eventually 60 \
  forecast_says h4 private '.cause == "image" and (.advice | contains("refuses"))'
api service scale private --replicas 2 --detach >/dev/null
check "a second replica is refused" eventually 30 task_says private 404
registry_down
check "and waits for the registry when that is away" eventually 90 task_says private 'cannot reach'
# A copy from the peer would take about a second.
sleep 4
check "without the peer's copy" has h3 "app job public"
check "so it does not answer" cannot_connect on h1 curl -fsS -m 2 --noproxy '*' http://h3:8002/name
mv "$FLEET/withdrawn" "$FLEET/registry/docker/registry/v2/repositories/private"
require "the registry offers the image again" registry_up h3
check "and the replica answers" eventually 90 serves h3:8002/name private

echo "  -- removal"
check "a service is deleted" api service delete public
check "and so is its spare copy" eventually 30 has h3 "app job private"
check "the stack is deleted" api stack delete shop
check "and so are its spare copies" eventually 30 has h3 "private"
check "the builds stay on one node, for the next deploy" has h4 "app job private"

echo "  -- a pull replaces a loaded image"
"$E2E/../../scripts/web-image.sh" "$MACHINE/tool.tar" 127.0.0.1:5000/tool:1
require "an image is loaded" api image load "$MACHINE/tool.tar" --node h4
require "for a job" api service create tool --image 127.0.0.1:5000/tool:1 --schedule '0 0 29 2 *'
check "which gets a spare copy" eventually 30 has h3 "private tool"
require "the registry has another of that name" release "$MACHINE/web.tar" tool:1 pulled
check "which is pulled" api image pull 127.0.0.1:5000/tool:1 --node h4
check "a new service beside the spare copy" api service create fresh --image 127.0.0.1:5000/tool:1 \
  --constraint node.id==h3 --stop-timeout 0s --update-monitor 0s
check "runs the registry's image" runs_version fresh pulled
fleet_down
