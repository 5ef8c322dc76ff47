# shellcheck shell=bash disable=SC2034,SC2154 # upgrade.sh and standbys.sh share the variables
# The checks of ../../upgrade.sh for 0.5.0. Nothing needs a later feature level, so nothing is refused because of its
# managers. Rehearsed updates, which it introduced, have to work at each stage.
use registry

has_standbys=true
limits_features=false

is_verified() { new_cli h1 volume verify "$1"; }

# The stacks w4 and w5 each run on the worker of that name, and follow a tag of the registry there.
deploy_watched_stack() {
  cat >"$MACHINE/watched.yaml" <<YAML
services:
  app:
    image: 127.0.0.1:5000/$1:1
    stop_grace_period: 0s
    volumes: ["rows:/data"]
    healthcheck: {test: [CMD, ls], interval: 1m, start_period: 1m, start_interval: 200ms}
    deploy: {placement: {constraints: [node.id==$1]}, update_config: {monitor: 0s}, rollback_config: {monitor: 0s}}
    x-warren: {update: notify}
volumes:
  rows:
YAML
  registry_up "$(host_of "$1")" && release "$MACHINE/web.tar" "$1:1" first &&
    old_cli h1 stack deploy -c "$MACHINE/watched.yaml" "$1" --timeout 2m
}

# has_version STACK VERSION
has_version() {
  # shellcheck disable=SC2016 # the container's shell expands it
  equal "$(new_cli h1 service exec "$1_app" -- sh -c 'echo $VERSION' </dev/null)" "$2"
}

# moves_tag STACK VERSION [SCRIPT]: it also waits for a worker that is reconnecting after a change of the managers.
moves_tag() {
  REGISTRY_HOST=$(host_of "$1")
  release "$MACHINE/web.tar" "$1:1" "${@:2}" &&
    eventually 60 holds '.[0].state == "IMAGE_STATE_OUTDATED"' new_cli h1 stack outdated "$1"
}

# takes_update CLI STACK VERSION
takes_update() {
  moves_tag "$2" "$3" && says 'In the rehearsal' "$1" h1 stack update "$2" --timeout 5m && has_version "$2" "$3"
}

fails_rehearsal() { moves_tag "$1" broken 'exit 1' && refuses 1 rehearsal old_cli h1 stack update "$1" --timeout 5m; }

# knows_failure CLI STACK
knows_failure() { holds '.[0] | .failure and (.triedDigests | length > 0)' "$1" h1 stack outdated "$2"; }

before_upgrade() { create_standbys w4 w5 intact; }

# The stacks are deployed only now, because upgrade.sh lets no earlier container be replaced.
with_old_managers() {
  local node
  for node in w4 w5; do require "a stack on $node follows a tag" deploy_watched_stack "$node"; done
  check "old managers rehearse an update on the new worker" takes_update new_cli w4 second
  check "and note an image that fails there" fails_rehearsal w4
  check "the old and the new worker verify each other's standby" for_both eventually 60 is_verified
}

with_mixed_managers() {
  check "$1: the failed digest is known" eventually 60 knows_failure new_cli w4
  [ "$1" = "new leader" ] || return 0
  check "$1: it rehearses an update of the old CLI on the old worker" takes_update old_cli w5 second
  check "$1: writes continue" writes_continue
  check "$1: the old manager applies the entries after it" eventually 20 has_every_write "$last"
}

with_old_worker() {
  check "new managers roll that update back" new_cli h1 stack rollback w5 --timeout 2m
  check "to the first image" eventually 60 has_version w5 first
  check "the standbys are verified under new managers" for_both eventually 60 is_verified
}

with_new_workers() { check "the standbys are verified between new workers" for_both eventually 60 is_verified; }

after_upgrade() {
  check "the old CLI sees the digest that failed under 0.5.0" eventually 60 knows_failure old_cli w4
  check "the update that 0.5.0 made is rolled back" old_cli h1 stack rollback w4 --timeout 2m
  check "to the first image" has_version w4 first
}
