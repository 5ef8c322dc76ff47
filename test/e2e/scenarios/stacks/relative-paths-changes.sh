# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A relative path keeps its data when the file, the profile or the checkout around it changes.
use fleet probes
fleet_up h1 h2 h3
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
token=$(api cluster join-token worker -q)
for host in h2 h3; do
  require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"
  load_image $host >/dev/null
done
api context export "$MACHINE/admin" >/dev/null
on h2 env "XDG_CONFIG_HOME=$MACHINE/config" "$WARREN" context import admin "$MACHINE/admin" >/dev/null

# project DIRECTORY NAME=MOUNTS...: a Compose file with these services.
project() {
  local service
  directory=$MACHINE/$1
  mkdir -p "$directory"
  echo "services:" >"$directory/compose.yaml"
  for service in "${@:2}"; do
    echo "  ${service%%=*}: {image: 'web:demo', stop_grace_period: 0s, deploy: {update_config: {monitor: 0s}}," \
      "volumes: ${service#*=}}" >>"$directory/compose.yaml"
  done
}
deploy() { on h1 env -C "$directory" "HOME=$MACHINE/home" "$WARREN" stack deploy --timeout 2m "$@"; }
deploy_on_node() {
  on h2 env -C "$directory" "XDG_CONFIG_HOME=$MACHINE/config" "$WARREN" stack deploy --context admin --timeout 2m "$@"
}

echo "  -- a path around another"
project nest 'db=["./data/db:/d"]'
check "the inner one is deployed" deploy
run nest_db 'echo rows >/d/file'
project nest 'db=["./data/db:/d"]' 'backup=["./data:/all:ro"]'
check "a reader of the outer one is added" deploy
check "and sees the inner one's data" prints_words nest_backup 'cat /all/db/file' rows
check "the next deploy changes nothing" equal "$(deploy nest 2>/dev/null | grep -vc unchanged)" 0

echo "  -- a writer that is not deployed"
project certs 'web=["./certs:/c:ro"]' 'issuer=["./certs:/c"], profiles: [tools]'
mkdir "$directory/certs"
echo seed >"$directory/certs/readme"
check "with its profile" deploy --profile tools
run certs_issuer 'echo issued >/c/cert'
check "without it" deploy
check "the reader keeps what it wrote" prints_words certs_web 'cat /c/cert' issued

echo "  -- a path in the home directory"
project one 'web=["~/notes:/n"]'
check "is deployed" deploy home
run home_web 'echo kept >/n/file'
check "and deleted" api stack delete home
project deep/er/two 'web=["~/notes:/n"]'
check "a checkout at another depth" deploy home
check "finds its data" prints_words home_web 'cat /n/file' kept

echo "  -- a file that was missing"
project late 'web=["./app.db:/app.db", "/var/cache"]'
check "is a directory at first" deploy
echo rows >"$directory/app.db"
check "the next deploy has the file" deploy
check "and mounts it" prints_words late_web 'cat /app.db' rows

echo "  -- an anonymous volume below a path"
project modules 'web=[".:/code", "/code/node_modules"]'
check "is deployed" deploy
run modules_web 'echo installed >/code/node_modules/file'
check "an update" api service update modules_web --force
check "keeps it" prints_words modules_web 'cat /code/node_modules/file' installed

echo "  -- a checkout that is replaced"
project releases/1 'web=["./data:/d"]'
check "is deployed on a node" deploy_on_node site
rm -r "$directory"
project releases/2 'web=["./data:/d"]'
check "the next one warns of the missing directory" \
  says 'releases/1/data on node h2 had data and is missing' deploy_on_node site
run site_web 'echo new >/d/file'
check "and uses its own" equal "$(cat "$directory/data/file")" new

echo "  -- a checkout that is moved"
mv "$directory" "$MACHINE/releases/3"
directory=$MACHINE/releases/3
check "is deployed" deploy_on_node site
check "and rolled back" api stack rollback site --timeout 2m
check "with its data" prints_words site_web 'cat /d/file' new

echo "  -- a machine that joins under another name"
pid=$(running site_web '.[0].status.pid')
ends TERM h2
check "it leaves without its daemon" on h2 "$WARREN" leave --force
check "its containers run on" on h2 test -d "/proc/$pid"
check "it joins again" starts h2 worker start --manager h1:8080 --node-id again --token "$token"
check "which ends them" eventually 20 on h2 test ! -d "/proc/$pid"
