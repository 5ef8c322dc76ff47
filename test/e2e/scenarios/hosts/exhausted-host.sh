# shellcheck shell=bash disable=SC2034,SC2016,SC2154
# suite: test-all
# A container without limits takes all memory of its machine, and another forks without end. Looking, stopping and
# deleting work.
use fleet probes
fleet_up h1
API=h1
# limit CONTROLLER FILE_OF_V1 FILE_OF_V2 VALUE: for the whole machine.
limit() {
  if cgroup_is_v2; then
    echo "$4" >"/sys/fs/cgroup/$FABRIC-h1/$3"
  else
    echo "$4" >"/sys/fs/cgroup/$1/$FABRIC-h1/$2"
  fi
}
check "the machine has 2 GiB" limit memory memory.limit_in_bytes memory.max 2G
check "and 6,000 process ids" limit pids pids.max pids.max 6000
require "a cluster begins" starts h1 cluster init --node-id h1
require "with an image" load_image h1
check "a site with a check" service web --publish 8081:80 --liveness 'exec:wget -qO- 127.0.0.1' --liveness-interval 1s
before=$(runs h1)
daemon=$(daemons h1)
is_usable() {
  api service ps "$1" && api service logs "$1" && prints web 'echo entered' entered &&
    on h1 curl -fsS -m 20 http://127.0.0.1:8081/ && api service stop "$1" && api service delete "$1"
}

check "a container takes all memory" service hog --detach --restart-delay 1s -- sh -c 'exec busybox tail /dev/zero'
was_killed() { api service ps hog -o json | jq -e 'any(.status.lastExit.code == 137)'; }
check "and is killed for it" eventually 180 was_killed
check "the node is usable" is_usable hog

check "a container forks without end" service bomb --detach -- \
  sh -c 'while :; do (while :; do sleep 600 & done) 2>/dev/null; busybox usleep 900000; done'
is_at_its_limit() { api stats bomb -o json | jq -e '.[0].processes | tonumber > 4000'; }
check "until its default limit" eventually 180 is_at_its_limit
check "the node is usable" is_usable bomb
check "the site was never restarted" still_run h1 "$before"
check "nor was the daemon" equal "$(daemons h1)" "$daemon"
