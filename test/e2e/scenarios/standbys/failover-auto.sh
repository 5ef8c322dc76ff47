# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# A volume with `failover: auto` loses its node in a power cut. Its service returns on the standby with no command.
# So does the VOLUME of an image, which only the key of its service covers.
use data failovers
VOLUME=/www "$E2E/../../scripts/web-image.sh" "$MACHINE/volume.tar" web:volume
fleet_up h1 h2 h3
mount_srv h1
require "a manager" starts h1 cluster init --node-id h1 --manager-only
token=$(api cluster join-token worker -q)
for host in h2 h3; do
  require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"
  for image in web volume; do c $host images import "$MACHINE/$image.tar" >/dev/null; done
done
# Both services start on h2.
api node drain h3 >/dev/null
compose h1:shop "$(svc db rows:/www '' 'ports: ["8088:80"]')" \
  "$(IMAGE=web:volume svc notes '' '' 'x-warren: {standby: {failover: auto, every: 2s}}')" \
  'volumes: {rows: {x-warren: {standby: {failover: auto, every: 2s}}}}'
check "a stack asks for automatic failover" api stack deploy -c /srv/shop/compose.yaml shop --timeout 2m
api node activate h3 >/dev/null
check "a row is written" mark shop_db /www copied
mark shop_notes /www noted
notes=$(api volume list -o json | jq -r '.[] | select(.owner).name')
check "and copied" awaits_copy shop_rows
check "as is the VOLUME" awaits_copy "$notes"
check "which can fail over" eventually 90 standby_is "$notes" .autoReady
check "a failover is possible" eventually 90 standby_is shop_rows .autoReady
old=$(node_of shop_db)
new=$(other "$old")
serves() { equal "$(on h1 curl -fsS -m 3 "http://$1:8088/marker")" "$2"; }

# A machine without power closes no connection.
fleet_cut "$old"
fleet_power_off "$old"
check "after a power cut the other node serves the row" eventually 120 serves "$new" copied
check "and the VOLUME" has shop_notes /www noted
check "and has the volume" equal "$(volume shop_rows .nodeId)" "$new"
check "status says from when the data is" eventually 30 has_condition failed-over 'as of 2'
check "the service takes writes" eventually 30 mark shop_db /www later

fleet_boot "$old"
check "the old node returns" starts "$old" start
check "and becomes the standby" eventually 120 has_standby shop_rows "$old"
check "it runs nothing" still_run "$old" ""
check "its port leads to the new data" eventually 60 serves "$old" later
check "its old data is kept" equal "$(api volume export shop_rows-superseded-1 - | tar -xO ./marker)" copied
