# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# The VOLUME of a disposable service holds back no drain or rebalance, asks for no protection, and ends in the trash.
use data
require "a cluster" data_cluster_up
# site KEYS [REPLICAS]
site() {
  compose h1:site "$(IMAGE=web:volume svc cache '' "replicas: ${2:-1}" "x-warren: {$1}")"
  deploy h1:site site
}
cache() { api volume list -o json | jq -r '.[] | select(.owner).name'; }
is_quiet() { status_holds '(.conditions // []) == [] and (tostring | test("no-backup") | not)'; }
nodes() { running site_cache '[.[].nodeId] | sort | join(" ")'; }
is_spread() { equal "$(nodes)" "h2 h3"; }

api node drain h3 >/dev/null
check "a service with a VOLUME" site ''
api node activate h3 >/dev/null
mark site_cache /www first
check "is asked for a backup" status_holds 'tostring | test("no-backup")'
task=$(running site_cache '.[0].id')
for key in backup standby; do
  check "disposable is refused beside $key" refuses 2 "asks for a $key" site "disposable: true, $key: true"
done
check "it becomes disposable" site 'disposable: true'
check "in the same container" equal "$(running site_cache '.[0].id')" "$task"
check "and is no longer asked" eventually 30 is_quiet
for key in backup standby; do
  check "its volume can get no $key" refuses 1 "remove 'disposable'" api volume update "$(cache)" --$key
done
check "an update" api service update site_cache --force
check "keeps the cache" has site_cache /www first

check "a drain" api node drain h2 --move-volumes
check "moves the service" eventually 30 runs_on site_cache h3
check "without its cache" has site_cache /www none
check "which is in the trash" eventually 30 is_in first h2:trash
check "and raises nothing" eventually 30 is_quiet

check "a second replica" site 'disposable: true' 2
api node activate h2 >/dev/null
check "a rebalance" api node rebalance
check "moves one of the two" eventually 60 is_spread
fleet_down
