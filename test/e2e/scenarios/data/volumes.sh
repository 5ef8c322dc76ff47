# shellcheck shell=bash disable=SC2016
# Volumes on three hosts: what they start with, what pins a task, export and import, and removal.
use fleet probes
fleet_up h1 h2 h3
export API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only --node-down 4s
token=$(api cluster join-token worker -q)
VOLUME=/www "$E2E/../../scripts/web-image.sh" "$MACHINE/volume.tar" web:volume
for host in h2 h3; do
  require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"
  for image in web volume; do c $host images import "$MACHINE/$image.tar" >/dev/null; done
done
create() { api service create "$1" --image "${IMAGE:-web:demo}" --stop-timeout 0s --update-monitor 0s --restart-delay 200ms "${@:2}"; }

echo "  -- named volumes"
check "one is made on first use" create app --mount site:/www --mount type=volume,source=bare,target=/etc/x,nocopy --mount scratch:/tmp
check "with the image's files and mode" prints app 'cat /www/index.html; busybox stat -c %a /tmp' $'<h1>Hello from Warren</h1>\n1777'
home=$(node_of app) away=$(other "$home")
run app 'echo mine >/www/index.html'
check "a service that shares it runs there" create reader --mount site:/site:ro
check "and reads it" prints reader 'cat /site/index.html' mine
check "but cannot write" refuses 1 Read-only run reader 'echo >/site/x'
check "the list has node, users and size" grep -E "^site +$home +app,reader +[0-9.]+ ?KiB" <(api volume list)
check "an update stops first" says stop-first api service update app --force --plan
check "a volume on the other node" api volume create far --node "$away"
check "cannot be used with it" refuses 1 "is on node $away" create torn --mount site:/a --mount far:/b
check "a volume in use stays" refuses 1 'in use by services app, reader' api volume delete site
check "a bad name is refused" refuses 2 'is not valid' create bad --mount 'a b:/x'
check "each replica has its own" create each --replicas 2 --mount 'part-{{.Task.Slot}}:/data'
check "and a global service one on each node" create agent --mode global --mount state:/data
check "all are listed" equal "$(api volume list -o json | jq '[.[] | select(.name | test("^(part-[12]|state.*)$"))] | length')" 4
check "deleting a service lists them" says 'volume part-2 on node' api service delete each agent

echo "  -- export and import"
run app 'cd /www; busybox truncate -s 1G holes; busybox chown 33:33 holes; busybox ln -s index.html link'
data() { echo "/var/lib/warren/volumes/$(volume "$1" .dataId)/data"; }
on "$home" python3 -c 'import os, sys; os.setxattr(sys.argv[1], "user.note", b"kept")' "$(data site)/holes"
check "an export" api volume export site "$MACHINE/site.tar" --stop
check "is imported elsewhere" api volume import copy "$MACHINE/site.tar" --node "$away"
describe() { on "$1" python3 -c 'import os, sys; s = os.stat(p := sys.argv[1]); print(s.st_uid, s.st_blocks, os.getxattr(p, "user.note"))' "$2/holes"; }
check "with owners, holes and attributes" equal "$(describe "$away" "$(data copy)")" "33 0 b'kept'"
check "data is not overwritten" refuses 4 'has data already' api volume import copy "$MACHINE/site.tar"
head -c 3000 "$MACHINE/site.tar" >"$MACHINE/cut.tar"
check "an archive that is cut off is refused" \
  refuses 2 'nothing was imported' api volume import site "$MACHINE/cut.tar" --replace
check "and the volume is as it was" eventually 20 prints app 'cat /www/link' mine
check "a move takes along what is used with it" says "moved to $away: scratch" api volume move site --to "$away"
check "and their users" runs_on reader "$away"
check "the old node keeps nothing of them" equal "$(api volume list -o json | jq '[.[] | select(.unknown)] | length')" 0
head -c 5M /dev/urandom >"$MACHINE/random"
tar -C "$MACHINE" -c random | api volume import large - --node h2 >/dev/null 2>&1
ip netns exec "$FABRIC" tc qdisc add dev h3 root tbf rate 4mbit burst 32k latency 50ms
check "a move survives a link that it saturates" api volume move large --to h3
ip netns exec "$FABRIC" tc qdisc delete dev h3 root

