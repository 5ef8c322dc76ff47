# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# A manager is replaced while it is cut off. When it learns that, it stops its tasks with data, and keeps the data.
use data
fleet_up h1 h2
require "a cluster" starts h1 cluster init --node-id h1
require "with an image" load_image h1
check "a service without data" create web
others=$(runs h1)
check "and a writer that takes its time to stop" create db --mount rows:/rows --stop-timeout 60s -- sh -c \
  'trap "echo stopping >/rows/marker; sleep 3; echo stopped >/rows/marker; exit" TERM; while :; do sleep 0.2; done'
marker=$(disk h1)/warren/volumes/$(volume rows .dataId)/data/marker
check "a backup of the state" api cluster backup "$log/state"

fleet_cut h1
check "the cluster is restored on another machine" w h2 cluster restore "$log/state" --node-id h2 --manager-only
check "and starts" starts h2 start
fleet_heal h1
check "the old manager tells its writer to stop" eventually 90 grep -q stop "$marker"
check "and crashes meanwhile" ends KILL h1
check "its next start is refused" refuses 3 'its tasks with data are stopped' on h1 timeout 60 "$WARREN" start
check "the writer has stopped cleanly, and its data stays" equal "$(cat "$marker")" stopped
has_no_writer() { finds_nothing on h1 pgrep -f 'trap "echo stop[p]ing'; }
check "it no longer runs" has_no_writer
check "the other task runs on" on h1 kill -0 "${others#* }"

check "the machine leaves" says 'the data of volume rows stays' w h1 leave --force
check "and joins as a worker" starts h1 worker start --manager h2:8080 --node-id old \
  --token "$(w h2 cluster join-token worker -q)"
check "the writer does not start again" has_no_writer
fleet_down
