# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# PostgreSQL with a standby server on h2 or h3, and a client on h1 that records each commit that was acknowledged.
use data databases failovers ledger
API=h1

# wal_fleet [IMAGE]: a manager and two workers, with that image of scripts/debian-image.sh as postgres:debian.
wal_fleet() {
  local host
  starts h1 cluster init --node-id h1 && with_systemd_stub joins h2 && with_systemd_stub joins h3 || return 1
  for host in h1 h2 h3; do c $host images import "$(debian_image "${1:-postgres}")" || return 1; done
}

# deploy_shop STANDBY [LINE OF THE DATABASE'S SERVICE...]: the volume shop_data is at $DATA_AT. There is no health check.
deploy_shop() {
  echo test >"$FLEET/password"
  cat >"$FLEET/compose.yaml" <<END
services:
  db:
    image: postgres:debian
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/password, PGDATABASE: postgres${DB_ENV:+, $DB_ENV}}
    secrets: [password]
    volumes: ["data:${DATA_AT:-/var/lib/postgresql/data}"${DB_MOUNT:+, $DB_MOUNT}]
    deploy: {placement: {constraints: [node.id != h1]}}
    x-warren: {standby: $1}
$(printf '    %s\n' "${@:2}")
  client:
    image: postgres:debian
    entrypoint: [sleep, infinity]
    stop_signal: SIGKILL
    environment: {PGHOST: db, PGPORT: "${DB_PORT:-5432}", PGUSER: ${DB_USER:-postgres}, PGPASSWORD: test,
      PGDATABASE: postgres, PGCONNECT_TIMEOUT: "2"}
    deploy: {placement: {constraints: [node.id == h1]}}
volumes: {data: {}, files: {}}
secrets: {password: {file: ./password}}
END
  api stack deploy -c "$FLEET/compose.yaml" shop --timeout 3m
}
ask() { run_in shop_client psql -qAt -v ON_ERROR_STOP=1 -c "$1"; }
answers_with() { equal "$(ask "$1")" "$2"; }
# create_tables [SCALE]
create_tables() {
  eventually 60 ask 'create table rows (n bigserial primary key, at bigint)' &&
    run_in shop_client pgbench --initialize --quiet --scale "${1:-1}"
}
is_streaming() { standby_is shop_data '.walLag != null and .walProblem == null and .state == "ok"'; }
streams() { eventually "${1:-120}" is_streaming; }
sync_state="select sync_state from pg_stat_replication where application_name = 'warren_standby'"
is_in_sync() { standby_is shop_data '.inSync and .autoReady and .state == "ok"'; }
syncs() { eventually "${1:-120}" is_in_sync; }

# start_commits [RATE [CONNECTION]]: numbered rows beside pgbench, until stop_commits. Both reconnect after a failure.
start_commits() {
  run_in shop_client sh -c 'printf "%s\n" "$0" "\\watch 0.02" >/tmp/commits.sql
    rm -f /tmp/stop /tmp/commits
    link="tcp_user_timeout=2000 keepalives_idle=1 keepalives_interval=1 $2"
    while [ ! -e /tmp/stop ]; do pgbench --no-vacuum --client 2 --rate "$1" --time 86400 "$link"; sleep 0.5; done >/dev/null &
    while [ ! -e /tmp/stop ]; do psql -qAt -f /tmp/commits.sql "$link"; sleep 0.05; done >>/tmp/commits' \
    'insert into rows (at) values (extract(epoch from clock_timestamp()) * 1000) returning n, at' "${1:-50}" "${2:-}" \
    2>"$log/client.log" &
  committer=$!
  commits_go_on 60
}
stop_commits() {
  run_in shop_client sh -c 'touch /tmp/stop; cd /proc; for pid in [0-9]*; do
    case $(cat $pid/comm) in psql | pgbench) kill -9 $pid ;; esac; done' 2>/dev/null
  eventually 10 has_exited "$committer" || stop_commits
}
has_exited() { [ ! -d "/proc/$1" ]; }
# The rows that the client was told are committed, as "ROW|MILLISECONDS".
commits() { run_in shop_client cat /tmp/commits | grep -E '^[0-9]+\|[0-9]{13}$'; }
has_commit_after() { [ "$(commits | tail -n 1 | cut -d'|' -f2)" -gt "$1" ]; }
# commits_go_on [SECONDS]
commits_go_on() { eventually "${1:-60}" has_commit_after "$(now_ms)"; }
# longest_pause SINCE: between two acknowledged commits, in milliseconds.
longest_pause() {
  commits | awk -F'|' -v since="$1" '$2 > since && last && $2 - last > gap { gap = $2 - last } { last = $2 }
    END { print gap + 0 }'
}
# missing_rows: the client's record is read first, so that the table has had time for each of its rows.
missing_rows() {
  commits | sort >"$log/acknowledged" && ask 'select n, at from rows' | sort >"$log/kept" &&
    [ -s "$log/acknowledged" ] && [ -s "$log/kept" ] && comm -23 "$log/acknowledged" "$log/kept"
}
has_all_commits() { local rows && rows=$(missing_rows) && equal "$(head -3 <<<"$rows")" ''; }
is_sound() {
  answers_with 'select (select sum(abalance) from pgbench_accounts) = coalesce(sum(delta), 0) from pgbench_history' t &&
    run_in shop_client sh -c '! command -v pg_amcheck || pg_amcheck --install-missing --heapallindexed'
}

# Sets $old to the database's node, and $new to the other one.
find_nodes() { old=$(volume shop_data .nodeId) && new=$(other "$old"); }
lose_primary() { find_nodes && cut_at=$(now_ms) && unplug "$old"; }
answers_on() { runs_on shop_db "$1" && ask 'select 1'; }
takes_over() { eventually 180 answers_on "$new"; }
start_daemon() { with_systemd_stub starts "$1" start; }
bring_back() { plug_in "$old" && start_daemon "$old"; }
check_rows() {
  check "no acknowledged row is missing" has_all_commits
  check "its tables and indexes agree" is_sound
}
check_failover() {
  require "the database answers on the other node" takes_over
  check_rows
  check "Warren says that nothing was lost" claims_no_loss shop_data "$old"
}
bases_sent() { cat "$log"/h[23].log | grep -c ' replica.sent '; }
# PostgreSQL logs it if Warren's settings were missing at its start. Its first commits would not have waited then.
started_with_settings() {
  api task logs "$(running shop_db '.[0].id')" >"$log/db.log" 2>&1 && grep -q 'ready to accept' "$log/db.log" &&
    finds_nothing grep 'skipping missing' "$log/db.log"
}
has_no_standby_server() { equal "$(c "$1" containers list -q | grep '^standby-')" ''; }
