# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# A viewer and a deployer use the new client with a manager of 0.6.0, which refuses their requests if it does not know
# one of the fields.
use fleet probes
new=$WARREN
WARREN=$(released_binary 0.6.0)
fleet_up h1 laptop
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
mkdir "$MACHINE/shop"
cat >"$MACHINE/shop/compose.yaml" <<END
services:
  app:
    image: web:demo
    command: [sh, -c, "echo hello \$\$WORD; exec sleep 600"]
    environment: [WORD]
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 0s}}
END
# as CONTEXT ARGUMENT...
as() {
  on laptop env -C "$MACHINE/shop" "HOME=$MACHINE/home" "WORD=${WORD:-one}" "WARREN_CONTEXT=$1" WARREN_MANAGER=h1:8080 \
    "$new" "${@:2}"
}
# issue NAME OPTION...
issue() { api context export "$MACHINE/$1.json" "${@:2}" && as default context import "$1" "$MACHINE/$1.json"; }

require "an administrator" issue admin
require "deploys a stack" as admin compose up -d
require "a viewer" issue wall --role viewer
require "a deployer" issue ci --role deployer --stack shop
WORD=two check "the deployer cannot deploy yet" refuses 1 "nothing was changed" as ci compose up -d
for context in wall ci; do
  check "$context reads the logs" eventually 20 says "hello one" as $context service logs shop_app
  check "also with compose" says "hello one" as $context compose logs
  check "and lists the containers" says shop-app-1 as $context compose ps
  check "and sees the status" as $context status
done
check "the deployer restarts the stack" as ci compose restart
