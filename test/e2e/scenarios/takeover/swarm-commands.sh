# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# The command lines of deploy scripts print the same on a real Swarm and on Warren, which the docker link reaches through
# DOCKER_HOST. A GELF receiver gets the same messages from both.
use swarm
fleet_up node1 node2 laptop
require "a Swarm runs" swarm_up node1 node2
laptop_up
require "and a registry" swarm_registry_up
push "$MACHINE/web.tar" box 1
script=$E2E/../comparison/swarm/run.sh
export TAG_REQUEST=$MACHINE/move-tag

# receive NAME ADDRESS PORT: the messages go to $log/NAME.gelf.
receive() {
  on laptop setsid "$E2E/helpers/gelf-receiver.py" "${@:2}" </dev/null >>"$log/$1.gelf" 2>&1 &
  disown
}
# record SIDE COMMAND...
record() {
  push "$MACHINE/web.tar" site latest '.Env += ["VERSION=1"]'
  "${@:2}" "$script" >"$log/$1.txt" 2>"$log/$1.stderr" &
  local run=$!
  while kill -0 $run 2>/dev/null; do
    [ ! -e "$TAG_REQUEST" ] || { push "$MACHINE/web.tar" site latest '.Env += ["VERSION=2"]' && rm "$TAG_REQUEST"; }
    sleep 0.5
  done
  wait $run
  head -n 4 "$log/both.gelf" | jq -S '
    ._container_name |= sub("[^.]*$"; "ID") | ._tag |= sub("@.*"; "") | ._image_name |= sub("@.*"; "")
    | (._container_id, ._image_id, ._created, .timestamp) |= type' >"$log/$1.messages"
  : >"$log/both.gelf"
}
receive both 0.0.0.0 12201
require "the commands run on Swarm" record swarm on node1
for host in node2 node1; do on $host docker swarm leave --force >/dev/null && docker_down $host; done

require "Warren runs on the same servers" owner cluster create prod me@node1 me@node2 --yes
for host in node1 node2; do
  on $host sh -c 'mkdir -p "$0" && echo "server = \"http://laptop:5000\"" >"$0/hosts.toml"' /etc/containerd/certs.d/laptop:5000
done
ln -s "$WARREN" "$MACHINE/laptop/bin/docker"
mkdir "$MACHINE/runner"
# A CI job's user, who has no context.
in_job() { on laptop env "PATH=$MACHINE/laptop/bin:$PATH" "HOME=$MACHINE/runner" "$@"; }
require "the commands run on Warren" record warren in_job DOCKER_HOST=ssh://me@node1
check "both print the same" diff -U2 "$log/swarm.txt" "$log/warren.txt"
check "Swarm has sent four messages" equal "$(jq -s length "$log/swarm.messages")" 4
check "and Warren the same ones" diff "$log/swarm.messages" "$log/warren.messages"

echo "  -- which cluster"
check "-H wins over DOCKER_HOST" says node2 in_job DOCKER_HOST=tcp://node2:2375 docker -H ssh://me@node1 node ls
check "another remote daemon is refused" refuses 1 'use ssh://' in_job DOCKER_HOST=tcp://node2:2375 docker node ls
check "and so is a context of Docker" refuses 1 DOCKER_CONTEXT in_job DOCKER_CONTEXT=prod docker node ls
check "also beside a context" refuses 1 'use ssh://' in_job "HOME=$MACHINE/laptop" DOCKER_HOST=tcp://node2:2375 docker node ls
check "warren docker reads it too" says node2 in_job DOCKER_HOST=ssh://me@node1 "$WARREN" docker node ls
check "and other commands do not" refuses 5 warren.sock in_job DOCKER_HOST=ssh://me@node1 "$WARREN" node list

echo "  -- a receiver that is absent, and then moves"
require "a service logs to a name that does not exist" owner service create lonely --image laptop:5000/box:1 \
  --log-driver gelf --log-address udp://sink:12202 --stop-timeout 1s \
  -- sh -c 'seq 300000; while sleep 0.2; do echo tick; done'
check "it is not blocked, and has its local log" eventually 30 says tick owner service logs --tail 1 lonely
first=$(on laptop hostname -I | cut -d' ' -f1)
second=${first%.*}.250
on laptop ip address add "$second/32" dev eth0
hosts=$(<"$FLEET/hosts")
for address in "$first" "$second"; do
  receive "$address" "$address" 12202
  printf '%s\n%s sink\n' "$hosts" "$address" >"$FLEET/hosts"
  check "its lines follow the name" eventually 40 grep -q tick "$log/$address.gelf"
done
