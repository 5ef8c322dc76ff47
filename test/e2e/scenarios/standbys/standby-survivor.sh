# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# Two machines, with the data on the only manager. After its loss the other goes on with the standby, as the guide
# about high availability says.
use data failovers backup-servers
fleet_up h1 h2
backup_password
require "a cluster" starts h1 cluster init --node-id h1
require "a worker" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
for host in h1 h2; do c $host images import "$MACHINE/web.tar" >/dev/null; done
api volume create rows --node h1 >/dev/null
check "a service has its data on the manager" create db --mount rows:/rows
check "another runs on the worker" create web --constraint node.id==h2
check "a standby" tell api volume update rows --standby --every 2s
check "says what it needs" told "backup of the cluster's state"
check "it is copied" eventually 60 has_standby rows h2
check "status asks for that backup" has_condition standby-needs-backup rows
check "a destination" api backup add nas "$FLEET/backups" --password-file "$FLEET/password" --schedule '0 0 29 2 *'
check "a backup" api backup run
check "ends the condition" eventually 10 has_no_condition standby-needs-backup rows
check "a row is written after the backup" mark db /rows newer
check "and copied" awaits_copy rows

running=$(runs h2)
fleet_power_off h1
API=h2
restore=(cluster restore --from "$FLEET/backups" --password-file "$FLEET/password")
check "a restore is refused while the worker runs" tell refuses 1 'cannot become the manager' api "${restore[@]}"
check "with the reason" told 'its daemon runs'
check "the worker stops" ends TERM h2
check "and becomes the manager" tell api "${restore[@]}"
check "the next step is named" told 'warren volume failover rows'
check "it starts" starts h2 start
check "its container has run on" eventually 30 still_run h2 "$running"
check "the volume fails over" eventually 60 api volume failover rows --yes --machine-is-off --timeout 2m
check "with the row that no backup has" has db /rows newer

fleet_boot h1
fleet_cut h1
check "the old manager boots without its link" starts h1 start
check "and runs the service on the old data" eventually 60 runs_containers h1 1
writer=$(runs h1 | cut -d' ' -f2)
fleet_heal h1
check "with the link it learns that it was replaced, and ends" eventually 120 is_off h1
check "having stopped that service" refuses 1 'No such process' on h1 kill -0 "$writer"
check "it is told to become a worker" refuses 3 'warren leave --force' on h1 timeout 20 "$WARREN" start
check "it leaves" w h1 leave --force
check "and joins as the runbook says" starts h1 worker start --manager h2:8080 --node-id h1 \
  --token "$(api cluster join-token worker -q)"
check "the cluster has it again" eventually 30 node_is h1 READY
check "and the service keeps its data" has db /rows newer
fleet_down
