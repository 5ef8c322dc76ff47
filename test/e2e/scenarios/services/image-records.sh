# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# Nodes copy an image from each other only as an administrator has loaded it.
use fleet probes
fleet_up h1 h2 h3
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --node-down 2m
token=$(api cluster join-token worker -q)
for host in h2 h3; do
  require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"
done

# No registry listens there, so a task that asks it says so.
registry=127.0.0.1:5000
# archive NAME [HEALTHCHECK]: prints the path of a new archive.
archive() { "$E2E/../../scripts/web-image.sh" "$MACHINE/$1.tar" "$registry/$1:1" "${@:2}" && echo "$MACHINE/$1.tar"; }
# place NAME NODE [OPTIONS...]
place() {
  api service create "$1-$2" --image "$registry/$1:1" --constraint "node.id==$2" --stop-timeout 0s --timeout 90s \
    "${@:3}"
}
# field NAME NODE FIELD
field() { api image list --node "$2" -o json | jq -r ".[] | select(.reference == \"$registry/$1:1\").$3"; }
asks_registry() { api service ps "$1" -o json | jq -e 'any(.status.message // "" | contains("reach the registry"))'; }
is_not_copied() { place "$1" "$2" --detach && eventually 45 asks_registry "$1-$2" && equal "$(field "$@" digest)" ""; }
answers() { for host in h1 h2 h3; do api image list --node $host || return 1; done; }

c h2 images import "$(archive imported)" >/dev/null
check "an image without a record runs on its worker" place imported h2
check "but another node asks the registry" is_not_copied imported h3
c h1 images import "$(archive managers)" >/dev/null
check "a manager's image needs no record" place managers h3

require "an image is loaded on a worker" api image load "$(archive replaced)" --node h2
c h2 images import "$(archive replaced '{"Test":["NONE"]}')" >/dev/null
check "other content under its name is not shown as recorded" equal "$(field replaced h2 recordedAt)" null
check "and is not copied" is_not_copied replaced h3

gzip -f "$(archive loaded)"
head -c 100000 "$MACHINE/loaded.tar.gz" >"$MACHINE/short.tar.gz"
check "a truncated archive is refused" refuses 2 'cannot be read' api image load "$MACHINE/short.tar.gz" --node h2
check "a compressed one is loaded" api image load "$MACHINE/loaded.tar.gz" --node h2
digest=$(field loaded h2 digest)
ends KILL h1
check "the manager restarts" starts h1 start
check "and reaches the nodes" eventually 60 answers
check "another node copies the image" place loaded h3
check "the first node prunes it" says "$registry/loaded:1" api image prune --node h2
check "a third copies it from the second" place loaded h1
check "with the same digest" equal "$(field loaded h1 digest)" "$digest"
check "which is the recorded one" says Z field loaded h1 recordedAt

check "a service names a local build that no node has" api service create absent --image localhost/absent:1 --detach
check "no registry is asked for it" eventually 30 says 'on record' api service ps absent -o json
