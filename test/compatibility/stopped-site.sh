# shellcheck shell=bash disable=SC2154 # run.sh sets release, and fleet.sh sets log
# The site of 0.3.0 (site.sh) as a cluster that was stopped, and whose nodes all start on the new binary.

migrations_run() { grep -c 'migration\.applied' "$log/h1.log" || true; }

# Both workers have described themselves again.
runs_one_version() {
  holds 'length == 3 and all(.state == "NODE_STATE_READY") and (map(.description.warrenVersion) | unique | length) == 1' \
    m1 node list
}
has_no_version_condition() { equal "$(view_conditions h1 '(node|manager)-outdated')" '[]'; }

# accepts_write NAME
accepts_write() { printf stored | m1 config create "$1" -; }

# damage_rows PATTERN: changes the first byte of each tables/rows in these trees, and keeps its size and mtime.
damage_rows() {
  local file files
  mapfile -t files < <(compgen -G "$1/data/tables/rows")
  [ ${#files[@]} -gt 0 ] || return 1
  for file in "${files[@]}"; do
    touch -r "$file" "$MACHINE/mtime" && printf '#' | dd of="$file" conv=notrunc,nocreat &&
      touch -r "$MACHINE/mtime" "$file" || return 1
  done
}

# 0.3.0 could leave a wrong byte in a replica or in a primary's copy, and never compared it again.
damage_site_standbys() {
  local ledger
  ledger=$(jq -er .ledger.dataId "$release/expected/site/records.json") &&
    damage_rows "$(data_directory h3)/volumes/*.replica/*/*" && damage_rows "$(data_directory h2)/volumes/$ledger.copy"
}

check_repaired_standbys() {
  local name
  for name in ledger orders; do
    require "$name runs on its primary" eventually 60 runs_on h1 "site_$name" w2
    check "it switches over to a standby that had a wrong byte" m1 volume failover "$name" --timeout 2m
    check "and runs there" eventually 30 runs_on h1 "site_$name" w3
    check "with the recorded files" matches "site/$name" view_mounted h1 "site_$name"
  done
}

check_stopped_site() {
  local host migrations
  section "the stopped site of ${release##*/}, upgraded in one step"
  fleet_up h1 h2 h3
  set_clock "$(cat "$release/fixtures/site/time")"
  unpack site/manager "$(data_directory h1)"
  unpack site/primary "$(data_directory h2)"
  unpack site/standby "$(data_directory h3)"
  if $checks_all; then require "its standbys get wrong bytes" damage_site_standbys; fi
  for host in h2 h3; do require "containerd starts on $host" start_containerd "$host"; done
  for host in h2 h3; do launches "$host" start; done
  require "the manager starts" starts h1 start
  check "it accepts a write" eventually 30 accepts_write first
  check "both workers return" eventually 60 runs_one_version
  check "no condition is about versions" eventually 30 has_no_version_condition
  migrations=$(migrations_run)
  check "the manager has migrated the stored data" test "$migrations" -gt 0
  if $checks_all; then check_repaired_standbys; fi
  require "it stops" ends TERM h1
  require "and starts again" starts h1 start
  check "it accepts another write" eventually 30 accepts_write second
  check "and has migrated nothing" equal "$(migrations_run)" "$migrations"
  fleet_down
}
