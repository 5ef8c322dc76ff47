# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release and out, and server.sh sets registry
# The office: the fifth cluster in the fixtures of 0.7.0 and later. Its projects are in files/office, and its images are
# like the server's. Each host has a registry on its loopback address, and both registries have the same files.
#
#   h1  manager m1, which runs tasks and follows a checkout (following.sh)
#   h2  worker w2, which has lost power. It has paths on a shared file system (shared-paths.sh), a half-finished
#       download (downloads.sh), and the data of the stack `paused`, which is down

has_office() { [ -d "$release/files/office" ]; }

containerd_directory() { (fleet_use "$1" && echo "$MACHINE/disk/containerd"); }

office_up() {
  local host
  fleet_up h1 h2
  for host in h1 h2; do
    mount_srv "$host" && install_programs "$host"
    require "$host mounts the shared file system" mount_shared "$host"
  done
}

# office_prints SERVICE SCRIPT OUTPUT
office_prints() { equal "$(m1 service exec "$1" -- sh -ec "$2" </dev/null | xargs)" "$3"; }

# holds_in_view FILTER VIEW HOST
holds_in_view() { "${@:2}" | tee /dev/stderr | jq -e "$1"; }

# create_on_worker SERVICE IMAGE
create_on_worker() {
  m1 service create "$1" --image "$2" --mount type=bind,source=/srv/bin,target=/bin,readonly --constraint node.id==w2 \
    --stop-timeout 0s --update-monitor 0s --timeout 2m -- sleep 1000000
}

office_views=(specs followed follow_histories follow_conditions shared_paths paused_history)
view_paused_history() { warren_on "$1" stack history paused -o json; }

# view_address HOST SERVICE
view_address() { warren_on "$1" service inspect "$2" -o json | jq -e .virtualIp; }

# compose_paused EDITION ARGUMENTS...
compose_paused() { EDITION=$1 m1 compose -f /srv/paused/compose.yaml "${@:2}"; }

# paused_runs EDITION: with the image from before its tag moved, and with its data.
# shellcheck disable=SC2016 # the container's shell expands it
paused_runs() { office_prints paused_app 'echo $EDITION; cat /version /data/rows' "$1 one written"; }

create_down_stack() {
  local edition
  for edition in first second; do
    require "the $edition edition of a stack is deployed" compose_paused "$edition" up -d --wait --wait-timeout 120
  done
  require "it writes" write_to paused_app rows written
  require "its address" save expected/office/paused_address.json view_address h1 paused_app
  require "it goes down" compose_paused second down
  require "its tag moves" publish paused:1 two
}

check_down_stack() {
  check "a new service is created while a stack is down" create_on_worker newcomer "$registry/app:1"
  check "that stack comes up" compose_paused second up -d --wait --wait-timeout 120
  check "with its earlier address" matches office/paused_address view_address h1 paused_app
  check "and its image and data" paused_runs second
  check "it is rolled back" m1 stack rollback paused --timeout 2m
  check "to a deploy from before it went down" paused_runs first
}

# The journal has no file for the index of its write-ahead log, and only that log has the tasks' last states.
has_unmerged_journal() {
  mkdir "$MACHINE"/journal-{whole,main} && cp "$(data_directory h2)"/worker.sqlite* "$MACHINE/journal-whole" &&
    cp "$(data_directory h2)/worker.sqlite" "$MACHINE/journal-main" &&
    equal "$(ls "$MACHINE/journal-whole")" $'worker.sqlite\nworker.sqlite-wal' &&
    python3 - "$MACHINE"/journal-{whole,main}/worker.sqlite <<'PYTHON'
import sqlite3, sys
whole, main = ({line for line in sqlite3.connect(file).iterdump() if line.startswith('INSERT INTO "task"')}
               for file in sys.argv[1:])
sys.exit(not whole - main)
PYTHON
}

start_office() {
  local host name
  office_up
  hide_machine h1 h2
  cp -r "$release"/files/office/{paused,team} "$(srv_directory h1)"
  chmod -R u=rwX,go=rX "$(srv_directory h1)"/{paused,team}
  set_clock "$(date +%s)"
  for host in h1 h2; do
    require "containerd starts on $host" start_bare_containerd "$host"
    require "and a registry" registry_up "$host"
  done
  require "the manager starts" starts h1 cluster init --node-id m1 --cpu 2 --memory 2 --node-down 1h
  require "the worker joins" starts h2 worker start --manager h1:8080 --node-id w2 --cpu 2 --memory 2 \
    --token "$(m1 cluster join-token worker -q)"
  for name in app paused; do
    require "the registry has $name" publish "$name:1" one
    require "and the worker pulls it" m1 image pull "$registry/$name:1" --node w2
  done
}

record_office() {
  local view
  mkdir "$out"/{fixtures,expected}/office
  section "the office"
  start_office
  record_download
  create_down_stack
  create_shared_paths
  create_followed_stacks

  section "recording the office"
  for view in "${office_views[@]}" containers; do
    require "$view" save "expected/office/$view.json" "view_$view" h1
  done
  require "backup" m1 cluster backup "$out/fixtures/office/backup"
  require "it has the newest format" has_newest_format office/backup
  fleet_power_off h2
  require "the worker's journal needs its write-ahead log" has_unmerged_journal
  require "the manager stops" ends TERM h1
  fleet_down
  pack office/manager "$(data_directory h1)"
  pack office/worker "$(data_directory h2)"
  pack office/srv "$(srv_directory h1)" --exclude ./bin --exclude ./shared
  pack office/shared "$shared_files"
  pack office/registry "$FLEET/registry"
  echo $(($(date +%s) + clock_shift + 60)) >"$out/fixtures/office/time"
}

check_office_views() {
  local view
  for view in "${office_views[@]}"; do
    check "it has the recorded $view" eventually 10 matches "office/$view" "view_$view" h1
  done
}

# The manager's log has these objects as entries. A backup has them as a snapshot.
check_office_backup() {
  fleet_power_off h2
  fleet_power_off h1
  find "$(data_directory h1)" -mindepth 1 -delete
  fleet_boot h1
  require "the office's backup is restored" \
    m1 cluster restore "$release/fixtures/office/backup" --node-id m1 --manager-only
  require "and starts" starts h1 start
  check_office_views
}

check_office() {
  local host containers
  section "the office of ${release##*/}"
  unpack office/shared "$shared_files"
  office_up
  set_clock "$(cat "$release/fixtures/office/time")"
  unpack office/manager "$(data_directory h1)"
  unpack office/worker "$(data_directory h2)"
  unpack office/containerd "$(containerd_directory h2)"
  unpack office/srv "$(srv_directory h1)"
  unpack office/registry "$FLEET/registry"
  for host in h1 h2; do
    require "containerd starts on $host" start_bare_containerd "$host"
    require "and a registry" registry_up "$host"
  done
  launches h2 start
  check "without a manager, the worker starts the tasks of its journal's write-ahead log" \
    eventually 60 matches office/containers view_containers
  containers=$(runs h2)
  require "the manager starts" starts h1 start
  check_office_views
  check_shared_paths "$containers"
  check_download
  check_down_stack
  check_followed_stacks
  check_office_backup
  fleet_down
}