echo "  -- anonymous volumes and pins"
IMAGE=web:volume check "a service with an image's volume" create cache --read-only
run cache 'echo first >/www/mark'
check "an update" api service update cache --env-add A=1
check "and a rollback" api service rollback cache
check "keep it" prints cache 'cat /www/mark' first
check "renewing" api service update cache --renew-anonymous-volumes
check "starts afresh" prints cache 'ls /www' $'cgi-bin\nindex.html'
lost=$(node_of cache) left=$(other "$lost")
check "a missing directory is made" create pinned --mount type=bind,source=/var/lib/warren/made/here,target=/data,create --constraint "node.id==$lost"
check "the constraint goes" api service update pinned --constraint-rm "node.id==$lost"
check "a database beside it" api volume create rows --node "$lost"
create db --mount rows:/data >/dev/null 2>&1
run db 'echo row >/data/table'
check "a drain is refused" refuses 1 'db would stay' api node drain "$lost"
check "a forced one says what stays" says 'db.1 stays' api node drain "$lost" --deadline 1m --force
check "an anonymous volume holds its task, too" runs_on cache "$lost"
check "leave is refused, and names the volumes" refuses 1 'rows' w "$lost" leave
api node activate "$lost" >/dev/null
fleet_cut "$lost"
check "a task waits for its node" eventually 30 says 'volume rows is there' api service ps db
check "and so does a pinned one" runs_on pinned "$lost"
check "and one with an anonymous volume" says "node $lost is down; it waits" api service ps cache
check "release asks first" refuses 1 'not confirmed' api volume release rows </dev/null
check "release" api volume release rows --yes
check "lets it start empty" eventually 30 prints db 'ls /data; echo end' end
check "pins are released, too" api service update pinned --release-pins
fleet_heal "$lost"
unknown_id() { api volume list -o json | jq -er --arg node "$lost" '.[] | select(.unknown and .name == "rows" and .nodeId == $node).id'; }
check "the old data is listed as unknown" eventually 40 unknown_id
check "prune leaves it" says 'Volume deleted: part-1' api volume prune --all --yes
check "it is adopted" api volume adopt "$(unknown_id)"
check "and the task has it again" eventually 30 prints db 'cat /data/table' row
check "--volumes deletes the anonymous ones" says 'was deleted' api service delete cache --volumes

echo "  -- options"
api volume create memory --opt type=tmpfs --opt device=tmpfs --opt o=size=1m >/dev/null
api volume create bound --node h2 --opt type=none --opt o=bind --opt device=/var/lib/warren/bound >/dev/null
api volume create share --opt type=cifs --opt device=//10.250.0.99/share --opt o=username=ann,password=s3cret >/dev/null
on h2 mkdir /var/lib/warren/bound
check "tmpfs and bind" create mounts --mount memory:/memory --mount bound:/www
check "are mounted" prints mounts 'busybox stat -fc %T /memory' tmpfs
check "and filled" on h2 test -e /var/lib/warren/bound/index.html
create remote --mount share:/share --detach >/dev/null
check "a mount that fails says so" eventually 60 says 'volume share' api service ps remote
shown() { api volume list -o json && api task list -o json && api volume inspect share && cat "${log:?}"/*.log; }
check "no password is shown" lacks s3cret shown

echo "  -- removal"
ends KILL "$lost"
on "$lost" sh -c 'rm /var/lib/warren/worker.sqlite*'
check "a node without its journal starts" starts "$lost" start
check "and has its data" eventually 30 prints db 'cat /data/table' row
path=$(data rows)
check "a forced leave names the volumes" says 'rows' w "$lost" leave --force
check "and leaves their data" equal "$(on "$lost" cat "$path/table")" row
check "their tasks wait" eventually 20 says 'which was removed' api service ps db
on "$left" sh -c 'rm -rf /var/lib/warren/made /var/lib/warren/bound && touch /var/lib/warren/notes'
ends TERM "$left"
check "reset names the volumes that it keeps" says 'the data of volume' w "$left" reset --yes
traces() { on "$left" sh -c '{ nft list tables; ip -br link; ps -eo comm=; } | grep -E "warren0|warren-|wireguard|containerd|httpd"; ls /var/lib/warren'; }
leaves_volumes() { equal "$(traces | xargs)" "notes volumes"; }
check "and leaves nothing else but the user's file" eventually 10 leaves_volumes
