# shellcheck shell=bash disable=SC2034,SC2154
# The service db keeps every acknowledged record through all that may happen to it. The scenario defines:
#   create_database        makes the service, with the volume "data"
#   write_record NUMBER    succeeds once that record is on the disk
#   read_records           prints their numbers

write_records() {
  local number=0
  while [ ! -e "$log/stop" ]; do
    number=$((number + 1))
    if write_record $number >/dev/null 2>&1 </dev/null; then echo $number >>"$log/acknowledged"; else sleep 0.3; fi
  done
}
has_acknowledged() { [ "$(wc -l <"$log/acknowledged")" -ge "$1" ]; }
lacks_no_record() {
  sort "$log/acknowledged" >"$log/expected"
  read_records </dev/null | sort >"$log/found" && equal "$(comm -23 "$log/expected" "$log/found" | xargs)" ""
}
is_whole() {
  eventually 90 has_acknowledged $(($(wc -l <"$log/acknowledged") + 2)) && eventually 20 lacks_no_record &&
    equal "$(node_of db)" "$(volume data .nodeId)"
}
spare_node() { if [ "$(volume data .nodeId)" = h2 ]; then echo h3; else echo h2; fi; }
has_moved_to() {
  equal "$(volume data .nodeId) $(api operation list -o json | jq -r '.[0].state')" "$1 OPERATION_STATE_SUCCEEDED"
}

# interrupt_move VICTIM: kills the command, the manager, the source or the target at a random moment of a move.
interrupt_move() {
  local source target host mover
  source=$(volume data .nodeId) target=$(spare_node)
  api volume move data --to "$target" >"$log/move.out" 2>&1 &
  mover=$!
  eventually 20 grep -q "^data: " "$log/move.out"
  sleep "0.$((RANDOM % 10))$((RANDOM % 10))"
  case $1 in
    command) on h1 pkill -9 -f 'volume move' || true ;;
    manager) host=h1 ;;
    *) host=${!1} ;;
  esac
  [ -z "${host:-}" ] || { ends KILL "$host" && starts "$host" start; }
  wait $mover || true
  check "a move whose $1 is killed finishes" eventually 90 has_moved_to "$target"
  echo "        $1: $(tail -n 1 "$log/move.out" | cut -c 1-120)"
}

run_durability() {
  local host home token victim writer
  fleet_up h1 h2 h3
  API=h1
  require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only --node-down 4s
  token=$(api cluster join-token worker -q)
  for host in h2 h3; do require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"; done
  check "the database runs" create_database
  : >"$log/acknowledged"
  write_records &
  writer=$!
  check "it takes records" is_whole
  home=$(node_of db)

  on "$home" kill -9 "$(running db '.[0].status.pid')"
  check "none is lost by kill -9" is_whole
  check "an update" api service update db --env-add VERSION=2
  check "loses none" is_whole
  fleet_power_off "$home"
  fleet_boot "$home"
  launches "$home" start
  check "nor does a power cut" is_whole

  local before
  before=$(runs "$home")
  fleet_cut "$home"
  check "cut off, it waits for its node" eventually 30 says 'volume data is there' api service ps db
  check "runs on there" still_run "$home" "$before"
  check "and nowhere else" still_run "$(spare_node)" ""
  api service update db --env-add VERSION=3 --detach >/dev/null
  fleet_heal "$home"
  check "a partition with an update loses none" is_whole

  for victim in command manager source target; do
    interrupt_move $victim
    check "and loses none" is_whole
  done

  host=$(spare_node)
  on "$host" sh -c 'mkdir -p /var/lib/warren/volumes && mount -t tmpfs -o size=1m tmpfs /var/lib/warren/volumes'
  check "a move to a full disk fails" refuses 1 'disk is full' api volume move data --to "$host"
  on "$host" umount /var/lib/warren/volumes
  check "and loses none" is_whole
  check "a drain moves the volume" says "moved to $host" api node drain "$(node_of db)" --move-volumes
  check "with every record" is_whole
  touch "$log/stop"
  wait $writer
  echo "        $(wc -l <"$log/acknowledged") records"
}
