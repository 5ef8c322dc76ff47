# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# What counts as one directory, and what each kind of mount does on a shared file system without a standby.
use shared-storage
require "a cluster" shared_cluster_up h2 h3

echo "  -- different directories at one path"
for host in h2 h3; do
  mkdir -p "$FLEET/other-$host/app"
  echo "$host" >"$FLEET/other-$host/app/marker"
  mount_export $host "$FLEET/other-$host" /srv/other
  put $host local/marker same
done
compose h1:apart "$(svc app /srv/other/app:/data)"
check "two exports are not taken for one" refuses 1 'may be on node h2' deploy_stack apart
compose h1:apart "$(svc app /srv/local:/data)"
check "nor are two local copies" refuses 1 'may be on node h2' deploy_stack apart
mkdir -p "$EXPORT/nested/nested" "$EXPORT/nested/app"
echo outer >"$EXPORT/nested/app/marker"
mount_export h2 "$EXPORT" /srv/skewed
mount_export h3 "$EXPORT/nested" /srv/skewed
echo inner >"$EXPORT/nested/nested/marker"
compose h1:apart "$(svc app /srv/skewed/nested:/data)"
check "nor a directory and its subdirectory" refuses 1 'may be on node h2' deploy_stack apart
compose h1:apart "$(svc app '{type: bind, source: /srv/local, target: /data, x-warren: {standby: true}}')"
check "a path that is not shared gets no standby" refuses 1 'no other node shares' deploy_stack apart
check "no token is left" has_no_token

echo "  -- kinds of mounts"
mkdir -p "$EXPORT"/{long,bound,conf}
echo file >"$EXPORT/settings"
echo read >"$EXPORT/conf/marker"
compose h1:shop "$(writer short /srv/shared/short:/data)" \
  "$(writer long '{type: bind, source: /srv/shared/long, target: /data}')" "$(writer bound files:/data)" \
  "$(svc file /srv/shared/settings:/settings)" "$(svc reader /srv/shared/conf:/conf:ro)" \
  "$(svc web /srv/shared/uploads:/www 'replicas: 2')" "$(svc scaled /srv/shared/scaled:/www '' 'scale: 2')" \
  'volumes: {files: {driver_opts: {type: none, o: bind, device: /srv/shared/bound}}}'
check "a deploy" tell deploy_stack shop
check "says what a loss would do" told 'shop_short waits.*failover: auto' 'shop_long waits.*failover: auto'
check "and calls no data missing" lacks 'missing\|without that data\|left behind' cat "$log/told"
nodes_of() { equal "$(running "$1" '[.[].nodeId] | unique | length')" "$2"; }
check "deploy.replicas spreads" nodes_of shop_web 2
check "scale does not" nodes_of shop_scaled 1
all_run_on() {
  local name
  for name in short long bound file reader; do runs_on "shop_$name" "$1" || return 1; done
  runs_on shop_web "$1 $1" && runs_on shop_scaled "$1 $1"
}
api node drain h3 >/dev/null
check "a drain moves them all" eventually 60 all_run_on h2
api node activate h3 >/dev/null
for name in short long bound; do : >"$EXPORT/$name/$name.log"; done
check "the next drain" lacks stays api node drain h2
check "moves them all again" eventually 60 all_run_on h3
for name in short long bound; do check "$name has had one writer at a time" eventually 10 has_had_writers "$name/$name.log" 2; done
check "the file is the same" prints shop_file 'cat /settings' file
api node activate h2 >/dev/null
check "a path is not released while its node is up" refuses 1 'node drain h3' api volume release /srv/shared/short --yes

echo "  -- a power cut"
for name in short long; do
  check "the forecast says that the $name syntax waits" verdict_is h3 "shop_$name" \
    '.verdict == "stops" and (.advice | test("failover: auto"))'
done
fleet_cut h3
fleet_power_off h3
check "the replicas move" eventually 40 runs_on shop_web "h2 h2"
check "and the reader" has shop_reader /conf read
for name in short long; do check "the $name one waits" equal "$(writers_of "$name/$name.log" | wc -l)" 2; done
check "task stop gives the long one up" api task stop "$(running shop_long '.[0].id')"
check "which then moves" eventually 40 has_had_writers long/long.log 3
status_text() { api status || true; }
check "status calls no data missing" lacks 'is missing\|left behind\|without its' status_text
check "the node is not removed without a word on its writers" refuses 1 'turn it off' api node remove h3
api service scale shop_short=0 --detach >/dev/null && api service scale shop_short=1 --detach >/dev/null
has_two_writers() { equal "$(writers_of short/short.log | wc -l)" 2; }
check "scaling down and up does not end the wait" throughout 4 has_two_writers
check "the operator's word moves it" says 'with their data' api volume release /srv/shared/short --yes
check "to the other node" eventually 40 has_had_writers short/short.log 3
check "the node returns" boots_worker h3
check "and starts no second writer" throughout 8 has_had_writers short/short.log 3
check "its own writer goes on" eventually 30 has_had_writers bound/bound.log 3

echo "  -- a constraint"
check "a constraint moves a writer" api service update shop_short --constraint-add node.id==h3
check "after the old one has stopped" eventually 30 has_had_writers short/short.log 4

echo "  -- a local volume beside a shared path"
compose h1:mixed "$(writer db '/srv/shared/mixed:/data, own:/own')" "$(writer cron /srv/shared/mixed:/data)" 'volumes: {own: }'
require "a deploy" deploy_stack mixed
old=$(node_of mixed_db)
mark mixed_db /own kept
check "the volume moves" api volume move mixed_own
check "with its data" has mixed_db /own kept
check "and takes the path's other writer along" eventually 30 runs_on mixed_cron "$(other "$old")"
for name in db cron; do check "$name has had one writer at a time" eventually 10 has_had_writers "mixed/$name.log" 2; done

echo "  -- a bare mount point"
on h2 umount --lazy /srv/shared
check "is a condition" eventually 30 has_condition mount-unavailable "node h2, /srv/shared"
compose h1:bare "$(svc app /srv/shared/new:/data 'placement: {constraints: [node.id==h2]}')"
api stack deploy -c /srv/bare/compose.yaml bare --detach >/dev/null 2>&1
check "a new path below it waits" eventually 20 waits bare_app mounted
check "and is not created" equal "$(on h2 ls -A /srv/shared)" ""
mount_export h2
check "until the mount is back" eventually 40 runs_on bare_app h2
check "no token is left" has_no_token
fleet_down
