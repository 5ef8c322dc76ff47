# shellcheck shell=bash disable=SC2034,SC2154 # upgrade.sh and standbys.sh share the variables
# The checks of ../../upgrade.sh for 0.6.0. Nothing needs a later feature level, so nothing is refused because of its
# managers. Its log driver, its logins, its usage history and its updates' copies have to work at each stage.
use registry dashboard

has_standbys=true
limits_features=false
# The host on which the browser runs.
API=h1

is_verified() { new_cli h1 volume verify "$1"; }

# create_counter SERVICE NODE: each of its containers prints 1, 2, 3 and so on, and fails once it has the file /tmp/end.
create_counter() {
  # shellcheck disable=SC2016 # the container's shell expands it
  old_cli h1 service create "$1" --image web:demo --constraint "node.id==$2" --stop-timeout 0s --update-monitor 0s \
    --timeout 2m -- sh -c 'until [ -e /tmp/end ]; do echo $((n += 1)); sleep 1; done; echo end >&2; exit 1'
}

# count_of SERVICE ENDED: prints the last number. It fails unless the log has every line of that many failed
# containers, and of the running one.
count_of() {
  new_cli h1 service logs "$1" --no-prefix 2>&1 | awk -v expected="$2" '
    $0 == "end" { ended++; count = 0; next }
    $0 != ++count { print "line " NR " is " $0 ", not " count >"/dev/stderr"; wrong = 1; exit }
    END { if (wrong || ended != expected || !count) exit 1; print count }'
}
counts_beyond() { (($(count_of "$1" "$2") + 0 > $3)); }

# keeps_logging SERVICE ENDED: it also waits for a worker that is reconnecting after a change of the managers.
keeps_logging() { eventually 60 count_of "$@" && eventually 30 counts_beyond "$@" "$(count_of "$@")"; }

end_container() { new_cli h1 service exec "$1" -- sh -c ': >/tmp/end' </dev/null; }

# has_log_driver SERVICE NODE old|new: that binary writes the log of its task.
has_log_driver() {
  local task pid host
  host=$(host_of "$2")
  task=$(new_cli h1 service ps "$1" -o json | jq -er '.[0].id') &&
    pid=$(on "$host" pgrep -f "warren-log-driver .*/$task") &&
    on "$host" test "/proc/$pid/exe" -ef "$MACHINE/bin/warren-$3"
}

# The usage files have whole seconds.
has_usage_since_start() { holds ".[0].periods[0].from[:19] == \"$first_usage\"" "$1" h1 stats early --since 3h; }
remember_usage() { first_usage=$(old_cli h1 stats early --since 3h -o json | jq -er '.[0].periods[0].from[:19]'); }

# invite CLI NAME: prints the link.
invite() { "$1" h1 access invite "$2" --role viewer -q; }
log_in_ann() { old_cli h1 certificate ca >"$log/ca.pem" && ann=$(log_in "$(invite old_cli ann)"); }

# is_known_to_each_manager TOKEN NAME
is_known_to_each_manager() {
  local dashboard_host
  for dashboard_host in "${managers[@]}"; do eventually 60 feed_has "$1" cluster "\"name\":\"$2\"" || return 1; done
}

# logs_in_at HOST NAME: that manager's dashboard accepts a new invitation, and each manager knows the login.
logs_in_at() {
  local token
  token=$(dashboard_host=$1 log_in "$(invite new_cli "$2")") && is_known_to_each_manager "$token" "$2"
}

# in_stack STACK SCRIPT
in_stack() { new_cli h1 service exec "$1_app" -- sh -ec "$2" </dev/null; }
# shellcheck disable=SC2016 # the container's shell expands it
has_version_and_rows() { equal "$(in_stack "$1" 'echo $VERSION $(cat /data/rows)')" "$2 $2"; }

# The stacks w4 and w5 each run on the worker of that name, and follow a tag of the registry there.
deploy_and_update_stack() {
  cat >"$MACHINE/updated.yaml" <<YAML
services:
  app:
    image: 127.0.0.1:5000/$1:1
    stop_grace_period: 0s
    volumes: ["rows:/data"]
    healthcheck: {test: [CMD, ls], interval: 1m, start_period: 1m, start_interval: 200ms}
    deploy: {placement: {constraints: [node.id==$1]}, update_config: {monitor: 0s}, rollback_config: {monitor: 0s}}
volumes:
  rows:
YAML
  registry_up "$(host_of "$1")" && release "$MACHINE/web.tar" "$1:1" first &&
    old_cli h1 stack deploy -c "$MACHINE/updated.yaml" "$1" --timeout 2m && in_stack "$1" 'echo first >/data/rows' &&
    release "$MACHINE/web.tar" "$1:1" second && old_cli h1 stack update "$1" --timeout 5m &&
    in_stack "$1" 'echo second >/data/rows'
}

# returns_with_data CLI STACK VERSION
returns_with_data() { "$1" h1 stack rollback "$2" --with-data --yes --timeout 2m && has_version_and_rows "$2" "$3"; }

before_upgrade() {
  require "a container on w4 prints lines" create_counter early w4
  create_standbys w4 w5 intact
  require "the dashboard is enabled" old_cli h1 dashboard enable
  require "a browser logs in" log_in_ann
  require "w4 has measured its usage" eventually 90 remember_usage
}

# These containers start only now, because upgrade.sh lets no earlier one be replaced.
with_old_managers() {
  local node
  check "the old container keeps logging under the new worker" keeps_logging early 0
  check "old managers read the usage that w4 stored before its upgrade" has_usage_since_start old_cli
  require "a container on w5 prints lines" create_counter late w5
  for node in w4 w5; do require "a stack on $node is updated" deploy_and_update_stack "$node"; done
  check "old managers roll it back with its data on the new worker" returns_with_data new_cli w4 first
  check "the old and the new worker verify each other's standby" for_both eventually 60 is_verified
}

with_mixed_managers() {
  check "$1: each manager knows the old login" is_known_to_each_manager "$ann" ann
  [ "$1" = "new leader" ] || return 0
  check "$1: and a login at the old manager" logs_in_at "$last" bob
  check "$1: and one at a new manager" logs_in_at "${followers[0]}" cleo
}

with_old_worker() {
  check "new managers roll an update back with its data on the old worker" returns_with_data old_cli w5 first
  check "the standbys are verified under new managers" for_both eventually 60 is_verified
  # A package replaces the binary before the daemon restarts, so the old daemon may start the new log driver.
  install_on h5 new
  check "a container fails after its old daemon's binary was replaced" end_container late
  check "it is restarted, and its log goes on" keeps_logging late 1
  check "through the new driver" has_log_driver late w5 new
}

with_new_workers() { check "the standbys are verified between new workers" for_both eventually 60 is_verified; }

after_upgrade() {
  check "the container of 0.6.0 has logged every line, and goes on" keeps_logging early 0
  check "through the old driver" has_log_driver early w4 old
  check "it fails" end_container early
  check "it is restarted, and its log goes on after the old lines" keeps_logging early 1
  check "through the new driver" has_log_driver early w4 new
  check "the log of the other container goes on too" keeps_logging late 1
  check "the usage history begins before the upgrade" has_usage_since_start new_cli
  check "each manager knows the login from 0.6.0" is_known_to_each_manager "$ann" ann
  check "the rollback that old managers made is undone" returns_with_data new_cli w4 second
  check "and so is the one on the old worker" returns_with_data new_cli w5 second
}
