# shellcheck shell=bash disable=SC2154 # upgrade.sh sets log and managers
# The checks of ../../upgrade.sh for 0.1.0, which lacks secrets and the cluster network.

secret_value=correct-horse
create_secret() { printf %s "$secret_value" | new_cli "$1" secret create password -; }

reader_waits_for_upgrade() {
  holds 'length == 1 and (.[0].status | .state == "TASK_STATE_PENDING" and (.message // "" | test("\\bw5\\b"))
    and (.message | test("upgrade")))' new_cli h1 service ps reader --all
}
reader_has_secret() {
  equal "$(new_cli h1 service exec reader -- cat /run/secrets/password </dev/null)" "$secret_value"
}
reaches_all() {
  # shellcheck disable=SC2016 # for the container's shell
  equal "$(new_cli h1 service exec client -- sh -c 'for n in $(busybox seq 60); do busybox timeout 2 wget -qO- http://web/cgi-bin/whoami; done' </dev/null |
    sort -u | wc -l)" 4
}

before_upgrade() { :; }
with_old_managers() { :; }

# A secret that is stored too early cannot pass on a later attempt: that fails with "already exists".
with_mixed_managers() {
  local host
  for host in "${managers[@]}"; do
    is_upgraded "$host" || continue
    check "$1: a secret is refused through $host, naming the old managers" \
      eventually 10 is_refused_for_old_managers create_secret "$host"
  done
}

with_old_worker() {
  require "the secret is accepted" eventually 10 create_secret h1
  check "a service with the secret is created for the old worker" \
    new_cli h1 service create reader --image web:demo --secret password --constraint node.id==w5 --detach
  check "its task is pending, and says to upgrade w5" eventually 20 reader_waits_for_upgrade
  check "writes continue" writes_continue
  check "the task stays pending" reader_waits_for_upgrade
  check "the old worker started nothing" equal "$(runs h5 | sed 's/^/h5 /')" "$(grep '^h5 ' "$log/containers")"
}

with_new_workers() {
  check "the task runs" eventually 60 holds '.tally.running == 1' new_cli h1 service inspect reader
  check "and reads its secret" eventually 10 reader_has_secret
}

after_upgrade() {
  section "the cluster network"
  check "a new service is created" \
    new_cli h1 service create client --image web:demo --constraint node.id==w4 --stop-timeout 0s
  check "service ps marks the old containers" grep "not in the cluster network" <(new_cli h1 service ps web)
  check "their port still answers" on h4 curl -fsS -m 3 http://127.0.0.1:8001/
  check "an update moves them" \
    new_cli h1 service update web --force --update-monitor 500ms --stop-timeout 1s --timeout 3m
  check "and all are reached by name" eventually 60 reaches_all
}
