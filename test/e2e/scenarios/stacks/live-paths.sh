# shellcheck shell=bash disable=SC2034,SC2154
# A small read-only path shows later edits on the node where it was deployed, and is a copy on the others.
use fleet probes
fleet_up h1 h2
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "h2 joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
load_image h1 >/dev/null

project=$MACHINE/site
mkdir -p "$project/certs"
echo issued >"$project/certs/cert"
echo one >"$project/conf"
echo "services:" >"$project/compose.yaml"
for host in h1 h2; do
  cat >>"$project/compose.yaml" <<END
  $host:
    image: web:demo
    stop_grace_period: 0s
    volumes: ["./certs:/certs:ro", "./conf:/conf:ro"]
    deploy:
      placement: {constraints: [node.id==$host]}
      update_config: {monitor: 0s}
      rollback_config: {monitor: 0s}
END
done
deploy() { api stack deploy -c "$project/compose.yaml" --timeout 2m; }
sees() { equal "$(run "site_$1" 'cat /certs/cert /conf' | xargs)" "$2"; }
renew() { echo "$1" >"$project/certs/new" && mv "$project/certs/new" "$project/certs/cert"; }

check "the deploy says where a path is a copy" says 'is mounted on node h1; to others it is sent as a copy' deploy
task=$(running site_h1 '.[0].id')
check "it deploys again" deploy
check "and keeps the task" equal "$(running site_h1 '.[0].id')" "$task"
renew renewed
echo two >"$project/conf"
check "the task on this node sees the edits" sees h1 "renewed two"
check "and cannot write" says 'Read-only' run site_h1 'echo >/certs/cert; true'
check "the other has its copy" sees h2 "issued one"
check "until the next deploy" deploy
check "which sends the edits" sees h2 "renewed two"
check "a rollback" says "gets that deploy's copy" api stack rollback site --timeout 2m
check "brings the earlier files back on this node too" sees h1 "issued one"
check "the next deploy mounts the originals again" deploy

mv "$project/certs" "$project/old"
cp -r "$project/old" "$project/certs"
check "a directory that was replaced is deployed" deploy
renew third
check "and the new one is mounted" sees h1 "third two"

rm -r "$project"
check "without the checkout a task starts" api service update site_h1 --force
check "with the copy" sees h1 "renewed two"
