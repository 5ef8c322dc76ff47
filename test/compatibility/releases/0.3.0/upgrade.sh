# shellcheck shell=bash disable=SC2034,SC2154 # upgrade.sh and standbys.sh share the variables
# The checks of ../../upgrade.sh for 0.3.0, which can leave wrong bytes in a standby and never compares them again.
# The switchovers at the end of upgrade.sh fail for each damaged file that was not repaired.

has_standbys=true

# damage FILE: changes its first byte, and keeps its inode, size and mtime.
damage() {
  touch -r "$1" "$MACHINE/mtime" && printf '#' | dd of="$1" conv=notrunc,nocreat && touch -r "$MACHINE/mtime" "$1"
}

copies_again() { write_in_volume "$1" 'echo row >>table' && eventually 60 is_copied "$1"; }

# stays_damaged copy_of|replica_of FILE VOLUME: the file is damaged there, and the replica is wrong two copies later.
# It fails while the file is so new that the primary still compares it.
stays_damaged() {
  damage "$("$1" "$3")/$2" && copies_again "$3" && copies_again "$3" && grep '^#' "$(replica_of "$3")/$2"
}

before_upgrade() {
  create_standbys w4 w5 intact damaged-in-replica damaged-in-copy
  require "0.3.0 overlooks a wrong byte in each replica" \
    for_both eventually 60 stays_damaged replica_of damaged-in-replica
  require "and in each primary's copy" for_both eventually 60 stays_damaged copy_of damaged-in-copy
}

with_old_managers() { :; }
with_mixed_managers() {
  check "$1: copies go on between the old and the new worker" for_both copies_again
  [ "$1" = "new leader" ] || return 0
  tar -C "$MACHINE/volumes/east" -cf "$MACHINE/spare.tar" .
  check "$1: an import is refused, naming the old manager" \
    eventually 10 is_refused_for_old_managers old_cli h1 volume import spare "$MACHINE/spare.tar"
  check "$1: a volume is created" old_cli h1 volume create spare --node w4
  check "$1: and deleted" old_cli h1 volume delete spare
}
with_old_worker() {
  local cli
  check "copies go on between the old and the new worker" for_both copies_again
  for cli in old_cli new_cli old_cli; do
    check "$cli runs compose up" "$cli" h1 compose -f "$MACHINE/idle.yaml" -p idle up -d
  done
  check "both CLIs store the same template" holds '.revision == "1"' new_cli h1 service inspect idle_app
}
with_new_workers() { :; }
after_upgrade() {
  check "the old CLI imports a volume" old_cli h1 volume import spare "$MACHINE/spare.tar"
  check "deletes it" old_cli h1 volume delete spare
  check "and undeletes it" old_cli h1 volume undelete spare
  check "it lists the operations that it knows" \
    holds 'map(.kind) | unique == ["OPERATION_KIND_FAIL_OVER"]' old_cli h1 operation list
  check "the new CLI lists all" holds 'map(select(.subject == "spare")) | length == 3' new_cli h1 operation list
}
