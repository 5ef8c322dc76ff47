# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Three managers whose disks are all full: one has no inodes left, and one is XFS.
use full-disk
fleet_up h1 h2 h3
require "a disk with few inodes" make_disk h1 200M mkfs.ext4 -N 2000
require "one with XFS" make_disk h2 320M mkfs.xfs
require "and one with ext4" make_disk h3 150M mkfs.ext4
require "a cluster begins" starts h1 cluster init --node-id h1
for host in h2 h3; do
  require "$host joins" starts $host manager join --leader h1:8080 --node-id $host --token "$(api cluster join-token manager -q)"
done
require "with an image" load_image h1 h2 h3
write_app "if [ \$\$NODE = h1 ]; then $fills_inodes; else $fills_blocks; fi" \
  'deploy: {mode: global}
    environment: {NODE: "{{.Node.ID}}"}'
check "a container on each" project app up -d --wait
check "and another service" service web --replicas 3
sleep 12
for task in $(running app_leak '.[].id'); do api service exec --task "$task" app_leak -- sh -c 'echo >/tmp/go' </dev/null; done
for host in h1 h2 h3; do check "the disk of $host fills" eventually 120 is_full $host; done

all_named() { status_holds "[$disk_condition | .summary | select(test(\"largest: the files of container app_leak\"))] | length == 3"; }
check "status names each container" eventually 120 all_named
check "and counts files where inodes are short" status_holds "[$disk_condition.summary | test(\"h1 .*inodes.* files\\\\)\")] | any"
for API in h1 h2 h3; do
  check "$API refuses a new service" refuses 1 'is full, so only commands that stop or delete' service extra
  check "and serves logs" says 'leak has started' project app logs
  check "and df" says app_leak api df
done
for task in $(running web '.[].id'); do check "exec works" api service exec --task "$task" web -- ls /; done
leader=$(leader_id h1)
check "the leader's daemon stops" ends TERM "$leader"
check "and starts" starts "$leader" start
API=h1
check "a service is stopped" eventually 60 api service stop web --timeout 2m
check "and deleted" api service delete web
check "the advice works" follow_advice
check "the cluster is healthy" eventually 120 shows h1 ""
check "and takes changes" service web --replicas 3
