# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A join, a promotion, a demotion and a departure fail at each of their steps, beside one, two and three managers.
# Once the fault is over, the cluster takes a write.
use fleet probes servers held-restart
fleet_up h1 h2 h3 h4
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
manager_token=$(api cluster join-token manager -q)
worker_token=$(api cluster join-token worker -q)

writes() { api node label h1 "write=$RANDOM" --timeout 30s; }
has_roles() { equal "$(api node inspect h4 -o json | jq -r '"\(.roles | length) \(.state) \(.memberId != null)"')" "$1"; }
# Only a node with a session can list its images.
is_worker() { has_roles '1 NODE_STATE_READY false' && api image list --node h4; }
is_gone() { refuses 3 'does not exist' api node inspect h4; }
cut_off() { on h4 iptables -A INPUT -i eth0 -j DROP; }
heal() { on h4 iptables -F INPUT; }

require "h4 is a server with systemd" server h4
on h4 sh -ec 'touch /usr/bin/warren /lib/systemd/system/warren.service; mount --bind "$0" /usr/bin/warren' "$WARREN"
unit() { on h4 systemctl "$1" warren.service; }
own() { on h4 /usr/bin/warren "$@"; }
join() { own manager join --leader h1:8080 --token "$manager_token" --node-id h4 --manager-only --detach; }

check "a clock can be set wrong" clang -shared -fPIC -O2 -o "$log/clock-shift.so" "$E2E/clock-shift.c"

# joins_badly MANAGERS
joins_badly() {
  on h4 touch /run/never-ready
  check "a join that never gets ready fails" refuses 6 'has joined and stays' join
  on h4 rm /run/never-ready
  check "but the manager votes" eventually 30 voters_are h1 $(($1 + 1))
  check "and the cluster takes a write" writes
  unit stop
  cut_off
  check "without an answer a forced leave keeps its log" refuses 5 'may need its vote' own leave --force
  heal
  check "so does one whose clock is wrong" refuses 7 'may need its vote' \
    on h4 env "LD_PRELOAD=$log/clock-shift.so" CLOCK_SHIFT_SECONDS=-172800 /usr/bin/warren leave --force
  check "it starts again" unit start
  check "and the cluster takes a write" eventually 60 writes
  check "the advice takes it out" own leave --force
  check "which leaves the cluster as it was" eval "eventually 30 is_gone && voters_are h1 $1 && writes"
}

# changes_role_badly MANAGERS
changes_role_badly() {
  on h4 rm /var/lib/warren/daemon.log
  check "a worker joins" starts h4 worker start --manager h1:8080 --token "$worker_token" --node-id h4
  on h4 busybox httpd -p 7946 -h /run
  check "with its port taken it declines a promotion" refuses 1 'stays a worker' api node promote h4
  check "and works on" eventually 30 is_worker
  on h4 pkill -f 'httpd -p 7946'

  hold_role_change h4
  api node promote h4 --detach >/dev/null
  check "it restarts for a promotion" eventually 60 is_held h4
  on h4 busybox httpd -p 7946 -h /run
  release_role_change h4
  check "and is a worker again, since the port was taken meanwhile" eventually 60 is_worker
  check "without a manager's files" on h4 test ! -e /var/lib/warren/managers.json
  on h4 pkill -f 'httpd -p 7946'

  hold_role_change h4
  api node promote h4 --detach >/dev/null
  check "it restarts for another" eventually 60 is_held h4
  on h4 pkill -KILL -f 'warren start'
  release_role_change h4
  check "it is killed there, and the cluster takes a write" writes
  check "it starts again" starts h4 start
  check "and votes" eventually 60 voters_are h1 $(($1 + 1))

  hold_role_change h4
  api node demote h4 --detach >/dev/null
  check "it restarts for a demotion" eventually 60 is_held h4
  on h4 pkill -KILL -f 'warren start'
  release_role_change h4
  check "it is killed there, and the cluster takes a write" writes
  check "it starts again" starts h4 start
  check "as a worker" eventually 30 is_worker

  cut_off
  check "cut off, it does not leave" refuses 5 'no manager answers' own leave --timeout 5s
  heal
  check "afterwards it does" eventually 60 own leave
  check "which leaves the cluster as it was" eval "eventually 30 is_gone && voters_are h1 $1 && writes"
}

for managers in 1 2 3; do
  echo "  -- $managers in the cluster"
  if [ $managers != 1 ]; then
    require "a manager joins" starts h$managers manager join --leader h1:8080 --token "$manager_token" \
      --node-id h$managers --manager-only
    check "and votes" eventually 30 voters_are h1 $managers
  fi
  joins_badly $managers
  changes_role_badly $managers
done
