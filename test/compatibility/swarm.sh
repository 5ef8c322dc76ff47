# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release and out, and fleet.sh sets log
# The Swarm: the seventh cluster in the fixtures of 0.8.0 and later. Like the server (server.sh) it is one machine, which
# is also a Swarm. The takeover of the stack `forum` (files/swarm) was killed during its deploy: Swarm's service is
# stopped, the volume is copied, and Warren's container has written to the copy. The fixtures have Docker's files.

has_swarm() { [ -d "$release/files/swarm" ]; }

take_forum=(takeover --swarm forum -c /srv/forum.yml --timeout 2m)

# in_swarm_task SCRIPT
in_swarm_task() { dock exec "$(dock ps -qf label=com.docker.swarm.service.name=forum_app)" sh -ec "$1"; }

# Docker keeps the real time, so Swarm's certificate has to outlast the fixtures.
run_forum_in_swarm() {
  dock swarm init --advertise-addr eth0 --cert-expiry 876000h && echo swordfish | dock secret create key - &&
    dock stack deploy -c /srv/forum.yml forum && eventually 90 in_swarm_task 'echo by-swarm >/data/first'
}

kill_swarm_takeover() {
  # shellcheck disable=SC2016,SC2046 # the inner shell expands it; words
  with_docker on h2 sh -c 'echo $$ >"$0"; exec "$@"' "$MACHINE/takeover.pid" $(program_on h2) "${take_forum[@]}" \
    >"$log/takeover.log" 2>&1 &
  eventually 180 home service inspect forum_app && on h2 kill -KILL "$(<"$MACHINE/takeover.pid")" &&
    exits_with 137 wait $! && jq -e '.stage == "deploying" and .swarm' "$(data_directory h2)/takeovers/forum.json"
}

view_takeover_conditions() { view_conditions "$1" takeover-unfinished; }
has_takeover_conditions() { holds_in_view "length == $1" view_takeover_conditions h2; }
is_swarm_manager() { equal "$(dock node ls --format '{{.Status}} {{.ManagerStatus}}')" 'Ready Leader'; }

record_swarm() {
  mkdir "$out"/{fixtures,expected}/swarm
  section "the Swarm"
  home_up
  hide_machine h2
  install -m 644 "$release/files/swarm/forum.yml" "$(srv_directory h2)"
  set_clock "$(date +%s)"
  require "containerd starts" start_bare_containerd h2
  require "a registry runs" registry_up h2
  require "and has an image" publish forum:1 one
  require "Docker starts" start_docker /srv/docker
  require "and runs a stack in a Swarm" run_forum_in_swarm
  require "the node starts" starts h2 cluster init --node-id home --cpu 2 --memory 2
  require "the takeover is killed during the deploy" kill_swarm_takeover
  require "Warren runs the stack" eventually 60 runs_on h2 forum_app home
  require "and writes to its copy of the volume" in_container forum_app 'echo by-warren >/data/second'
  require "which has Swarm's file too" warren_has_forum
  require "the takeover is a condition" eventually 60 has_takeover_conditions 1

  section "recording the Swarm"
  require "specs" save expected/swarm/specs.json view_specs h2
  require "the node stops" ends TERM h2
  fleet_down
  pack swarm/node "$(data_directory h2)"
  pack swarm/srv "$(srv_directory h2)" --exclude ./bin --exclude backingFsBlockDev --exclude ./docker/buildkit
  pack swarm/registry "$FLEET/registry"
  echo $(($(date +%s) + clock_shift + 60)) >"$out/fixtures/swarm/time"
}

open_swarm() {
  home_up
  set_clock "$(cat "$release/fixtures/swarm/time")"
  unpack swarm/node "$(data_directory h2)"
  unpack swarm/srv "$(srv_directory h2)"
  unpack swarm/registry "$FLEET/registry"
  require "containerd starts" start_bare_containerd h2
  require "the registry runs" registry_up h2
  require "Docker starts with its recorded files" start_docker /srv/docker
  require "and leads its Swarm" eventually 60 is_swarm_manager
  require "the node starts" starts h2 start
  check "it has the recorded specs" matches swarm/specs view_specs h2
  check "its container has the writes of both sides, and Swarm's secret" eventually 90 warren_has_forum
  check "the unfinished takeover is a condition" eventually 60 has_takeover_conditions 1
}

forum_files='cat /data/first /data/second /run/secrets/key'
warren_has_forum() { server_prints forum_app "$forum_files" 'by-swarm by-warren swordfish'; }
swarm_has_forum() { equal "$(in_swarm_task "$forum_files" | xargs)" 'by-swarm by-warren swordfish'; }

# Unpacking has changed the ctime of Docker's files, so the undo has to be told whose data to keep.
check_swarm_undo() {
  check "the takeover is undone" with_docker home takeover --undo --swarm forum --keep warren
  check "Swarm runs the stack with the writes of both sides" eventually 60 swarm_has_forum
  check "and Warren does not" holds '. == []' home service list
  check "no takeover is unfinished" eventually 60 has_takeover_conditions 0
}

check_swarm() {
  local containers
  section "the Swarm of ${release##*/}, resumed"
  open_swarm
  containers=$(runs h2)
  check "a plain deploy is refused" refuses 1 'has not finished' with_docker home stack deploy -c /srv/forum.yml forum
  check "the takeover is resumed" says 'resumes it' with_docker home "${take_forum[@]}"
  check "which replaces no container" still_run h2 "$containers"
  check "and keeps the data" warren_has_forum
  check "the condition ends" eventually 60 has_takeover_conditions 0
  check_swarm_undo
  fleet_down

  section "the Swarm of ${release##*/}, not resumed"
  open_swarm
  check_swarm_undo
  fleet_down
}
