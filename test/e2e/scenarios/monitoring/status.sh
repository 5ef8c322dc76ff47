# shellcheck shell=bash
# suite: test-all
# Real faults as `warren status` and /metrics show them, and the heartbeat with and without a quorum.
use alerts
fleet_up h1 h2 h3
require "a receiver listens" start_receiver h1
require "a cluster begins" starts h1 cluster init --node-id m1 --cni-subnet 10.99.0.0/24
join=(manager join --leader h1:8080 --token "$(w h1 cluster join-token manager -q)")
check "a manager joins" starts h2 "${join[@]}" --node-id m2 --cni-subnet 10.99.0.0/24
on h3 mount -t tmpfs -o size=400m,mode=0700 tmpfs /var/lib/warren
check "and one without containers" starts h3 "${join[@]}" --node-id m3 --manager-only
for host in h1 h2; do c $host images import "$MACHINE/web.tar" >/dev/null; done
create() { w h1 service create "$1" --image web:demo --stop-timeout 1s "${@:2}"; }
check "a service runs on each node" create web --mode global
check "and one with data" create db --mount data:/data --constraint node.id==m2
check "the cluster is healthy" eventually 60 shows h3 ""
w h1 status --watch >"${log:?}/watch" 2>&1 &
disown

echo "  -- at rest"
check "an alert" w h1 alert add json http://h1:8000/json/
check "a heartbeat" w h1 alert add beat http://h1:8000/beat/ --heartbeat
check "it is called" eventually 30 received beat 'length == 1'
index() { w h1 cluster info -o json | jq -r .commitIndex; }
sleep 10
before=$(index)
check "and again after a minute" eventually 90 received beat 'length == 2 and .[1].at - .[0].at >= 55'
check "nothing was written" equal "$(index)" "$before"

echo "  -- services"
create sick --detach --readiness tcp://:81 --readiness-interval 1s --readiness-retries 1 >/dev/null
create greedy --detach --memory 16MiB -- busybox dd if=/dev/zero of=/dev/null bs=64M count=1 >/dev/null
create job --detach --schedule @yearly -- sh -c 'exit 4' >/dev/null
w h1 service run job >/dev/null 2>&1 || true
check "each has its condition" eventually 90 shows h2 "job-failed out-of-memory unhealthy"
has_metric() { on h3 curl -fsS 127.0.0.1:9090/metrics | grep "$1"; }
check "the metrics have the same" eventually 20 has_metric '^warren_condition{.*kind="job-failed".*} 1'
w h1 service delete sick greedy job >/dev/null
check "until they are deleted" eventually 20 has_metric '^warren_conditions{severity="warning"} 0'

echo "  -- what only the nodes see"
on h1 sh -c 'cd /var/lib/warren && mkdir -p volumes && mount -t tmpfs -o size=1m tmpfs volumes &&
  fallocate -l 950k volumes/filler'
# A manager without containers has only its data directory.
# shellcheck disable=SC2016
on h3 sh -c 'cd /var/lib/warren && fallocate -l $(($(df -m --output=avail . | tail -1) - 40))m filler'
on h2 nft 'add table ip cut; add chain ip cut in { type filter hook input priority 0; };
  add rule ip cut in udp dport 51820 drop'
check "full disks, and both paths to a blocked mesh port" \
  eventually 120 shows h1 "disk-low disk-low mesh-broken mesh-broken"
on h1 umount /var/lib/warren/volumes
on h3 rm /var/lib/warren/filler
on h2 nft delete table ip cut
check "end when they are repaired" eventually 120 shows h1 ""

echo "  -- lost nodes"
fleet_power_off h2
check "a node is one condition" eventually 90 shows h1 "node-down quorum-at-risk"
check "which lists its services" fails 1 'services down: db; missing replicas: web' w h1 status
fleet_power_off h3
check "status works without a quorum" eventually 60 shows h1 "no-quorum node-down"
check "so does a watch" eventually 60 grep 'no quorum' "$log/watch"
lost=$(date +%s)
sleep 65
check "the heartbeat has stopped" received beat "all(.at < $lost)"
fleet_down
