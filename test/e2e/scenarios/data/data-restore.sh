# shellcheck shell=bash disable=SC2154
# suite: test-all
# The state is restored while the node to which data has gone since is off. Each wait is ended as Warren advises.
use data
require "a cluster with two workers" data_cluster_up

compose h2:shop "$(svc db /srv/db:/d)"
check "a stack with a path" deploy h2:shop shop
mark shop_db /d old
for name in steady updated; do
  check "a volume for $name" create $name --mount $name:/d --constraint node.id==h2
  mark $name /d $name
done
check "a backup" api cluster backup "$log/backup"
steady=$(running steady '.[0].id')

api service update updated --force >/dev/null 2>&1
put h3 db/marker new
compose h2:shop "$(svc db /srv/db:/d 'placement: {constraints: [node.id==h3]}')"
check "the path is moved with a constraint" says '/srv/db on node h2 is left behind' deploy h2:shop shop
compose h3:notes "$(svc db ./data:/d)"
check "a stack that the backup lacks" deploy h3:notes notes
mark notes_db /d notes
fleet_power_off h3
check "the backup is restored" restore "$log/backup" m2

is_incomplete() { { api status -o json || true; } | jq -e "any(.conditions[]?; .kind == \"restore-incomplete\") == $1"; }
# offered SERVICE: the arguments of the command that its waiting task offers.
offered() {
  api service ps "$1" -o json | jq -r '.[].dataFindings[]? | select(.remedy == "REMEDY_ADOPT").text | sub(".*warren "; "")'
}
check "the path's task waits for the node" eventually 90 waits shop_db 'h3 may have newer data'
check "and so does one that was replaced since" eventually 20 waits updated 'h3 may have newer data'
check "status says so" is_incomplete true
check "a container of the backup goes on" equal "$(running steady '.[0].id')" "$steady"
put laptop notes/data/marker laptop
compose laptop:notes "$(svc db ./data:/d)"
check "a deploy does not put its files in the place of newer data" refuses 1 'h3 may have newer data' deploy laptop:notes notes
read -ra command < <(offered updated)
check "the offered command is accepted" api "${command[@]}"
check "and starts that task with its data" has updated /d updated

boot h3
check "the node returns" starts h3 start
check "the path follows its newest note" has shop_db /d new
check "the older files stay" is_in old h2:path
check "the other stack is deployed again" deploy laptop:notes notes
check "and has its data" has notes_db /d notes
check "the restore is over" eventually 20 is_incomplete false
