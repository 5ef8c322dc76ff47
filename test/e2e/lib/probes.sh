# shellcheck shell=bash disable=SC2154
# Looks at the cluster network from inside tasks, with the host's own programs. The scenario sets API to a host whose
# manager answers, and names each node like its host.
use fleet

api() { w "$API" "$@"; }

# service NAME OPTIONS...: a web server. It is ready when it answers.
service() { api service create "$1" --image web:demo --stop-timeout 1s --update-monitor 500ms "${@:2}"; }

# joins HOST: as a worker of the manager h1.
joins() { starts "$1" worker start --manager h1:8080 --node-id "$1" --token "$(api cluster join-token worker -q)"; }

load_image() {
  local node
  for node in "$@"; do api image load "$MACHINE/web.tar" --node "$node" || return 1; done
}

# running SERVICE FILTER: a jq filter over the service's running tasks.
running() {
  api service ps "$1" -o json | jq -r "[.[] | select(.status.state == \"TASK_STATE_RUNNING\" and .desiredState == \"DESIRED_STATE_RUNNING\")] | $2"
}
addresses() { running "$1" '.[].status.address' | sort | xargs; }
virtual_ip() { api service inspect "$1" -o json | jq -r .virtualIp; }

# inside HOST SERVICE COMMAND...: runs it in the network of the service's container on that host, with that container's
# resolv.conf. It needs no manager.
inside() {
  local host=$1 id
  id=$(c "$host" containers list -q "labels.\"warren.service\"==$2" | head -1)
  [ -n "$id" ] || { echo "$2 has no container on $host" >&2 && return 1; }
  inside_container "$host" "$id" "${@:3}"
}
inside_container() {
  # shellcheck disable=SC2016 # for the inner shell
  on "$1" nsenter "--net=/run/netns/warren0-$2" unshare --mount sh -c \
    'mount --bind "$0/resolv.conf" /etc/resolv.conf && mount --bind "$0/hosts" /etc/hosts && exec "$@"' "/var/lib/warren/tasks/$2" "${@:3}"
}

# resolves HOST SERVICE EXPECTED DIG-ARGUMENTS...
resolves() { equal "$(inside "$1" "$2" dig +short +tries=1 +time=2 "${@:4}" | sort | xargs)" "$3"; }

# status_of HOST SERVICE DIG-ARGUMENTS...: NOERROR, NXDOMAIN, SERVFAIL.
status_of() { inside "$1" "$2" dig +tries=1 +time=5 "${@:3}" | sed -n 's/.*status: \([A-Z]*\).*/\1/p'; }

reaches() { inside "$1" "$2" curl -fsS -m "${4:-3}" "http://$3/cgi-bin/whoami"; }

# answered_by HOST SERVICE TARGET NAMES: in 40 requests exactly these containers answer, and none fails.
answered_by() {
  # shellcheck disable=SC2016
  equal "$(inside "$1" "$2" sh -c 'for _ in $(seq 40); do curl -fsS -m 1 "$0" || { echo failed; break; }; done' "http://$3/cgi-bin/whoami" |
    sort -u | xargs)" "$4"
}

# has_path NODE PEER PATH [FILTER]
has_path() {
  api network peers --node "$1" -o json | tee /dev/stderr |
    jq -e ".[] | select(.peerId == \"$2\") | .path == \"PEER_PATH_$3\" and ${4:-true}" >/dev/null
}

# start_load HOST SERVICE URL RATE, then stop_load: no request may have failed.
start_load() {
  rm -f "$log/stop-load"
  inside "$1" "$2" python3 "$E2E/helpers/load.py" "$3" "$4" "$log/stop-load" >"$log/load.out" 2>&1 &
  load_pid=$!
  eventually 20 grep -q started "$log/load.out"
}
stop_load() {
  local status=0
  touch "$log/stop-load"
  wait "$load_pid" || status=$?
  cat "$log/load.out"
  return $status
}

# run SERVICE SCRIPT: in one of its containers.
run() { api service exec "$1" -- sh -c "$2" </dev/null; }
# prints SERVICE SCRIPT TEXT: the script prints exactly this text.
prints() { equal "$(run "$1" "$2")" "$3"; }
# prints_words SERVICE SCRIPT WORDS: the script prints these words, on one line or several.
prints_words() { equal "$(run "$1" "$2" | xargs)" "$3"; }
# names LIST-ARGUMENTS...: the names in that list, on one line.
names() { api "$@" -o json | jq -r '[.[] | .spec.name // .name] | join(" ")'; }

node_of() { running "$1" '.[0].nodeId'; }
# runs_on SERVICE NODE
runs_on() { equal "$(running "$1" '[.[].nodeId] | join(" ")')" "$2"; }
volume() { api volume inspect "$1" -o json | jq -r "$2"; }
# standby_is VOLUME FILTER: the jq filter holds for its standby's status.
standby_is() { api volume inspect "$1" -o json | jq -c .standbyStatus | tee /dev/stderr | jq -e "$2"; }

# status_holds FILTER [JQ-OPTIONS...]: the jq filter holds for the output of `status`, which exits with 1 while there
# is a condition. Plain `jq -e` would accept an empty output.
status_holds() { { api status -o json || true; } | tee /dev/stderr | jq -en "${@:2}" "input | $1"; }
