#!/usr/bin/env bash
# upgrade.sh BINARY: upgrades a cluster of three managers and two workers from the newest release to BINARY, node by
# node, under write load. Needs root.
set -euo pipefail
COMPATIBILITY=$(cd "$(dirname "$0")" && pwd)
WARREN=$(readlink -f "${1:?usage: upgrade.sh BINARY}")
version=$(basename -a "$COMPATIBILITY"/releases/* | sort -V | tail -n 1)
released=$("$COMPATIBILITY/released-binary.sh" "$version")
# shellcheck source=test/compatibility/harness.sh
source "$COMPATIBILITY/harness.sh"
# shellcheck source=test/compatibility/standbys.sh
source "$COMPATIBILITY/standbys.sh"
# It defines the before_upgrade, with_* and after_upgrade functions: the checks for this release.
# shellcheck source=/dev/null
source "$COMPATIBILITY/releases/$version/upgrade.sh"

# Host hN runs manager mN (1 to 3) or worker wN (4 and 5). h6 and h7 join later. m1 runs no containers.
managers=(h1 h2 h3)
container_hosts=(h2 h3 h4 h5)

# install_on HOST old|new: replaces the host's binary, as an administrator would.
install_on() { mkdir -p "$MACHINE/bin/$1" && ln -f "$MACHINE/bin/warren-$2" "$MACHINE/bin/$1/warren"; }
# Replaces the function of fleet.sh.
program_on() { echo "$MACHINE/bin/$1/warren"; }
old_cli() { on "$1" "$MACHINE/bin/warren-old" "${@:2}"; }
new_cli() { on "$1" "$MACHINE/bin/warren-new" "${@:2}"; }
installed_cli() { on "$1" "$(program_on "$1")" "${@:2}"; }

leader() { installed_cli h1 cluster info -o json | jq -er '.leaderId | sub("^m"; "h")'; }
# has_voters HOST COUNT: the cluster has exactly COUNT managers, and all are healthy voters.
has_voters() {
  holds ".servers | length == $2 and all(.suffrage == \"SUFFRAGE_VOTER\" and .healthy)" installed_cli "$1" cluster info
}

# Creates services through each manager in turn, except the one that is being restarted.
write_load() {
  local number=0 host
  while [ ! -e "$log/stop" ]; do
    number=$((number + 1))
    host=${managers[number % 3]}
    (
      flock --nonblock 9 || exit 0
      if installed_cli "$host" service create "load-$number" --image web:demo --replicas 0 --label "number=$number" \
        --detach >/dev/null 2>"$log/write-error"; then
        echo "load-$number $number" >>"$log/acknowledged"
      else
        echo "load-$number through $host: $(cat "$log/write-error")" >>"$log/failed-writes"
      fi
    ) 9>"$log/$host.lock"
    sleep 0.1
  done
}
has_acknowledged() { [ "$(wc -l <"$log/acknowledged")" -ge "$1" ]; }
writes_continue() { eventually 60 has_acknowledged $(($(wc -l <"$log/acknowledged") + 3)); }

# Reads the manager's own replica, not the leader's.
has_every_write() {
  cp "$log/acknowledged" "$log/expected"
  installed_cli "$1" service list --stale -o json | jq -r '.[].spec | "\(.name) \(.labels.number)"' >"$log/stored" &&
    lacks_nothing "$log/expected" "$log/stored"
}

restart() {
  # The new daemon inherits the descriptor, so closing it would not release the lock.
  { flock 9 && ends TERM "$1" && starts "$1" start && flock --unlock 9; } 9>"$log/$1.lock" &&
    eventually 60 has_voters h1 3 && writes_continue
}
upgrade() { install_on "$1" new && restart "$1"; }

upgrade_worker() { in_mid_copy "$1 is upgraded" upgrade "$(host_of "$1")"; }

# move_leadership_to HOST...: restarts the leader, with the binary it has, until one of the hosts leads.
move_leadership_to() {
  local current
  for _ in {1..10}; do
    current=$(leader) || return 1
    [[ " $* " != *" $current "* ]] || return 0
    restart "$current" || return 1
  done
  echo "$current still leads"
  return 1
}

all_containers() {
  local host
  for host in "${container_hosts[@]}"; do runs "$host" | sed "s/^/$host /" || return 1; done
}
# The tasks of `web` and of the stack `shop`, which the upgrade must not touch.
watched_tasks() {
  installed_cli h1 task list --all -o json | jq -c 'map(select(.serviceName | test("^web$|^shop_"))) | sort_by(.id)[]
    | [.id, .nodeId, .desiredState, .status.state, .status.attempt, .status.pid]'
}
remember_tasks() { all_containers >"$log/containers" && tasks_before=$(watched_tasks); }
nothing_restarted() { lacks_nothing "$log/containers" <(all_containers) && equal "$(watched_tasks)" "$tasks_before"; }

# creates_probe CLI HOST NODE
creates_probe() {
  "$1" "$2" service create probe --image web:demo --constraint "node.id==$3" --stop-timeout 0s --timeout 2m \
    -- sh -c 'echo started; exec sleep 1000000'
}

# uses_probe CLI HOST: the service is reached through exec and logs, and deleted.
uses_probe() {
  equal "$("$@" service exec probe -- echo reached </dev/null)" reached &&
    "$@" service logs probe | grep started &&
    "$@" service delete probe
}

# runs_new_task CLI HOST NODE
runs_new_task() { creates_probe "$@" && uses_probe "$1" "$2"; }

updates_probe() {
  creates_probe new_cli h1 w4 &&
    says 'Service updated' new_cli h1 service update probe --env-add A=1 --update-monitor 0s --timeout 2m &&
    uses_probe new_cli h1
}

echo 'services: {app: {image: "web:demo", scale: 0}}' >"$MACHINE/idle.yaml"

# applies_file CLI
applies_file() { "$1" h1 apply -f - <<<'{"name": "idle", "image": "web:demo", "replicas": 0}'; }

# check_deploys_with_old_managers LABEL
check_deploys_with_old_managers() {
  local file=$MACHINE/idle.yaml
  check "$1: the new CLI applies a file" eventually 10 applies_file new_cli
  check "$1: deploys a stack" new_cli h1 stack deploy -c "$file" idle
  check "$1: and runs compose up" new_cli h1 compose -f "$file" -p idle up -d
  check "$1: so does the old CLI" old_cli h1 compose -f "$file" -p idle up -d
  check "$1: both store the same template" holds '.revision == "1"' new_cli h1 service inspect idle_app
}

check_old_manager_is_admitted() {
  require "an old manager joins" \
    starts h7 manager join --leader h1:8080 --node-id m7 --manager-only --node-down 2m --token "$manager_token"
  check "and votes" eventually 60 has_voters h1 4
  check "it has every write" eventually 60 has_every_write h7
  require "it leaves" old_cli h7 leave
  require "and is gone" eventually 60 holds 'all(.id != "m7")' new_cli h1 node list
  require "three managers vote" eventually 60 has_voters h1 3
}

section "a cluster of release $version"
mkdir "$MACHINE/bin"
cp "$released" "$MACHINE/bin/warren-old"
cp "$WARREN" "$MACHINE/bin/warren-new"
fleet_up h1 h2 h3 h4 h5 h6 h7
for host in h1 h2 h3 h4 h5 h6 h7; do install_on "$host" old; done
# A debug build on a busy machine can take longer to restart than the default --node-down allows.
require "m1 starts" starts h1 cluster init --node-id m1 --manager-only --node-down 2m
manager_token=$(old_cli h1 cluster join-token manager -q)
worker_token=$(old_cli h1 cluster join-token worker -q)
for n in 2 3; do
  require "m$n joins" starts h$n manager join --leader h1:8080 --token "$manager_token" --node-id m$n --node-down 2m
done
for n in 4 5; do
  require "w$n joins" starts h$n worker start --manager h1:8080 --token "$worker_token" --node-id w$n
done
for host in "${container_hosts[@]}"; do c "$host" images import "$MACHINE/web.tar" >/dev/null; done
require "three managers vote" eventually 60 has_voters h1 3
require "a service runs" old_cli h1 service create web --image web:demo --mode global --publish 8001:80 --timeout 2m
require "four hosts run a container" equal "$(all_containers | cut -d ' ' -f 1 | xargs)" "${container_hosts[*]}"
create_standbys w4 w5
before_upgrade
remember_tasks
: >"$log/acknowledged"
: >"$log/failed-writes"
write_load &
background_job=$!
require "writes are acknowledged" writes_continue

section "a new worker with old managers"
upgrade_worker w4
check "it runs a new task" runs_new_task old_cli h1 w4
check "the new CLI works against an old daemon" runs_new_task new_cli h1 w4
check "it waits for an update there" updates_probe
check_deploys_with_old_managers "old managers"
with_old_managers

section "the managers, the leader last"
last=$(leader)
followers=()
for host in "${managers[@]}"; do [ "$host" = "$last" ] || followers+=("$host"); done
for host in "${followers[@]}"; do
  require "$host is upgraded" upgrade "$host"
  require "$last leads" move_leadership_to "$last"
  with_mixed_managers "old leader"
done
require "an upgraded manager leads" move_leadership_to "${followers[@]}"
check_deploys_with_old_managers "new leader"
with_mixed_managers "new leader"
check "no container was restarted" eventually 30 nothing_restarted
require "$last is upgraded" upgrade "$last"

section "an old worker with new managers"
check "the new CLI deploys" eventually 10 applies_file new_cli
check "and so does the old one" applies_file old_cli
check "the old worker runs a new task" runs_new_task new_cli h1 w5
check "the old CLI works against a new daemon" runs_new_task old_cli h1 w4
with_old_worker
check_old_manager_is_admitted
check "no old node is a manager" \
  holds 'map(select(.roles | index("ROLE_MANAGER")).id) | sort == ["m1", "m2", "m3"]' new_cli h1 node list

section "the last worker"
upgrade_worker w5
with_new_workers
touch "$log/stop"
wait "$background_job"
background_job=''
for host in "${managers[@]}"; do
  check "$host has all $(wc -l <"$log/acknowledged") acknowledged writes" eventually 20 has_every_write "$host"
done
check "no write failed" equal "$(cat "$log/failed-writes")" ""

install_on h6 new
check "an upgraded manager joins" \
  starts h6 manager join --leader h1:8080 --node-id m6 --manager-only --node-down 2m --token "$manager_token"
check "the upgraded worker is promoted" new_cli h1 node promote w5
check "five managers vote" eventually 60 has_voters h1 5
check "no container was restarted" eventually 30 nothing_restarted

section "the upgraded cluster"
check_switchovers
after_upgrade
