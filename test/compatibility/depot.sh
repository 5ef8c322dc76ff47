# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release and out, and fleet.sh sets log
# The depot: the sixth cluster in the fixtures of 0.8.0 and later. Its projects are in files/depot. Manager m1 (h1) runs
# no tasks. Both workers have lost power: w2 (h2), which ran all services, and w3 (h3), which has their standbys.
#
#   bank     PostgreSQL. Its standby has the last row only in the streamed log
#   papers   a volume and a service with "standby: true", and a shared path with a lease
#   board    a project with a port, pre_start and gelf, and without "restart"
#   scratch  has left its first anonymous volume behind on w3

has_depot() { [ -d "$release/files/depot" ]; }

depot_up() {
  local host
  rm -rf "$shared_files"
  fleet_up h1 h2 h3
  for host in h1 h2 h3; do mount_srv "$host"; done
  for host in h2 h3; do require "$host mounts the shared file system" mount_shared "$host"; done
}

# Like the images of images.sh, it has the settings of the real one but no programs.
make_postgres_image() {
  local image manifest
  image=$(debian_image postgres) &&
    manifest=$(tar -xOf "$image" index.json | jq -r '.manifests[0].digest[7:]') &&
    install -D /dev/null "$MACHINE/postgres/postgres-depot" &&
    "$ROOT/scripts/oci-image.sh" "$MACHINE/postgres" "$out/fixtures/depot/postgres.tar" postgres:depot \
      "$(image_blob "$image" "$manifest" .config | jq -c .config)"
}

# image_blob ARCHIVE MANIFEST_HASH FILTER: prints the blob that the filter selects in that manifest.
image_blob() { tar -xOf "$1" "blobs/sha256/$(tar -xOf "$1" "blobs/sha256/$2" | jq -r "$3.digest[7:]")"; }

# start_depot_containerd HOST FIXTURES
start_depot_containerd() {
  local image manifest file
  image=$(debian_image postgres) && manifest=$(tar -xOf "$image" index.json | jq -r '.manifests[0].digest[7:]') &&
    start_containerd "$1" && c "$1" images import "$2/depot/postgres.tar" &&
    file=$(unpacked_file "$1" postgres-depot) &&
    image_blob "$image" "$manifest" '.layers[0]' | tar --numeric-owner -xzC "${file%/*}"
}

ask_bank() { m1 service exec bank_db -- psql -U postgres -qAt -v ON_ERROR_STOP=1 -c "$1" </dev/null; }
has_bank_rows() { equal "$(ask_bank 'select name from rows order by name' | xargs)" "$1"; }
streams_log() { holds '.standbyStatus | .walLag != null and .walProblem == null' m1 volume inspect bank_data; }

