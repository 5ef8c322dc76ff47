# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# One-off commands on another node than their client, and a job that is started by hand.
use fleet probes
fleet_up h1 h2
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
require "a worker joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
check "a service has data there" service web --constraint node.id==h2 --mount data:/data --env A=1
api service exec web -- sh -c 'echo kept >/data/file' </dev/null

one_off() { api service run --rm "$@"; }
has_runs() { equal "$(api service ps "$1" --all -o json | jq -r '.[] | select(.run) | .status.state[11:]' | xargs)" "$2"; }
check "a run has its data, overrides and status" refuses 7 'kept 1 2 /data 5' \
  one_off -e B=2 -w /data -u 5 --entrypoint 'sh -c' web 'echo $(cat file) $A $B $PWD $(busybox id -u); exit 7' </dev/null
head -c 3000000 /dev/urandom >"$log/bytes"
check "bytes pass unchanged" equal "$(one_off web cat <"$log/bytes" | cksum)" "$(cksum <"$log/bytes")"
check "a missing program gives 127" refuses 127 nothing one_off web nothing </dev/null
check "it gets a terminal" refuses 3 /dev/pts/0 \
  on h1 script -qec "$WARREN service run --rm web sh -c 'busybox tty; exit 3'" /dev/null </dev/null
check "nothing is kept" has_runs web ""

second=$(api service run -d -p 8099:80 web)
check "a detached run serves its own port" eventually 10 says web-run- on h1 curl -fsS -m 2 h2:8099/cgi-bin/whoami
check "and none of the service's traffic" answered_by h2 web web web-1
check "it is stopped" api task stop "$second"

# signalled SIGNAL: the client gets it once the command runs.
signalled() {
  on h1 bash -c 'exec 3< <(exec "$0" service run web sh -c "trap \"exit 9\" TERM; echo up; sleep 99 & wait" </dev/null)
    read -r _ <&3; kill "-$1" $!; wait $!; echo $?' "$WARREN" "$1"
}
check "a signal is passed on" equal "$(signalled TERM)" 9
signalled KILL >/dev/null
check "a run ends with its client" eventually 15 has_runs web "FAILED FAILED SHUTDOWN"

cat >"$MACHINE/job.yaml" <<'YAML'
services:
  job:
    image: web:demo
    command: [sh, -c, 'trap "exit 0" TERM; echo working; sleep 99 & wait']
    x-warren: {schedule: "0 3 29 feb *", time_zone: Europe/Berlin, job_timeout: 1s}
YAML
check "a job is deployed" api stack deploy -c "$MACHINE/job.yaml" s
check "and has its next time" says '02-29T02:00:00Z' api service list -o json
check "its run times out" refuses 1 'timed out after 1s' api service run s_job </dev/null
check "and is the only one" has_runs s_job FAILED
check "with its log" says working api service logs s_job
