# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# `stack deploy --build` with buildah, from a manager that runs no tasks onto two workers.
use fleet probes
fleet_up h1 h2 h3
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
token=$(api cluster join-token worker -q)
for host in h2 h3; do
  require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"
done

project=$MACHINE/built
mkdir -p "$project"
cp "$(command -v busybox)" "$project"
printf '%s\n' 'FROM scratch' 'ARG WORD' 'COPY busybox /' 'ENV WORD=$WORD' 'CMD ["/busybox", "sleep", "600"]' \
  >"$project/Dockerfile"
cat >"$project/compose.yaml" <<'END'
services:
  app:
    build: {context: ., args: [WORD]}
    stop_grace_period: 0s
    environment: [ROUND]
    deploy: {replicas: '${REPLICAS:-2}', update_config: {monitor: 0s}}
END
# Only buildah is on the PATH, with a store of its own.
mkdir "$project.bin"
printf '#!/bin/sh\nPATH=%s exec buildah --root %s --runroot %s --storage-driver vfs "$@"\n' \
  "$PATH" "$project.store" "$project.run" >"$project.bin/buildah"
chmod +x "$project.bin/buildah"
build() {
  on "$API" env "PATH=$project.bin" ${1:+"WORD=$1"} "$WARREN" stack deploy -c "$project/compose.yaml" "${@:2}"
}
check "without it the file is refused" refuses 2 'deploy with --build' build ""
check "with it the image is built and runs" build "" --build
check "on both workers" equal "$(running built_app '[.[].nodeId] | sort | join(" ")')" "h2 h3"
check "the same sources change nothing" says 'Service unchanged' build "" --build
check "nor does a deploy without it" says 'Service unchanged' build ""
check "an argument rolls the service" says 'Service updated' build two --build
check "to the new image" says WORD=two api service exec built_app -- /busybox env
echo 'COPY missing /' >>"$project/Dockerfile"
check "a failed build changes nothing" refuses 1 'no service was changed' build two --build

echo "  -- old builds"
builds() { for node in h2 h3; do api image list --node $node -q; done | grep built | sort -u; }
has_builds() { equal "$(builds | wc -l)" "$1"; }
load_image h2 >/dev/null
check "a dry run names an unused image" says 'Would remove: docker.io/library/web:demo on h2' api image prune --dry-run
check "which prune then removes, and no other" equal "$(api image prune -q)" docker.io/library/web:demo
check "the build of a rollback stays" has_builds 2
for node in h2 h3; do
  api image prune --node $node >/dev/null &
  prunes+=($!)
done
wait "${prunes[@]}"
check "also after two nodes were pruned at once" has_builds 2
load_image h2 >/dev/null
api service create nightly --image web:demo --schedule '0 0 29 2 *' >/dev/null 2>&1
for round in $(seq 10); do REPLICAS=0 ROUND=$round build "" --detach >/dev/null 2>&1; done
check "until it has left the history" eventually 60 has_builds 1
check "which is an event" says 'removed: no node has a copy' api events --since 1h --kind image
check "and the other still runs" build ""
has_spare() { api image list --node h3 -o json | jq -e 'any(.spare and .reference == "docker.io/library/web:demo")'; }
check "a job's image has meanwhile got a spare copy on the other worker" eventually 20 has_spare
