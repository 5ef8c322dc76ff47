# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# The Docker API in a task on a worker: what it shows, restarts of the daemon, and a reboot without managers.
use fleet probes
fleet_up h1 h2 h3
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
token=$(api cluster join-token worker -q)
for host in h2 h3; do require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"; done
load_image h2 h3 >/dev/null
check "a service on one worker" service web --constraint node.id==h3 --label tier=front --env PASSWORD=hunter2
check "a client on the other" service proxy --constraint node.id==h2 --docker-api --stop-timeout 0s

pid() { c h2 tasks list | awk '$3 == "RUNNING" { print $2 }'; }
# ask PATH [CURL-OPTIONS...]: through the container's own mount of the socket.
ask() { on h2 curl -sS -m 20 --unix-socket "/proc/$(pid)/root/var/run/docker.sock" "${@:2}" "http://docker$1"; }
sees_web() { equal "$(ask /v1.44/tasks | jq -r '.[] | select(.NodeID == "h3") | .NetworksAttachments[].Addresses[]')" "$address/32"; }
catalog_rows() { journal_rows "$1" catalog; }
address=$(addresses web)

check "it sees the task of the other node" sees_web
check "with its image's port" equal "$(ask '/containers/json?filters=%7B%22label%22:%5B%22tier%22%5D%7D' | jq -c '[.[].Ports[].PrivatePort]')" '[80]'
check "and itself by its host name" says '"Name":"/proxy.1.' ask /containers/proxy-1/json
check "but not its environment" lacks hunter2 ask /services
check "nor does its node store that" finds_nothing on h2 sh -c 'grep -a hunter2 /var/lib/warren/worker.sqlite*'
check "a write is refused" says 'read-only' ask /services/create -d '{}'
check "the other worker has no catalog" equal "$(catalog_rows h3)" 0
check "a manager answers its administrators" says '"Name":"web"' on h1 curl -sS --unix-socket /run/warren/docker.sock http://docker/services
check "and nobody else" equal "$(on h1 stat -c %a /run/warren/docker.sock)" 660

# The stream lasts until the daemon is killed below. Its headers show that it has begun.
ask /events -N -m 300 -D "$log/headers" >"$log/events" 2>/dev/null &
require "a client follows the events" eventually 60 grep -q 200 "$log/headers"
api service update web --force >/dev/null 2>&1
saw_update() { equal "$(jq -r .Action "$log/events" | sort | xargs)" "destroy die start"; }
check "an update starts a container, and ends and removes the old one" eventually 60 saw_update
address=$(addresses web)

before=$(pid)
ends KILL h2
sees_web >"$log/waiting" 2>&1 &
asker=$!
starts h2 start
check "a request waits while the daemon restarts" wait $asker
check "and the container is the same" equal "$(pid)" "$before"
ends KILL h2
on h2 sh -c 'kill -9 "$(cat /run/warren/warren0.docker/pid)"'
starts h2 start
check "when the socket is lost as well, a new container has a new one" eventually 30 sees_web

fleet_cut h2
fleet_power_off h2
fleet_boot h2
launches h2 start
check "it answers after a reboot with no manager in reach" eventually 60 sees_web
fleet_heal h2
check "the client is deleted" api service delete proxy
has_nothing() { equal "$(catalog_rows h2)" 0 && finds_nothing on h2 pgrep -f 'sleep infinit[y]'; }
check "and its node keeps neither catalog nor socket" eventually 10 has_nothing
