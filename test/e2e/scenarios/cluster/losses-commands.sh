# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Where the forecast shows: `node losses`, `status`, deploys, drains and `node list`, also for a viewer and a deployer.
# The scenario follows the advice, and the verdicts change.
use fleet probes
fleet_up h1 h2 h3 laptop
export API=h1
require "a manager" starts h1 cluster init --node-id h1
require "an image" load_image h1
# shows PATTERN COMMAND...: the command prints a match, whatever its exit code.
shows() { "${@:2}" >"$MACHINE/said" 2>&1 || true; cat "$MACHINE/said" && grep -qE -- "$1" "$MACHINE/said"; }
verdict_is() {
  equal "$({ api node losses "$1" -o json || true; } | jq -r ".[0].effects[] | select(.name == \"$2\") | \"\(.verdict) \(.cause)\"")" "$3"
}
has_gap() { status_holds "(.forecast.outdated | not) and any(.gaps[]; .kind == \"would-not-survive\" and .subject == \"$1\")"; }
has_no_gap() { status_holds '(.forecast.outdated | not) and all(.gaps[]; .kind != "would-not-survive")'; }
# write_file REPLICAS [KEY]: a stack whose service writes to a volume.
write_file() {
  cat >"$MACHINE/compose.yaml" <<END
services:
  db:
    image: web:demo
    stop_grace_period: 1s
    volumes: [rows:/d]
    deploy: {replicas: $1, placement: {constraints: [node.labels.data==yes]}, update_config: {monitor: 500ms}}
    ${2:-}
  web:
    image: web:demo
    stop_grace_period: 1s
    depends_on: [db]
    deploy: {replicas: 3, update_config: {monitor: 500ms}}
volumes: {rows: }
END
}
deploy() { api stack deploy -c "$MACHINE/compose.yaml" shop "$@"; }

check "a service on one machine" service alone --replicas 2
check "has no block in status" status_holds 'has("forecast") | not'
check "but the command answers" shows 'alone +stops' api node losses
api service delete alone >/dev/null

require "a worker" joins h2
require "another" joins h3
for node in h2 h3; do api node label $node data=yes >/dev/null; done
check "an unknown node is refused" refuses 3 'nowhere' api node losses nowhere

write_file 1
check "a deploy of one replica opens no gap" lacks 'would stop' deploy
home=$(node_of shop_db)
check "the database would stop for its data" verdict_is "$home" shop_db "stops data"
check "the command exits with 1" refuses 1 '' api node losses "$home"
check "and names what depends on it" shows 'shop_web +keeps serving.*depends on shop_db' api node losses
check "and what automatic failover costs" shows 'failover: auto.*lease' api node losses "$home"
check "status names it" eventually 10 shows "^  $home: shop_db would stop" api status
check "stays healthy" api status
check "and has no gap" eventually 10 has_no_gap

write_file 2
check "a dry run warns of replicas that share their node" shows "shop_db would stop if one node were lost .cause: data" deploy --dry-run
check "so does the deploy" shows "shop_db would stop if one node were lost .cause: data" deploy
check "but not the next" lacks 'would stop' deploy
check "status has the gap" eventually 10 has_gap shop_db
write_file 2 'x-warren: {standby: false}'
check "the owner accepts it" deploy
check "which ends the gap" eventually 10 has_no_gap

write_file 1 'x-warren: {standby: {failover: auto}}'
check "the advised line opens no gap" lacks 'would stop .*cause: data' deploy
check "and makes the database fail over" eventually 90 verdict_is "$home" shop_db "fails-over null"
check "the loss of its node stops nothing" api node losses "$home"

as() { on laptop env "HOME=$MACHINE/home" "$WARREN" "${@:2}" --context "$1"; }
issue() {
  api context export "$MACHINE/$1.json" --name "$1" --address h1:8080 "${@:2}" &&
    on laptop env "HOME=$MACHINE/home" "$WARREN" context import "$1" "$MACHINE/$1.json"
}
check "a service outside the stack" service other --constraint node.id==h2
check "a viewer" issue viewer --role viewer
check "a deployer" issue ci --role deployer --stack shop
check "the viewer sees all" shows 'other +stops \(constraint\)' as viewer node losses h2
check "the deployer sees its stack" shows shop_db as ci node losses h2
check "and no more" lacks other as ci node losses h2
check "nor in status" lacks other as ci status -o json
check "a constraint needs no advice" equal "$(api node losses h2 -o json | jq '.[0].effects[] | select(.name == "other") | .advice')" null
api service delete other >/dev/null

memory=$(api node inspect h2 -o json | jq -r .description.resources.memoryBytes)
for name in big1 big2 big3; do check "$name takes most of a node" service $name --reserve-memory "$((memory * 6 / 10 / 1048576))M"; done
big=$(node_of big1)
check "node list shows the reservation" shows "^$big .* [0-9.]+GiB/[0-9.]+GiB" api node list
check "no node has room for it" eventually 10 shows 'big1 +stops \((room|quorum)\)' api node losses "$big"
check "a drain's dry run says so" shows 'big1 +stops \(room\)' api node drain "$big" --dry-run
check "the drain is refused" refuses 1 'big1 would stop' api node drain "$big"
check "and changes nothing" equal "$(api node inspect "$big" -o json | jq -r .availability)" AVAILABILITY_ACTIVE
drain() { api node drain "$big" --deadline 1s --force >"$MACHINE/drain.txt" 2>&1; }
check "a forced drain succeeds" drain
check "after a warning" grep 'the drain will stop big1' "$MACHINE/drain.txt"
check "and names the service at its end" grep 'the drain has stopped big1' "$MACHINE/drain.txt"
check "so does status" shows 'Stopped by a drain: big1' api status
check "the advice" api node activate "$big"
check "brings it back" eventually 30 runs_on big1 "$big"
fleet_down
