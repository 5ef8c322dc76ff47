# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Rule 1 of docs/design/data.md, same name, same data: deploys from several machines and checkouts.
use data
require "a cluster with two workers" data_cluster_up

echo "  -- an absolute path"
compose laptop:abs "$(svc db /srv/db:/d)"
check "the first deploy" tell deploy laptop:abs abs
home=$(node_of abs_db) away=$(other "$home")
check "says that it is new" told "/srv/db on node $home.*new"
mark abs_db /d abs
check "the list shows the path" listed ".path == \"/srv/db\" and .nodeId == \"$home\" and .services == [\"abs_db\"]"
check "deleting the stack names it" says "/srv/db on node $home is kept" api stack delete abs
# The other node is now the idle one, and the machine of the deploy.
create ballast --replicas 2 --constraint "node.id==$home" >/dev/null 2>&1
compose "$away:abs" "$(svc db /srv/db:/d)"
check "the same deploy says that it is kept" says "/srv/db on node $home, with its data" deploy "$away:abs" abs
check "and has the data" has abs_db /d abs
check "the other node got no directory" on "$away" test ! -e /srv/db
api stack delete abs >/dev/null 2>&1

put "$home" old/marker old
compose "$home:old-project" "$(svc db /srv/old:/d)"
check "a first deploy on the busy node that has the path" deploy "$home:old-project" old
check "runs there" has old_db /d old
put "$home" older/marker older
compose "$away:older-project" "$(svc db /srv/older:/d)"
check "and so does one from the other node" deploy "$away:older-project" older
check "with the data" has older_db /d older
api stack delete old older >/dev/null 2>&1
api service delete ballast >/dev/null 2>&1

compose laptop:pair "$(svc writer /srv/pair:/d)" "$(svc reader /srv/pair:/d:ro)" "$(svc inner /srv/pair/in:/d)" \
  "$(svc outer /srv:/d:ro)"
check "a writer and its readers" deploy laptop:pair pair
mark pair_writer /d pair
mark pair_inner /d inner
check "the reader sees what is written" has pair_reader /d pair
check "and so does one of the directory above" has pair_outer /d/pair pair
check "a path inside it is on that node" has pair_writer /d/in inner
api stack delete pair >/dev/null 2>&1

echo "  -- a relative path"
for checkout in h2:one h2:two h3:one laptop:one; do compose $checkout "$(svc db ./data:/d)"; done
check "deployed on a node" says "/srv/one/data on node h2" deploy h2:one rel
mark rel_db /d rel
check "it is the directory of that checkout" equal "$(on h2 cat /srv/one/data/marker)" rel
for checkout in h2:two h3:one laptop:one; do
  check "a deploy from $checkout says where the data is" says "/srv/one/data on node h2" deploy $checkout rel
  check "and keeps it" has rel_db /d rel
  api stack delete rel >/dev/null 2>&1
  check "also after the stack was deleted" deploy $checkout rel
  check "it has the data" has rel_db /d rel
done
put h3 one/data/marker local
check "a checkout with files of its own" tell deploy h3:one rel
check "is warned" told '^warning: .*not used.*--use-local \./data'
check "and changes nothing" has rel_db /d rel
check "--use-local" tell deploy h3:one rel --use-local ./data
check "says what it leaves behind" told '^warning: /srv/one/data on node h2 is left behind'
check "and uses the local files" has rel_db /d local
check "the earlier ones stay" is_in rel h2:path
check "a later deploy from elsewhere" deploy laptop:one rel
check "follows" has rel_db /d local

api stack delete rel >/dev/null 2>&1
on h3 rm -r /srv/one/data
check "after rm -r a deploy" tell deploy h3:one rel
check "warns" told '^warning: /srv/one/data on node h3 had data and is missing'
check "and starts afresh" has rel_db /d none
api stack delete rel >/dev/null 2>&1

echo "  -- a global service with a bind volume"
for host in h2 h3; do put $host device/marker "device-$host"; done
compose laptop:global "$(svc agent device:/d 'mode: global')" \
  'volumes: {device: {driver_opts: {type: none, o: bind, device: /srv/device}}}'
check "is deployed" deploy laptop:global global
markers() {
  for task in $(running "$1" '.[].id'); do api service exec --task "$task" "$1" -- cat /d/marker </dev/null; done |
    sort | xargs
}
check "and has the device on each node" equal "$(markers global_agent)" "device-h2 device-h3"
api stack delete global >/dev/null 2>&1

for host in h2 h3; do
  put $host "only-$host/marker" "only-$host"
  compose laptop:bound "$(svc db 'device:/d, ./files:/files')" \
    "volumes: {device: {driver_opts: {type: none, o: bind, device: /srv/only-$host}}}"
  put laptop bound/files/code text
  check "a bind volume of $host beside a copy from the laptop" deploy laptop:bound "bound-$host"
  check "is on the node of its device" has "bound-${host}_db" /d "only-$host"
  api stack delete "bound-$host" >/dev/null 2>&1
done

echo "  -- renames"
compose laptop:names "$(svc db rows:/d)" 'volumes: {rows: }'
deploy laptop:names names >/dev/null 2>&1
mark names_db /d rows
compose laptop:names "$(svc db tables:/d)" 'volumes: {tables: }'
left="^warning: volume names_rows on node $(node_of names_db) is left behind.*name: names_rows"
check "a volume is renamed: the dry run" tell deploy laptop:names names --dry-run
check "says what would be left, where, and the way back" told "$left"
check "the deploy" tell deploy laptop:names names
check "says the same" told "$left" 'names_tables.*new'
check "the service starts empty" has names_db /d none
compose laptop:names "$(svc db tables:/d)" 'volumes: {tables: {name: names_rows}}'
check "the way back" deploy laptop:names names
check "brings the data" has names_db /d rows

compose laptop:anonymous "$(IMAGE=web:volume svc cache '')"
deploy laptop:anonymous anonymous >/dev/null 2>&1
mark anonymous_cache /www cache
compose laptop:anonymous "$(IMAGE=web:volume svc store '')"
home=$(node_of anonymous_cache)
check "a service with an anonymous volume is renamed" tell deploy laptop:anonymous anonymous --prune
check "the deploy says what is left" \
  told "^warning: volume .* on node $home is left behind; it was /www of anonymous_cache"
check "and that stays" is_in cache "$home:volume"

compose laptop:below "$(IMAGE=web:volume svc db rows:/www/rows)" 'volumes: {rows: }'
check "a named volume below the image's VOLUME" tell deploy laptop:below below
check "the deploy says what is anonymous" told 'the rest of /www is in an anonymous volume'
api stack delete names anonymous below >/dev/null 2>&1

echo "  -- through a manager that does not lead"
check "h3 becomes a manager" api node promote h3
check "h1 still leads" equal "$(w h3 cluster info -o json | jq -r .leaderId)" h1
put h2 far/marker far
put h3 follower/data/marker near
compose h3:follower "$(svc far /srv/far:/d)" "$(svc near ./data:/d)" "$(svc named rows:/d)" 'volumes: {rows: }'
check "a deploy on its socket" tell w h3 stack deploy -c /srv/follower/compose.yaml --timeout 40s
check "says where the data is" told '/srv/far on node h2' '/srv/follower/data on node h3'
check "the path of the other node is found" has follower_far /d far
check "the relative path is that of the client's machine" has follower_near /d near
mark follower_named /d named
check "it deletes to the trash" w h3 stack delete follower --volumes
check "and undeletes" w h3 volume undelete follower_rows
check "the data" is_in named "$(volume follower_rows .nodeId):volume"
