# shellcheck shell=bash disable=SC2016,SC2154
# An edit and a reboot leave a database with its data. A service without data moves away and back, and loses no request.
# A disposable cache moves away too. A plain Compose container waits, and keeps its files.
use data
VOLUME=/www "$E2E/../../scripts/web-image.sh" "$MACHINE/volume.tar" web:volume
fleet_up h1 h2
mount_srv h1
require "a cluster begins" starts h1 cluster init --node-id h1 --node-down 5s
check "a worker joins" with_systemd_stub joins h2
for host in h1 h2; do
  for image in web volume; do c $host images import "$MACHINE/$image.tar" >/dev/null; done
done
site() { on h1 env -C /srv/site "$WARREN" compose "$@"; }
check "draining the only manager warns" says 'the managers have no quorum' api node drain h1
check "status names it" says 'Drained: h1' api status
app='  app: {image: web:demo, stop_grace_period: 0s, x-warren: {disposable: true}}'
compose h1:site "$app" "$(IMAGE=web:volume svc db '')"
check "two services" site up -d
check "run on the worker" equal "$(node_of site_app) $(node_of site_db)" "h2 h2"
compose h1:extra "$(IMAGE=web:volume svc cache '' '' 'x-warren: {disposable: true}')" \
  '  notes: {image: web:demo, stop_grace_period: 0s}'
check "as do a cache and a plain container" api stack deploy -c /srv/extra/compose.yaml extra
mark extra_cache /www cached
mark extra_notes /www noted
api node activate h1 >/dev/null
mark site_db /www rows

put h1 site/conf/marker first
compose h1:site "$app" "$(IMAGE=web:volume svc db './backups:/backups, ./conf:/conf:ro')"
check "the owner adds two paths, and deploys from the other node" site up -d
check "the database keeps the VOLUME of its image" has site_db /www rows
put h1 site/conf/marker second
check "a restart after an edit" site restart db
check "sends the file" has site_db /conf second
check "two clients" create client --replicas 2 --constraint node.id==h1 --network site_default

check "the load begins" start_load h1 client http://app/ 5
begin_shutdown h2
check "the worker shuts down" eventually 90 is_off h2
fleet_power_off h2
check "the service without data has moved" runs_on site_app h1
check "so has the cache" runs_on extra_cache h1
check "which starts empty" has extra_cache /www none
check "the node stays off until it would count as lost" eventually 60 node_is h2 DOWN
check "it is listed as rebooting" node_state_is h1 h2 rebooting
check "status reports the database" refuses 1 'service site_db is down while node h2 reboots' api status
fleet_boot h2
check "it boots" with_systemd_stub starts h2 start
check "and is ready" eventually 60 node_state_is h1 h2 ready
check "the database has its data" has site_db /www rows
check "and the plain container its files" has extra_notes /www noted
check "the old cache is in the trash" eventually 30 is_in cached h2:trash
check "without a warning" status_holds 'all(.conditions[]?; .kind != "data-left-behind")'
api service delete extra_cache extra_notes >/dev/null

check "a rebalance names what it holds back" says 'site_app.1 stays on h1' api node rebalance
check "and moves it on request" api node rebalance --single-replicas
check "to the worker" runs_on site_app h2
check "no request was lost" stop_load
fleet_down