# replica_files_with TEXT: the files of w3's replicas that have it.
replica_files_with() { grep -rla "$1" "$(data_directory h3)"/volumes/*.replica; }
has_only_in_log() { replica_files_with "$1" && lacks '/incoming/\|/spare/' replica_files_with "$1"; }

# has_copied TEXT...: w3's replicas have each.
has_copied() {
  local text
  for text in "$@"; do replica_files_with "$text" || return 1; done
}

# data_of SERVICE: the id of the volume or path that it writes to.
data_of() {
  m1 volume list -o json | jq -er --arg service "$1" 'first(.[] | select(.services // [] | index($service))).id'
}
has_depot_standbys() {
  local name
  for name in bank_db papers_{letters,drafts,scans}; do has_standby_on_w3 "$name" || return 1; done
}
has_standby_on_w3() { holds '.standbyStatus | .state == "ok" and .nodeId == "w3"' m1 volume inspect "$(data_of "$1")"; }
has_lease() { holds .standbyStatus.autoReady m1 volume inspect "$(data_of papers_scans)"; }

compose_board() { m1 compose -f /srv/board/compose.yaml "$@"; }
has_run_one_step() { office_prints board_web 'cat /data/steps' prepared; }

# view_port_nodes: which workers answer on the project's port.
view_port_nodes() {
  local host
  for host in h2 h3; do
    if on h1 curl -fsS --noproxy '*' -m 2 "http://$host:8003/" | grep -q 'Hello from Warren'; then echo "$host"; fi
  done | jq -Rn '[inputs]'
}

start_gelf_receiver() {
  on h2 setsid "$E2E/helpers/gelf-receiver.py" 127.0.0.1 12201 </dev/null >"$log/gelf" 2>&1 &
  disown
}
has_gelf_message() {
  jq -se 'any(.short_message == "serving" and ._tag == "notices" and ._team == "board")' "$log/gelf"
}

view_left_behind() { view_conditions "$1" data-left-behind; }
adopt_left_volume() {
  local id
  id=$({ m1 status -o json || [ $? = 1 ]; } | jq -er '.conditions[] | select(.kind == "data-left-behind").nextStep' |
    grep -oP 'volume adopt \K[^ ;]+') && m1 volume adopt "$id"
}

# Without the log's lag, and the time at which a task last mounted a path.
view_depot_records() {
  view_records "$1" | jq 'map_values(del(.standbyStatus.walLag, .usedAt, .keys.entries[]?.counter))'
}

depot_views=(specs depot_records left_behind)

start_depot() {
  local n
  depot_up
  hide_machine h1 h2 h3
  cp -r "$release"/files/depot/* "$(srv_directory h1)"
  chmod -R u=rwX,go=rX "$(srv_directory h1)"
  set_clock "$(date +%s)"
  require "an image has PostgreSQL's settings" make_postgres_image
  require "the manager starts" starts h1 cluster init --node-id m1 --manager-only --node-down 30s
  for n in 2 3; do
    require "containerd starts on h$n" start_depot_containerd h$n "$out/fixtures"
    require "w$n joins" starts h$n worker start --manager h1:8080 --node-id w$n --cpu 2 --memory 2 \
      --token "$(m1 cluster join-token worker -q)"
  done
}

leave_volume_behind() {
  require "w2 is drained" m1 node drain w2
  require "a service with an anonymous volume runs on w3" deploy h1 /srv/scratch
  require "and writes" write_to scratch_app marker first
  require "w2 is active again" m1 node activate w2
  fleet_power_off h3
  require "w3 is lost, and the service starts on w2" eventually 120 runs_on h1 scratch_app w2
  require "where it writes again" write_to scratch_app marker second
  fleet_boot h3
  mount_srv h3
  require "w3 mounts the shared file system again" mount_shared h3
  hide_machine h3
  require "its containerd starts" start_containerd h3
  require "it returns" starts h3 start
  require "and is ready" eventually 60 node_is w3 READY
}

# A drain chooses their node, so that the files need no constraint.
create_depot_stacks() {
  local name
  require "w3 is drained" m1 node drain w3
  for name in bank papers; do require "$name is deployed" deploy h1 "/srv/$name"; done
  require "a project comes up" compose_board up -d --wait --wait-timeout 120
  require "after its step" has_run_one_step
  require "the database gets a row" ask_bank "create table rows (name text); insert into rows values ('copied')"
  for name in letters drafts scans; do require "$name writes" write_to "papers_$name" marker "kept-$name"; done
  require "w3 is active again" m1 node activate w3
  require "and gets the standbys" eventually 180 has_depot_standbys
  require "with those writes" eventually 120 has_copied kept-letters kept-drafts
  require "the shared path can fail over by itself" eventually 60 has_lease
  require "the log streams" eventually 180 streams_log
  require "the database gets another row" ask_bank "insert into rows values ('streamed-row')"
  require "which the standby has only in its log" eventually 30 has_only_in_log streamed-row
}

# The nodes have four copies of the database between them. One archive with a long window stores it once.
pack_depot_workers() {
  tar --sort=name --numeric-owner -C "$FLEET" --transform "s|^$FABRIC-\(h.\)/disk/warren|\1|S" \
    -c "$FABRIC"-h{2,3}/disk/warren | zstd -q -15 --long=29 -o "$out/fixtures/depot/workers.tar.zst"
}
# unpack_depot_worker HOST
unpack_depot_worker() {
  zstd -dc --long=29 "$release/fixtures/depot/workers.tar.zst" |
    tar --numeric-owner -xC "$(data_directory "$1")" --strip-components 1 "$1"
}

record_depot() {
  local view
  mkdir "$out"/{fixtures,expected}/depot
  section "the depot"
  start_depot
  leave_volume_behind
  create_depot_stacks

  section "recording the depot"
  for view in "${depot_views[@]}" port_nodes; do
    require "$view" save "expected/depot/$view.json" "view_$view" h1
  done
  require "a volume was left behind" jq -e 'length == 1' "$out/expected/depot/left_behind.json"
  require "the port answers" jq -e 'index("h2")' "$out/expected/depot/port_nodes.json"
  require "the manager stops" ends TERM h1
  fleet_down
  pack depot/manager "$(data_directory h1)"
  pack depot/shared "$shared_files"
  require "the workers' files" pack_depot_workers
  echo $(($(date +%s) + clock_shift + 20)) >"$out/fixtures/depot/time"
}

# open_depot WORKER_HOST...
open_depot() {
  local host
  depot_up
  set_clock "$(cat "$release/fixtures/depot/time")"
  cp -r "$release"/files/depot/* "$(srv_directory h1)"
  chmod -R u=rwX,go=rX "$(srv_directory h1)"
  unpack depot/manager "$(data_directory h1)"
  unpack depot/shared "$shared_files"
  for host in "$@"; do
    unpack_depot_worker "$host"
    require "containerd starts on $host" start_depot_containerd "$host" "$release/fixtures"
  done
  for host in "$@"; do launches "$host" start; done
  require "the manager starts" starts h1 start
}

# has_papers NAME NODE
has_papers() { runs_on h1 "papers_$1" "$2" && has_marker "papers_$1" "kept-$1"; }

board_pid() {
  m1 service ps board_web -o json | jq -er 'map(select(.status.state == "TASK_STATE_RUNNING"))[0].status.pid'
}
# board_runs_after PID
board_runs_after() { board_pid && [ "$(board_pid)" != "$1" ]; }

check_board() {
  local pid
  start_gelf_receiver
  check "the project runs, and its step has not run again" eventually 90 has_run_one_step
  check "its port answers on the recorded nodes" eventually 60 matches depot/port_nodes view_port_nodes
  check "its lines arrive by gelf, with their tag and label" eventually 30 has_gelf_message
  pid=$(board_pid || true)
  check "it is deployed again" compose_board up -d --wait --wait-timeout 120
  check "which keeps its container" equal "$(board_pid)" "$pid"
  check "and runs no step" has_run_one_step
  check "its container fails" m1 service exec board_web -- sh -c ': >/tmp/fail' </dev/null
  check "and is started again, although it has no restart key" eventually 60 board_runs_after "$pid"
}

check_whole_depot() {
  local view name
  open_depot h2 h3
  for name in letters drafts scans; do check "$name runs on w2 with its file" eventually 120 has_papers "$name" w2; done
  check "the database has both rows" eventually 120 has_bank_rows 'copied streamed-row'
  for view in "${depot_views[@]}"; do
    check "the manager has the recorded $view" eventually 60 matches "depot/$view" "view_$view" h1
  done
  check "each standby is up to date" eventually 120 has_depot_standbys
  check "the shared path can still fail over by itself" eventually 60 has_lease
  check "the log streams again" eventually 180 streams_log
  check_board
  check "the service that lost its node has its second volume" has_marker scratch_app second
  check "the command of its condition is run" adopt_left_volume
  check "and returns the volume that was left behind" eventually 90 has_marker scratch_app first
  fleet_down
}

# fail_over SERVICE: unless it has failed over by itself.
fail_over() { runs_on h1 "$1" w3 || m1 volume failover "$(data_of "$1")" --yes --machine-is-off --timeout 3m; }

# w2 stays off, so w3 has only what the release has sent it.
check_depot_without_primary() {
  local name
  open_depot h3
  require "w2 is down" eventually 120 node_is w2 DOWN
  check "the database fails over" fail_over bank_db
  check "and has the row that was only in the log" eventually 120 has_bank_rows 'copied streamed-row'
  for name in letters drafts; do
    check "$name fails over" fail_over "papers_$name"
    check "with its file" eventually 60 has_papers "$name" w3
  done
  check "the writer of the shared path fails over by itself, with its file" eventually 240 has_papers scans w3
  fleet_down
}

check_depot() {
  section "the depot of ${release##*/}"
  check_whole_depot
  section "the depot of ${release##*/}, without its primary"
  check_depot_without_primary
}
