# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Runs with slow and silent clients, lost daemons and a power cut, and a schedule in real time.
use fleet probes
fleet_up h1 h2
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
require "a worker joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
check "a service there" service web --constraint node.id==h2 --mount data:/data --publish 8099:80,mode=mesh
check "and a job" service tick --constraint node.id==h1 --schedule '* * * * *' --mount type=volume,target=/own \
  -- sh -c 'echo >>/own/runs; echo run $(busybox wc -l </own/runs)'
check "a wrong time zone is refused" refuses 2 'time zone' api service update tick --time-zone Europe/Nowhere
check "and so are replicas" refuses 2 'one replica' api service scale tick --replicas 2

one_off() { api service run "$@" </dev/null; }
states() { api service ps "$1" --all -o json | jq -r '.[] | select(.run) | .status.state[11:]'; }
last_state() { states web | sed -n 1p; }
last_is() { equal "$(last_state)" "$1"; }
check "a run reaches its service by name" equal "$(one_off web busybox wget -qO- http://web/cgi-bin/whoami)" web-1
for size in 300000 30000000; do
  check "a slow reader gets all $size bytes" \
    equal "$(one_off --rm web busybox head -c $size /dev/zero | (sleep 14 && wc -c))" $size
done
unread() { api service run --rm web sh -c 'sleep 1; echo done; exit 4' </dev/zero; }
check "input that is not read holds nothing up" refuses 4 'done' unread
check "a run has an anonymous volume" one_off --rm -v /scratch web sh -c 'echo >/scratch/file'
no_scratch() { api volume list -o json | jq -e 'all(.[]; .name | startswith("web.run") | not)'; }
check "which goes with it" eventually 15 no_scratch

check "the service's port is refused" refuses 4 taken one_off --service-ports web
check "until it is stopped" api service stop web
task=$(one_off -d --service-ports web)
check "then the run has it" eventually 10 says web-run- on h1 curl -fsS -m 2 h2:8099/cgi-bin/whoami
api task stop "$task" >/dev/null

counted='echo >>/data/starts; busybox sync; echo up; sleep 999'
for host in h1 h2; do
  refuses 5 'was lost' one_off web sh -c "$counted" &
  client=$!
  check "an attached run" eventually 30 last_is RUNNING
  ends KILL $host
  code=0
  wait $client || code=$?
  check "tells of the loss of $host" equal $code 0
  check "which comes back" starts $host start
  check "and the run is over" eventually 40 still_run h2 ""
  eventually 40 lacks RUNNING last_state
done
task=$(one_off -d web sh -c "$counted")
check "a detached run" eventually 30 says up api task logs "$task"
fleet_power_off h2
fleet_boot h2
check "loses its power" starts h2 start
check "and fails" eventually 40 last_is FAILED
check "none was started twice" equal "$(one_off web sh -c 'busybox wc -l </data/starts')" 3

# Its client is suspended, and is killed once the run has ended.
on h1 bash -c 'exec 3< <(exec "$0" service run web sh -c "echo up; sleep 999" </dev/null)
  read -r _ <&3; kill -STOP $!; until [ -e "$1" ]; do sleep 1; done; kill -KILL $!' "$WARREN" "$log/ended" &
check "a run with a silent client" eventually 30 last_is RUNNING
check "is stopped" eventually 90 last_is FAILED
touch "$log/ended"

check "the job's runs share their data" eventually 70 says 'run 2' api service logs tick
check "and ended well" says COMPLETE states tick
for name in web tick; do check "$name is deleted" api service delete $name; done
check "with all runs" equal "$(c h1 containers list -q)$(c h2 containers list -q)" ""
