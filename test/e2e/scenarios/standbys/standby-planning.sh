# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Standbys are declared, refused, placed, shown and replaced.
use data browser
fleet_up h1 h2 h3
mount_srv h1
becomes() { eventually 90 standby_is "$@"; }
has_condition() { { api status -o json || true; } | tee /dev/stderr | jq -e ".conditions | any($1)"; }
has_image() { api image list --node "$1" -o json | jq -e 'any(.reference | test("web:demo"))'; }
has_metric() { on h1 curl -fsS 127.0.0.1:9090/metrics | grep -E "$1"; }
# site STANDBY: a relative path with that setting, a path inside it, and a named and an anonymous volume.
site() {
  local path="{type: bind, source: ./data, target: /d, bind: {create_host_path: true}, x-warren: {standby: $1}}"
  compose h1:site "$(svc db "$path, ./data/inner:/inner, wal:/wal, /cache, /usr/share:/share:ro")" 'volumes: {wal: }'
  api stack deploy -c /srv/site/compose.yaml site
}

require "a manager" starts h1 cluster init --node-id h1 --node-down 5s
require "has the only copy of an image" api image load "$MACHINE/web.tar"
api volume create spare --node h1 >/dev/null
check "a standby needs a second node" refuses 1 'no second worker' api volume update spare --standby
token=$(api cluster join-token worker -q)
for host in h2 h3; do
  require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"
done

echo "  -- declaring"
check "auto needs a quorum that survives" refuses 1 'survives node h1' site '{failover: auto}'
check "an unknown node is refused" refuses 1 'does not exist' site '{node: h9}'
check "a relative path gets a standby" tell site '{every: 2s}'
check "with a warning" told 'writes since the last copy are lost'
check "all of the service's data is copied" \
  becomes ./data '.state == "ok" and .nodeId == "h2" and (.volumes | length) == 3 and .failoverObstacle == null'
check "and its image" eventually 60 has_image h2
check "the list has the age" listed '.name == "site_wal" and .standbyStatus.age'
check "and so have the metrics" has_metric '^warren_standby_age_seconds\{volume="site_wal"\} [0-9]'
api dashboard >"$log/url" 2>/dev/null &
disown
eventually 30 grep -q http "$log/url"
browser_up h1
screen 1280 600 light
visit "$(cat "$log/url")"
eventually 30 click 'a[href$="volumes"]'
check "and the dashboard" eventually 40 page_has table 's old'
screenshot standbys
visit about:blank
check "a deploy changes the interval" site '{every: 3s}'
check "of the group" becomes site_wal '.policy.interval == "3s"'
check "a rollback" api stack rollback site
check "changes it back" becomes site_wal '.policy.interval == "2s"'

echo "  -- changes of nodes"
check "the standby's node is drained" api node drain h2
check "another takes its place" becomes site_wal '.state == "ok" and .nodeId == "h3"'
check "the stack goes down" api stack delete site
fleet_cut h3
check "an old standby is a condition" \
  eventually 90 has_condition '.kind == "standby-old" and (.summary | test("node h3 is down"))'
fleet_heal h3
check "the whole group is copied again" becomes site_wal '.state == "ok" and (.volumes | length) == 3'
check "it is turned off" api volume update site_wal --no-standby
check "for the whole group" becomes ./data '. == null'

echo "  -- the last copy"
api node activate h2 >/dev/null
api volume create rows >/dev/null
check "a new volume asks for auto" api volume update rows --standby-node h2 --every 2s --failover auto
check "its first service" create app --mount rows:/d
check "avoids the only manager and the standby's node" listed '.name == "rows" and .nodeId == "h3"'
check "and is fenced" becomes rows '.autoReady and .nodeId == "h2"'
check "the host's network is then refused" refuses 1 'cannot be fenced' create second --mount rows:/d --network host
check "back to manual" api volume update rows --failover manual
fleet_power_off h3
check "with its node down, the status offers a failover" \
  eventually 60 has_condition '.nextStep | test("volume failover rows")'
check "the standby is not turned off" refuses 1 'only copy' api volume update rows --no-standby
check "nor released" refuses 1 'only copy' api volume release rows --yes
check "nor removed with its node" refuses 1 'only copy' api node remove h2
fleet_down
