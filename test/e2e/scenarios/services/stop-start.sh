# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# Stop, start, restart and kill on a worker, a reboot without managers in between, and rebalancing.
use fleet probes
fleet_up h1 h2
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
check "with two replicas" service web --replicas 2
require "a worker joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
check "and says that rebalancing would help" grep 'warren node rebalance' "$log/h2.log"
check "the plan moves one" eventually 20 says 'web.1 would move from h1 to h2' api node rebalance --dry-run
second=$(running web '.[1].id')
check "it moves" api node rebalance
check "and the other stays" equal "$(running web '.[0].nodeId + .[1].id')" "h2$second"
api service delete web >/dev/null 2>&1

has_started() { equal "$(run db 'busybox wc -l </starts') $(running db '.[0].id')" "$1 $task"; }
check "a service on the worker" service db --constraint node.id==h2 --mount type=volume,source=data,target=/data \
  -- sh -c 'echo >>/starts; echo hello; sleep 999'
task=$(running db '.[0].id')
check "restarts" api service restart db
check "in its task, with its files" has_started 2
check "it stops" api service stop db
check "so that nothing runs" equal "$(runs h2)" ""
check "and keeps its logs" says hello api service logs db
check "an export leaves the task alone" api volume export data "$MACHINE/data.tar" --stop
fleet_power_off h2
fleet_boot h2
fleet_cut h2
: >"$log/h2.log"
launches h2 start
check "the worker boots without managers" eventually 60 grep -q worker.recovered "$log/h2.log"
fleet_heal h2
check "it starts on request" api service start db --timeout 1m
check "and not before" has_started 3
check "it is killed" api service kill db
check "and stays down" equal "$(api service ps db -o json | jq -c '.[].status | [.stopped, .lastExit.code]')" '[true,137]'
check "an update says that it is stopped" says 'db is stopped' api service update db --env-add A=1
check "nothing is copied into the outdated task" refuses 1 'is replaced' api service cp /etc/hostname db:/name
check "and takes effect at the start" api service start db
check "in a new task" equal "$(run db 'echo $A $(busybox wc -l </starts)')" "1 1"
check "a server is not made a job" refuses 2 'cannot become' api service update db --schedule @daily
api service run -d db -- sleep 999 >/dev/null
check "an export does not kill a run" refuses 1 'a run of db uses it' api volume export data "$MACHINE/two.tar" --stop
check "it is deleted" api service delete db
no_layers() { equal "$(c h2 snapshots list | grep -c Active)" 0; }
check "with its files" eventually 10 no_layers
