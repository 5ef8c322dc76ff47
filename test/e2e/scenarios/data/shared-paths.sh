# shellcheck shell=bash disable=SC2034,SC2154
# A path on a file system that two nodes share needs no node: its writers move with a drain, and survive a power cut.
use shared-storage
require "a cluster" shared_cluster_up h2 h3
mkdir -p "$EXPORT/app"
echo kept >"$EXPORT/app/marker"
compose h1:shop "$(writer db /srv/shared/app:/data '' 'x-warren: {standby: {failover: auto}}')" \
  "$(writer cron /srv/shared/app:/data)"
check "a deploy asks for no node" tell deploy_stack shop
check "and says why" told 'the same directory on nodes h2, h3' 'needs no copy'
check "the proof leaves no file" has_no_token
old=$(node_of shop_db)
new=$(other "$old")
check "both writers share a node" runs_on shop_cron "$old"

check "a drain" api node drain "$old"
check "moves the database" eventually 30 runs_on shop_db "$new"
check "and the other writer" eventually 30 runs_on shop_cron "$new"
check "after the old one has stopped" eventually 10 has_had_writers app/db.log 2
api node activate "$old" >/dev/null

check "the forecast promises a failover without a loss" eventually 60 \
  verdict_is "$new" shop_db '.verdict == "fails-over" and .writesAtStake == null'
fleet_cut "$new"
fleet_power_off "$new"
check "after a power cut the database writes again" eventually 90 has_had_writers app/db.log 3
check "as does the other writer" eventually 30 has_had_writers app/cron.log 3
check "with its data" has shop_db /data kept
check "and no write is reported as lost" claims_no_loss /srv/shared/app "$new"
fleet_down
