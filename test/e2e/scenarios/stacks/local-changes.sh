# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Deploys from a machine that runs no tasks: what changed there is sent, and what the cluster changed is not lost.
use fleet probes
fleet_up h1 h2 h3
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
token=$(api cluster join-token worker -q)
require "h2 joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$token"
load_image h2 >/dev/null

project=$MACHINE/app
mkdir -p "$project/src"
for file in src/main src/notes src/old app.conf; do echo one >"$project/$file"; done
cat >"$project/compose.yaml" <<'END'
services:
  web: {image: "web:demo", stop_grace_period: 0s, volumes: ["./src:/code", "./app.conf:/etc/app.conf"]}
END
deploy() { on h1 env -C "$project" "$WARREN" stack deploy --timeout 2m "$@"; }
task() { running app_web '.[].id'; }

check "the first deploy copies the files" deploy
volume=$(api volume list -o json | jq -r '.[] | select(.origin.path == "./src") | .name')
first=$(task)
echo two >"$project/src/main"
rm "$project/src/old"
run app_web 'echo cluster >/code/notes'
check "a dry run says what would be sent" says 'would send main to' deploy --dry-run
check "and sends nothing" prints_words app_web 'cat /code/main' one
check "a removed file is said to stay" says "removed here stay in volume $volume: old" deploy
check "the change arrives, and the cluster's stays" prints_words app_web 'cat /code/main /code/notes /code/old' "two cluster one"
check "without a restart" equal "$(task)" "$first"

echo two >"$project/app.conf"
check "a file that is mounted by itself is sent" deploy
check "and shows its new content" prints_words app_web 'cat /etc/app.conf' two

require "h3 joins" starts h3 worker start --manager h1:8080 --node-id h3 --token "$token"
check "the volume moves" api volume move "$volume" --to h3
echo three | tee "$project/src/main" >"$project/src/notes"
check "a conflict is named, with the way out" says ': notes; to send them, deploy with --use-local ./src' deploy
check "and the other change arrives after the move" prints_words app_web 'cat /code/main /code/notes' "three cluster"

mv "$project/src" "$project/away"
check "a fresh checkout warns of nothing" equal "$(deploy 2>&1 | grep -c 'warning\|error\|removed')" 0
mv "$project/away" "$project/src"
check "a path that the file lacks is refused" refuses 2 'not a relative path' deploy --use-local ./away
id=$(deploy --use-local ./src 2>&1 | sed -n 's/.*warren volume undelete //p')
check "--use-local wins" prints_words app_web 'cat /code/notes; ls /code' "three main notes"
check "the cluster's version comes back from the trash" api volume undelete "$id"
check "with its content" equal "$(api volume export "$volume-replaced" - | tar -xO ./notes)" cluster

mkdir -p "$MACHINE"/{node,laptop}/data
for place in node laptop; do
  echo $place >"$MACHINE/$place/data/from"
  echo 'services: {web: {image: "web:demo", stop_grace_period: 0s, volumes: ["./data:/data"]}}' \
    >"$MACHINE/$place/compose.yaml"
done
api context export "$MACHINE/admin" >/dev/null
on h2 env "XDG_CONFIG_HOME=$MACHINE/config" "$WARREN" context import admin "$MACHINE/admin" >/dev/null
check "a stack is deployed on a node" on h2 env "XDG_CONFIG_HOME=$MACHINE/config" "$WARREN" stack deploy \
  -c "$MACHINE/node/compose.yaml" site --context admin
check "then from elsewhere with --use-local" api stack deploy -c "$MACHINE/laptop/compose.yaml" site --use-local data
check "which mounts a copy, and leaves the node's directory" \
  equal "$(api service exec site_web -- cat /data/from </dev/null) $(cat "$MACHINE/node/data/from")" "laptop node"
check "the copy stays" says 'Service unchanged' api stack deploy -c "$MACHINE/laptop/compose.yaml" site

head -c 17M /dev/zero >"$project/src/large"
check "a tree that is too large is a warning" says "were not sent to volume $volume; it is too large" deploy
rm "$project/src/large"
fleet_power_off h3
check "and so is a node that is out of reach" says 'were not sent' deploy --detach
