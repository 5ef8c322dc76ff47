# shellcheck shell=bash disable=SC2034,SC2154
# Warren does not guess which data is meant, and no drain or second stack parts a service from it.
use data
require "a cluster with two workers" data_cluster_up

echo "  -- a path with content on two nodes"
for host in h2 h3; do put $host db/marker "of-$host"; done
compose h2:old "$(svc db /srv/db:/d)"
check "the deploy is refused" tell refuses 1 'may be on' deploy h2:old old
check "with the candidates and the command" told 'h2 \([0-9].*B, modified 2.* h3 \(' 'adopt NODE:/srv/db --service old_db'
check "a mistyped path is refused" refuses 1 'lacks /srv/dbb' api volume adopt h3:/srv/dbb --service old_db
check "one is chosen" api volume adopt h3:/srv/db --service old_db
check "the deploy goes through" deploy h2:old old
check "with that data" has old_db /d of-h3

echo "  -- a second stack reads the first one's relative path"
for host in h2 laptop; do
  put $host "shop$host/data/marker" first
  compose "$host:shop$host" "$(svc db ./data:/d)"
  compose "$host:save$host" "$(svc job "'../shop$host/data:/d:ro'")"
  check "$host: the first is deployed" deploy "$host:shop$host" "shop$host"
  check "$host: and the second" deploy "$host:save$host" "save$host"
  mark "shop${host}_db" /d second
  check "$host: it sees what is written later" has "save${host}_job" /d second
  check "$host: through the first one's record" listed ".services | index(\"shop${host}_db\") and index(\"save${host}_job\")"
done

echo "  -- a database whose only storage is its image's VOLUME"
compose laptop:pg "$(IMAGE=web:volume svc db '')" "$(svc side '' '' "command: [sleep, '3600'], network_mode: 'service:db'")"
check "it is deployed, with a sidecar" deploy laptop:pg pg
mark pg_db /www rows
home=$(copies rows) && home=${home%:*}
check "its node is drained" tell api node drain "$home" --timeout 30s --force
check "which says that it stays" told 'pg_db.1 stays and keeps running' 'pg_side.1 stays'
check "with its data" has pg_db /www rows
check "the node is activated" api node activate "$home"
check "and lost" ends KILL "$home"
check "and counts as down" eventually 30 node_is "$home" DOWN
check "the database waits" throughout 2 runs_on pg_db "$home"
check "a constraint excludes that node" api service update pg_db --constraint-add "node.id!=$home" --detach
check "the database starts elsewhere, empty" has pg_db /www none
way_back() { api status -o json | jq -er '.conditions[] | select(.kind == "data-left-behind").nextStep' || true; }
names_way_back() { way_back | grep '^to get it back'; }
check "status names the way back first" eventually 20 names_way_back
earlier=$(way_back | grep -oP 'volume adopt \K[^ ;]+')
check "the constraint goes" api service update pg_db --constraint-rm "node.id!=$home" --detach
check "the node returns" starts "$home" start
check "the way back is taken" eventually 20 api volume adopt "$earlier"
check "and the rows are there" has pg_db /www rows
check "with the sidecar beside them" eventually 30 run pg_side true
