# shellcheck shell=bash disable=SC2034,SC2154 # upgrade.sh and standbys.sh share the variables
# The checks of ../../upgrade.sh for 0.4.0, which lacks only the deadline of an ordered restart. Its managers can do
# without that, so nothing is refused because of them.

has_standbys=true
limits_features=false

# set_upgrading HOST true|false: what `cluster upgrade` tells the managers about w5 before and after its restart.
set_upgrading() { call_api "$1" "$ROOT/api/proto" UpdateNode <<<"id: \"w5\" upgrading: $2"; }
# w5_has_deadline HOST true|false
w5_has_deadline() { holds "has(\"restartDeadline\") == $2" new_cli "$1" node inspect w5; }

is_verified() { new_cli h1 volume verify "$1"; }

viewer_is_limited() {
  old_cli h1 service list --context wall --manager "$1:8080" &&
    refuses 7 'role viewer' old_cli h1 service scale web --replicas 0 --context wall --manager "$1:8080"
}

before_upgrade() {
  create_standbys w4 w5 intact
  require "a viewer's context is exported" old_cli h1 context export "$MACHINE/wall.json" --role viewer
  require "and imported" old_cli h1 context import wall "$MACHINE/wall.json"
}

with_old_managers() {
  check "old managers accept the order of a restart" eventually 10 set_upgrading h1 true
  check "and store no deadline" w5_has_deadline h1 false
  check "the old and the new worker verify each other's standby" for_both eventually 60 is_verified
}

with_mixed_managers() {
  local host current
  for host in "${managers[@]}"; do
    check "$1: the viewer reads through $host, and changes nothing" eventually 10 viewer_is_limited "$host"
  done
  [ "$1" = "new leader" ] || return 0
  current=$(leader)
  check "$1: it accepts the order of a restart" eventually 10 set_upgrading "$current" true
  check "$1: and stores the deadline" w5_has_deadline "$current" true
  check "$1: writes continue" writes_continue
  check "$1: the old manager applies the entries after it" eventually 20 has_every_write "$last"
  check "$1: the order is withdrawn" eventually 10 set_upgrading "$current" false
  check "$1: with its deadline" w5_has_deadline "$current" false
}

with_old_worker() { check "the standbys are verified under new managers" for_both eventually 60 is_verified; }
with_new_workers() { check "the standbys are verified between new workers" for_both eventually 60 is_verified; }

after_upgrade() {
  check "the audit log has the export of the viewer's context by 0.4.0" \
    holds 'any(.action == "context export" and (.object | test("wall")))' new_cli h1 audit
  check "the old CLI revokes it" old_cli h1 access revoke wall
  check "and it is refused" refuses 7 revoked old_cli h1 service list --context wall
}
