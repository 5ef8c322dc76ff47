# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# What only a real node shows of a deployer's limits: links in mounted paths, a first deploy that was made on the node,
# and a context that expires or is revoked during a stream.
use fleet probes
fleet_up h1 laptop
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "an image is loaded" load_image h1

# The node's checkout, and the job's.
server=$MACHINE/server/shop
job=$MACHINE/job/shop
mkdir -p "$server"/{static,nest/conf} "$job/static" "$MACHINE/server/private"
echo first >"$server/static/page"
echo settings >"$server/nest/conf/file"
echo hunter2 >"$MACHINE/server/private/file"
tee "$server/compose.yaml" >"$job/compose.yaml" <<END
x-service: &service
  image: web:demo
  command: [sleep, "600"]
  environment: [WORD]
  stop_grace_period: 0s
  deploy: {update_config: {monitor: 0s}}
services:
  web: {<<: *service, volumes: ["./static:/static"]}
  app: {<<: *service, volumes: ["$server/nest:/app", "$server/nest/conf:/conf"]}
  agent: {<<: *service, environment: [], privileged: true}
END
as() { on laptop env "HOME=$MACHINE/home" "WORD=${WORD:-one}" "$WARREN" --context "$@"; }
# issue NAME OPTIONS...
issue() {
  api context export "$MACHINE/$1.json" --name ci --role deployer --stack shop --address h1:8080 "${@:2}" &&
    on laptop env "HOME=$MACHINE/home" "$WARREN" context import "$1" "$MACHINE/$1.json"
}
ship() { as ci stack deploy -c "$job/compose.yaml" shop "$@"; }
check "the administrator deploys on the node" on h1 env WORD=one "$WARREN" stack deploy -c "$server/compose.yaml" shop
keeping() { "${@:2}" 2>&1 | tee "$MACHINE/$1"; }
check "and issues a context" keeping export.out issue ci
check "the export warns of the root service" grep "service shop_agent, because 'privileged'" "$MACHINE/export.out"
check "and of the directory on the node" grep './static of shop is' "$MACHINE/export.out"

echo second >"$job/static/page"
check "a deploy that would not ship its files fails" refuses 1 './static would not be shipped' ship
mv "$job/static" "$job/aside"
check "without those files it succeeds" ship
install -D /dev/null "$job/static/.gitkeep"
check "and with only a placeholder" ship
rm -r "$job/static"
check "and the node's stay" says first as ci service exec shop_web -- cat /static/page
mv "$job/aside" "$job/static"
check "the other advice works too" ship --use-local ./static
check "and ships them" says second as ci service exec shop_web -- cat /static/page
echo third >"$job/static/page"
check "so does the next plain deploy" ship
check "with its change" says third as ci service exec shop_web -- cat /static/page
check "the node's directory is as it was" equal "$(cat "$server/static/page")" first

check "a path inside a writable one is mounted" says settings as ci service exec shop_app -- cat /conf/file
check "a container replaces it by a link" as ci service exec shop_app -- \
  sh -c 'busybox mv /app/conf /app/old && busybox ln -s ../../private /app/conf'
WORD=two check "the next task does not start" refuses 1 'leads out of' ship
sed -i 's|"[^"]*/nest:/app", ||' "$job/compose.yaml"
check "nor one without the outer path" refuses 1 'leads out of' ship
rm "$server/nest/conf"
mv "$server/nest/old" "$server/nest/conf"
check "it starts once the link is gone" eventually 60 says settings as ci service exec shop_app -- cat /conf/file
check "no mount point is left behind" equal "$(on h1 grep -c '/path\.' /proc/mounts)" 0

check "a short context of the same name is issued" issue brief --validity 1m
check "it does not read the other's commands" equal \
  "$(as brief audit -o json | jq -r '[.[].command // empty] | length')" 0
check "its stream ends when it expires" refuses 7 'has expired' \
  on laptop env "HOME=$MACHINE/home" timeout 120 "$WARREN" --context brief service exec shop_web -- sleep 600
check "it is told to ask for another" refuses 7 'ask an administrator for another context' as brief service list
as ci service logs -f shop_web >"$MACHINE/logs.out" 2>&1 &
following=$!
check "the other is revoked" api access revoke ci
check "which ends its stream" exits_with 7 wait $following
check "with the reason" grep revoked "$MACHINE/logs.out"
for _ in 1 2 3; do as ci service list 2>/dev/null || true; done
invalid_calls() {
  api audit -o json | jq '[.[] | select(.reason // "" | test("has expired|was revoked"))] | length'
}
check "the calls of each have one audit record" equal "$(invalid_calls)" 2
