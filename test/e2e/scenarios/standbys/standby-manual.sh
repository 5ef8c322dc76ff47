# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A stack with a volume, a directory and a file fails over by command. Nothing afterwards returns to the old data.
use data failovers
write() { run shop_db "for file in /v/marker /d/marker /f; do echo $1 >\$file; done"; }
# holds NODE TEXT
holds() { runs_on shop_db "$1" && prints shop_db 'echo $(cat /v/marker /d/marker /f)' "$2 $2 $2"; }
old=shop_rows-superseded-1

require "a cluster begins" data_cluster_up
compose h2:shop "$(svc db 'rows:/v, ./data:/d, ./state.json:/f')" 'volumes: {rows: {}}'
put h2 shop/state.json seed
check "a stack is deployed on h2" deploy h2:shop shop
write copied
check "it gets a standby" api volume update shop_rows --standby --every 1h --failover manual
check "which is copied" eventually 90 has_standby shop_rows h3
echo 'a password for tests' >"$FLEET/password"
mkdir "$FLEET/backups"
check "a destination is added" api backup add local "$FLEET/backups" --password-file "$FLEET/password"
check "and gets a backup" api backup run
run shop_db 'echo mistake >/d/marker'
api volume update shop_rows --every 2h >/dev/null 2>&1
standby_markers() {
  on h3 find /var/lib/warren/volumes -maxdepth 5 -path '*.replica/incoming/*/data/marker' -exec cat {} +
}
check "the standby gets a mistake" eventually 60 says mistake standby_markers
check "the path is restored" api backup restore ./data --alone --yes
check "which renews the standby" eventually 60 lacks mistake standby_markers
check "the service runs again" eventually 60 holds h2 copied
write lost
api cluster backup "$FLEET/before" >/dev/null 2>&1

echo "  -- a directory is lost"
api service stop shop_db >/dev/null
mv "$(disk h2)"/srv/shop/data{,.away}
check "a deploy points to the standby" says 'to use its standby' deploy h2:shop shop --dry-run
check "and so does a release" refuses 1 'to use its standby' api volume release ./data --yes
mv "$(disk h2)"/srv/shop/data{.away,}
check "the service starts when it is back" api service start shop_db

echo "  -- the node is lost"
fleet_power_off h2
check "status says why it waits" eventually 60 has_condition not-failed-over 'is manual'
check "a restore points to the standby" refuses 1 'has a standby' api backup restore shop_rows </dev/null
check "the command has to be told that the machine is off" refuses 1 'has no fence' api volume failover ./data --yes
check "it says what is lost, and asks" refuses 1 'will be lost' api volume failover ./data --machine-is-off </dev/null
check "it fails over once that is confirmed" tell api volume failover ./data --yes --machine-is-off --timeout 2m
check "and says what became of the path and the old data" told "\./data is now a directory of Warren's" "export $old"
check "the service has the copy" eventually 30 holds h3 copied
check "status says from when it is" has_condition failed-over 'as of 2'
write new

echo "  -- the node returns"
boot h2
check "it starts" starts h2 start
check "and gets the new standby" eventually 90 has_standby shop_rows h2
task=$(running shop_db '.[0].id')
check "a deploy from the old directory says that it is not used" says 'has failed over' deploy h2:shop shop
check "and restarts nothing" equal "$(running shop_db '.[0].id')" "$task"
check "nor changes the data" holds h3 new
compose h2:other "$(svc reader '/srv/shop/data:/d:ro')"
check "a mount of the old directory gets a warning" says 'has failed over' deploy h2:other other --dry-run
check "the stack is deleted" api stack delete shop
check "and deployed again" deploy h2:shop shop
check "with its data" eventually 30 holds h3 new
check "a prune" api volume prune --all --yes
check "leaves the old data, with the lost write" equal "$(api volume export $old - | tar -xO ./marker)" lost

echo "  -- a state from before the failover"
check "is restored" restore "$FLEET/before" h1
check "the promoted data is found" eventually 90 holds h3 new
check "and has a standby" eventually 90 has_standby shop_rows h2
write newest
check "it switches back" api volume failover shop_rows --timeout 2m
check "with all writes" eventually 30 holds h2 newest
fleet_down
