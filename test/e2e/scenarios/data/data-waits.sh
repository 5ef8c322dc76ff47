# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# With no x-warren key, a link that is away starts no database empty and nothing twice. Nothing stops for a move that
# cannot finish. Then each way out of the wait.
use shared-storage
VOLUME=/www "$E2E/../../scripts/web-image.sh" "$MACHINE/volume.tar" web:volume
require "a cluster" shared_cluster_up h2 h3
for host in h2 h3; do c $host images import "$MACHINE/volume.tar" >/dev/null; done
mkdir -p "$EXPORT/app"
put h3 long/marker none
put h2 only/marker here

api node drain h3 >/dev/null
put h2 long/marker none
compose h1:shop "$(IMAGE=web:volume svc db '')" "$(IMAGE=web:volume svc cache '')" \
  "$(svc long '{type: bind, source: /srv/long, target: /data}')" \
  "$(svc reader '{type: bind, source: /srv/only, target: /data, read_only: true}')" \
  "$(writer shared '{type: bind, source: /srv/shared/app, target: /data}')" "$(svc web '')" \
  '  once: {image: web:demo, restart: "no", stop_grace_period: 0s}'
require "a deploy" deploy_stack shop
api node activate h3 >/dev/null
mark shop_db /www rows
mark shop_long /data rows

echo "  -- the forecast"
check "a database waits, and the advice names the key for a cache" verdict_is h2 shop_db \
  '.verdict == "stops" and (.advice | test("disposable"))'
check "so does a path in the long syntax" verdict_is h2 shop_long '.verdict == "stops" and .cause == "data"'
check "and what must not run twice" verdict_is h2 shop_once '.verdict == "stops" and (.advice | test("task stop"))'
check "a reader has no other node with its path" eventually 30 verdict_is h2 shop_reader \
  '.verdict == "stops" and (.reason | test("/srv/only"))'
check "a drain is refused" tell refuses 1 'nothing was changed' api node drain h2
check "with each reason" told 'shop_db would stay' 'shop_long would stay' 'shop_reader would stop'

echo "  -- a link is away"
fleet_cut h2
check "a service without data moves" eventually 40 runs_on shop_web h3
only_web_has_moved() { equal "$(c h3 containers list -q | wc -l)" 1; }
check "and nothing else" eventually 10 only_web_has_moved
check "for as long as the link is away" throughout 8 only_web_has_moved
check "status says how to end the wait" refuses 1 'shop_once.1 must not run twice' api status
fleet_heal h2
check "the database has its rows" has shop_db /www rows
check "and so has the path" has shop_long /data rows
check "the log has had one writer" eventually 10 has_had_writers app/shared.log 1

echo "  -- a move without room"
memory=$(api node inspect h3 -o json | jq -r .description.resources.memoryBytes)
most="$((memory * 6 / 10 / 1048576))M"
check "a database" create big --mount big:/data --reserve-memory "$most"
check "and a service that fills the other node" create ballast --reserve-memory "$most"
task=$(running big '.[0].id')
check "the move is refused" refuses 1 'big would not start on node' api volume move big
check "and has stopped nothing" equal "$(running big '.[0].id')" "$task"
api service delete big ballast >/dev/null 2>&1

echo "  -- the ways out"
fleet_cut h2
fleet_power_off h2
check "the node is down" eventually 30 node_is h2 DOWN
check "a deletion would forget what may still run" refuses 1 'must not run twice' api stack delete shop
check "a drain does not call that node free" refuses 1 'it is down' api node drain h2
for name in once shared; do
  check "task stop" api task stop "$(running "shop_$name" '.[0].id')"
  check "starts $name elsewhere" eventually 30 runs_on "shop_$name" h3
done
check "after the old writer" eventually 10 has_had_writers app/shared.log 2
check "volume release" api volume release /srv/long --yes
check "starts the writer of a path" has shop_long /data none
sed -i '/^  cache:/{n;s/}$/, x-warren: {disposable: true}}/}' "$(disk h1)/srv/shop/compose.yaml"
api stack deploy -c /srv/shop/compose.yaml shop --detach >/dev/null 2>&1
check "disposable starts a cache" eventually 30 runs_on shop_cache h3
check "the database still waits" runs_on shop_db h2
check "node remove says what it gives up" says 'without their anonymous volumes' api node remove h2 --force
check "and starts it" has shop_db /www none
fleet_down
