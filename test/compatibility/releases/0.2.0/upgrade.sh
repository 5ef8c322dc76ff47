# shellcheck shell=bash disable=SC2154 # upgrade.sh sets managers
# The checks of ../../upgrade.sh for 0.2.0, in which a stack is only a label.

# deploy_shop CLI RELEASE: a job, its dependant, a volume and a secret, on the worker that is upgraded last.
deploy_shop() {
  cat >"$MACHINE/shop.yaml" <<END
x-base: &base
  image: web:demo
  stop_grace_period: 0s
  environment: {RELEASE: "$2"}
  volumes: ["data:/data"]
  deploy: {placement: {constraints: [node.id==w5]}, update_config: {monitor: 0s}, rollback_config: {monitor: 0s}}
services:
  migrate: {<<: *base, command: [sh, -c, "echo $2 >>/data/migrations"], restart: "no"}
  web: {<<: *base, secrets: [password], depends_on: {migrate: {condition: service_completed_successfully}}}
volumes: {data: }
secrets: {password: {content: password-$2}}
END
  "$1" h1 stack deploy -c "$MACHINE/shop.yaml" shop --timeout 2m
}
shop_prints() { equal "$(installed_cli h1 service exec shop_web -- sh -c "$1" </dev/null | xargs)" "$2"; }
# shellcheck disable=SC2016 # the container's shell expands it
shop_runs_release() { shop_prints 'echo $RELEASE; cat /run/secrets/password' "$1 password-$1"; }
shop_is_unchanged() {
  local report
  report=$(deploy_shop "$1" 1) &&
    equal "$(sort <<<"$report")" $'✓ Service unchanged: shop_migrate\n✓ Service unchanged: shop_web'
}
shop_has_deploys() { holds "type == \"array\" and length == $1" new_cli h1 stack history shop; }

# has_no_trial NOUN CLI HOST
has_no_trial() { holds 'all(.spec.name // .name | startswith("trial") | not)' "$2" "$3" "$1" list; }

# delete_left_data HOST: an old worker has no trash, so a new manager leaves deleted data there as an unknown volume.
delete_left_data() {
  local id
  for id in $(new_cli "$1" volume list -o json | jq -r '.[] | select(.name == "trial_data" and .unknown) | .id'); do
    new_cli "$1" volume delete --now "$id" || return 1
  done
}

# manages_stack CLI HOST: a stack is deployed, its volume is moved to a worker, and it is pruned and deleted.
manages_stack() {
  local file=$MACHINE/trial.yaml target noun
  cat >"$file" <<'END'
volumes: {data: }
secrets: {key: {content: trial}}
services:
  db: {image: "web:demo", stop_grace_period: 0s, volumes: ["data:/data"], secrets: [key]}
  extra: {image: "web:demo", stop_grace_period: 0s}
END
  "$@" stack deploy -c "$file" trial --timeout 2m &&
    "$@" service exec trial_db -- sh -c 'echo kept >/data/file' </dev/null &&
    target=$("$@" volume inspect trial_data -o json | jq -er 'if .nodeId == "w5" then "w4" else "w5" end') &&
    "$@" volume move trial_data --to "$target" --timeout 2m &&
    holds ".nodeId == \"$target\"" "$@" volume inspect trial_data &&
    equal "$("$@" service exec trial_db -- cat /data/file </dev/null)" kept &&
    sed -i /extra:/d "$file" &&
    "$@" stack deploy -c "$file" trial --prune --timeout 2m &&
    holds 'map(.spec.name) == ["trial_db"]' "$@" stack services trial &&
    "$@" stack delete trial --volumes --timeout 2m &&
    delete_left_data "$2" || return 1
  for noun in stack service network volume secret; do has_no_trial "$noun" "$@" || return 1; done
}

# check_stacks LABEL CLI HOST
check_stacks() { check "$1: $2 deploys, moves, prunes and deletes through $3" manages_stack "$2" "$3"; }

# check_operations_are_refused LABEL
check_operations_are_refused() {
  local host verb
  for host in "${managers[@]}"; do
    for verb in history rollback delete; do
      check "$1: stack $verb is refused through $host, naming the old managers" \
        eventually 10 is_refused_for_old_managers new_cli "$host" stack "$verb" shop
    done
    check "$1: so is a move" eventually 10 is_refused_for_old_managers new_cli "$host" volume move shop_data --to w4
  done
}

before_upgrade() {
  require "a stack with a volume is deployed" deploy_shop old_cli 1
  require "it runs" shop_runs_release 1
}

with_old_managers() {
  check_stacks "old managers" old_cli h1
  check "the new CLI reads the stack" holds 'length == 2' new_cli h1 stack services shop
  check_operations_are_refused "old managers"
}

with_mixed_managers() {
  local host old new
  for host in "${managers[@]}"; do
    if is_upgraded "$host"; then new=$host; else old=$host; fi
  done
  check_stacks "$1" old_cli "$new"
  check_stacks "$1" old_cli "$old"
  check_operations_are_refused "$1"
}

with_old_worker() {
  require "the stack is adopted as one deploy" eventually 30 shop_has_deploys 1
  check "the old CLI finds it unchanged" shop_is_unchanged old_cli
  check "the new CLI finds it unchanged" shop_is_unchanged new_cli
  check "its job ran once" shop_prints 'cat /data/migrations' 1
  check "no task was touched" eventually 30 nothing_restarted
  check_stacks "new managers" old_cli h1
  check_stacks "new managers" new_cli h1

  check "a changed deploy succeeds" deploy_shop new_cli 2
  check "with the new environment and secret" shop_runs_release 2
  check "it is in the history" shop_has_deploys 2
  check "the stack is rolled back" new_cli h1 stack rollback shop --timeout 2m
  check "to the adopted environment and secret" shop_runs_release 1
  require "the replaced tasks have stopped" eventually 60 holds \
    'all(.desiredState == "DESIRED_STATE_RUNNING" or .status.state != "TASK_STATE_RUNNING")' \
    new_cli h1 stack ps shop --all
  remember_tasks
}

with_new_workers() {
  check "the stack's volume has its data" eventually 30 shop_prints 'busybox head -n 2 /data/migrations' "1 2"
}

after_upgrade() {
  check "the old CLI deletes the adopted stack" old_cli h1 stack delete shop --volumes --timeout 2m
  check "it is no longer listed" eventually 10 holds '. == []' new_cli h1 stack list
  check "nor is its volume" holds '. == []' new_cli h1 volume list
}
