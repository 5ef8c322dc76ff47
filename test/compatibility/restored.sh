# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release and out
# The restored cluster: the fourth one in the fixtures of 0.5.0 and later. Manager m2 (h1) was restored from a backup in
# which w2 (h2) had all data of the stack in files/restored. w2 has answered, and w3 (h3) is awaited.
#
#   shop_steady  has run since before the backup
#   shop_chosen  was replaced after the backup, and the operator has chosen its data without waiting
#   shop_moved   waits; its volume has moved to w3 since the backup
#   shop_path    waits; its path was last mounted on w3
#   late         is a volume on w3 that the backup lacks

has_restored() { [ -d "$release/files/restored" ]; }

restored_up() {
  local host
  fleet_up h1 h2 h3
  for host in h1 h2 h3; do mount_srv "$host"; done
}

# has_marker SERVICE TEXT
has_marker() { equal "$(m1 service exec "$1" -- cat /data/marker </dev/null)" "$2"; }

# waits_for_w3 SERVICE
waits_for_w3() {
  holds 'map(select(.desiredState == "DESIRED_STATE_RUNNING").status)
    | all(.state != "TASK_STATE_RUNNING") and any(.message // "" | test("w3 may have newer data"))' m1 service ps "$1"
}

view_restore_conditions() { view_conditions "$1" restore-incomplete; }
restore_is_over() { equal "$(view_restore_conditions h1)" '[]'; }

# run_offered_command SERVICE: the `volume adopt` that its waiting task names.
run_offered_command() {
  local command
  read -ra command < <(m1 service ps "$1" -o json |
    jq -r '.[].dataFindings[]? | select(.remedy == "REMEDY_ADOPT").text | sub(".*warren "; "")') && m1 "${command[@]}"
}

create_state_before_backup() {
  local n name
  require "the manager starts" starts h1 cluster init --node-id m1 --manager-only
  for n in 2 3; do
    require "containerd starts on h$n" start_containerd h$n
    require "w$n joins" starts h$n worker start --manager h1:8080 --node-id w$n --cpu 2 --memory 2 \
      --token "$(m1 cluster join-token worker -q)"
  done
  require "w3 is drained" m1 node drain w3
  require "a stack is deployed" deploy h1 /srv/shop
  require "w3 is active again" m1 node activate w3
  for name in steady chosen moved path; do require "$name writes" write_to "shop_$name" marker before; done
}

create_state_after_backup() {
  install -D -m 644 /dev/stdin "$(srv_directory h3)/path/marker" <<<after
  require "the stack is changed" deploy h1 /srv/shop -c /srv/shop/later.yaml
  require "a volume moves to w3" m1 volume move shop_moved --to w3 --timeout 2m
  require "and is written there" write_to shop_moved marker after
  require "another volume is made there" m1 service create late --image web:demo --mount late:/data \
    --constraint node.id==w3 --stop-timeout 0s --timeout 2m
  require "and is written" write_to late marker after
}

record_restored() {
  local name
  mkdir "$out"/{fixtures,expected}/restored
  section "the restored cluster"
  restored_up
  hide_machine h1 h2 h3
  cp -r "$release/files/restored" "$(srv_directory h1)/shop"
  set_clock "$(date +%s)"
  create_state_before_backup
  require "the state is saved" m1 cluster backup "$MACHINE/older-backup"
  create_state_after_backup
  fleet_power_off h3
  require "the manager is lost" ends KILL h1
  find "$(data_directory h1)" -mindepth 1 -delete
  require "the backup is restored" m1 cluster restore "$MACHINE/older-backup" --node-id m2 --manager-only
  require "and starts" starts h1 start
  for name in chosen moved path; do require "$name waits for w3" eventually 120 waits_for_w3 "shop_$name"; done
  require "the operator chooses the data of one" run_offered_command shop_chosen
  require "which then runs" eventually 60 has_marker shop_chosen before

  section "recording the restored cluster"
  for name in specs restore_conditions; do require "$name" save "expected/restored/$name.json" "view_$name" h1; done
  require "the restore is incomplete" jq -e 'length == 1' "$out/expected/restored/restore_conditions.json"
  for name in h1 h2; do require "$name stops" ends TERM "$name"; done
  fleet_down
  pack restored/manager "$(data_directory h1)"
  pack restored/answered "$(data_directory h2)"
  pack restored/answered-srv "$(srv_directory h2)"
  pack restored/awaited "$(data_directory h3)"
  pack restored/awaited-srv "$(srv_directory h3)"
  echo $(($(date +%s) + clock_shift + 60)) >"$out/fixtures/restored/time"
}

# start_restored_worker HOST ARCHIVE
start_restored_worker() {
  unpack "restored/$2" "$(data_directory "$1")" && unpack "restored/$2-srv" "$(srv_directory "$1")" &&
    start_containerd "$1" && starts "$1" start
}

check_restored() {
  local name
  section "the restored cluster of ${release##*/}"
  restored_up
  set_clock "$(cat "$release/fixtures/restored/time")"
  unpack restored/manager "$(data_directory h1)"
  require "the manager starts" starts h1 start
  require "so does the worker that had answered" start_restored_worker h2 answered
  check "the manager has the recorded specs" matches restored/specs view_specs h1
  for name in steady chosen; do check "$name runs with its data" eventually 90 has_marker "shop_$name" before; done
  check "the operator's choice holds for a new task" m1 service update shop_chosen --force --timeout 2m
  check "which has that data" has_marker shop_chosen before
  for name in moved path; do check "$name still waits for w3" eventually 60 waits_for_w3 "shop_$name"; done
  check "the restore is still incomplete" matches restored/restore_conditions view_restore_conditions h1
  require "w3 returns" start_restored_worker h3 awaited
  for name in moved path; do
    check "$name gets the newer data that w3 has noted" eventually 120 has_marker "shop_$name" after
  done
  check "the restore is over" eventually 60 restore_is_over
  check "the volume that the backup lacks has its data" volume_has h1 late marker after
  check "the older files of the path stay" grep -x before "$(srv_directory h2)/path/marker"
  fleet_down
}
