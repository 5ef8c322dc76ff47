# shellcheck shell=bash disable=SC2154
# suite: test-all
# Changes of membership that meet a port in use, follow each other at once, or involve a damaged or unreachable manager.
use fleet
fleet_up h1 h2 h3 h4 h5
require "a cluster begins" starts h1 cluster init --node-id m1 --manager-only --node-down 4s --metrics-addr off
manager_token=$(w h1 cluster join-token manager -q) worker_token=$(w h1 cluster join-token worker -q)
for n in 2 3 4; do
  require "a worker joins" starts h$n worker start --manager h1:8080 --token "$worker_token" --node-id n$n --cni-subnet 10.99.0.0/24
  c h$n images import "$MACHINE/web.tar" >/dev/null
done
check "a service" w h1 service create web --image web:demo --replicas 3 --stop-timeout 1s --timeout 120s
before4=$(runs h4)

echo "  -- a port is in use"
check "another program on a worker listens where a manager would" on h4 busybox httpd -p 8080 -h /run
stays_worker() { exits_with 1 w h1 node promote n4 2>"$log/refused" && grep "stays a worker" "$log/refused"; }
check "that worker does not become one" stays_worker
check "its log says why" grep -q 'node.not-promoted.*another program listens there' "$log/h4.log"
check "and it is heard of again" eventually 20 node_role_is h1 n4 "worker ready"
check "its containers did not notice" eventually 20 still_run h4 "$before4"
ends TERM h4
check "with another address" starts h4 start --api-addr h4:8090
check "it becomes a manager" w h1 node promote n4
check "and a worker again" w h1 node demote n4
check "which is heard of" eventually 20 node_role_is h1 n4 "worker ready"
on h4 pkill -f 'httpd -p 8080'

echo "  -- demoted and promoted at once"
for node in n2 n3; do require "a worker becomes a manager" w h1 node promote $node; done
check "all three vote" eventually 10 voters_are h2 3
# It may notice nothing of it but that nobody knows its number any more.
for round in 1 2 3; do
  old=$(leader_id h1) && [ "$old" != m1 ] || old=n2
  host=${old/n/h} && before=$(runs "$host")
  blinks() { w h1 node demote "$old" && w h1 node promote "$old"; }
  check "a manager that is a worker for a moment only ($round)" blinks
  check "and all vote" eventually 20 voters_are h2 3
  check "its containers did not notice" eventually 20 still_run "$host" "$before"
done

echo "  -- a log is damaged"
loses() {
  if on h1 timeout 20 "$WARREN" start >"$log/lost" 2>&1; then return 1; fi
  grep -q "warren manager rejoin" "$log/lost" || { cat "$log/lost"; return 1; }
}
ends KILL h1
on h1 sh -c 'head -c 100 /dev/urandom | dd of=/var/lib/warren/raft/log.sqlite bs=1 seek=5000 conv=notrunc 2>/dev/null; rm -f /var/lib/warren/raft/log.sqlite-wal'
check "the manager does not come back" loses
check "but as another member" on h1 "$WARREN" manager rejoin
check "it starts" starts h1 start
check "it votes" eventually 20 voters_are h2 3

echo "  -- a manager advertises a wrong address"
launches h5 manager join --leader h2:8080 --token "$manager_token" --node-id m9 --manager-only --metrics-addr off --advertise-addr 192.0.2.9
reported() { equal "$(w h2 cluster info | grep -A 3 'ID: m9' | grep -c -e 'Suffrage: Nonvoter' -e 'Status: n')" 2; }
check "a manager that cannot be reached where it says does not vote, and is reported" eventually 20 reported
check "changes are made all the same" w h2 service create unharmed --image web:demo --replicas 0 --detach
check "it is removed" w h2 node remove m9 --force
ends KILL h5
fleet_down
