# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# PostgreSQL with a streamed log on h2 or h3, and a client on h1 that records each commit that was acknowledged.
use data databases failovers ledger
API=h1
commits=$log/commits

# wal_fleet [IMAGE]: a manager and two workers, with that image of scripts/debian-image.sh as postgres:debian.
wal_fleet() {
  local host
  starts h1 cluster init --node-id h1 && joins h2 && joins h3 || return 1
  for host in h1 h2 h3; do c $host images import "$(debian_image "${1:-postgres}")" || return 1; done
}

# deploy_shop STANDBY [LINE OF THE DATABASE'S SERVICE...]: the volume shop_data is at $DATA_AT.
deploy_shop() {
  cat >"$FLEET/compose.yaml" <<END
services:
  db:
    image: postgres:debian
    environment: {POSTGRES_PASSWORD: test, PGDATABASE: postgres${DB_ENV:+, $DB_ENV}}
    volumes: ["data:${DATA_AT:-/var/lib/postgresql/data}"${DB_MOUNT:+, $DB_MOUNT}]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 1s}
    deploy: {placement: {constraints: [node.id != h1]}}
$(printf '    %s\n' "${@:2}")
  client:
    image: postgres:debian
    entrypoint: [sleep, infinity]
    stop_signal: SIGKILL
    environment: {PGHOST: db, PGPORT: "${DB_PORT:-5432}", PGUSER: ${DB_USER:-postgres}, PGPASSWORD: test,
      PGDATABASE: postgres, PGCONNECT_TIMEOUT: "2"}
    deploy: {placement: {constraints: [node.id == h1]}}
volumes: {data: {x-warren: {standby: $1}}, files: {}}
END
  api stack deploy -c "$FLEET/compose.yaml" shop --timeout 3m
}
ask() { run_in shop_client psql -qAt -v ON_ERROR_STOP=1 -c "$1"; }
# create_tables [SCALE]
create_tables() {
  eventually 60 ask 'create table rows (n int primary key)' && run_in shop_client pgbench --initialize --quiet --scale "${1:-1}"
}
is_streaming() { standby_is shop_data '.autoReady and .walLag != null and .walProblem == null'; }
streams() { eventually "${1:-120}" is_streaming; }

# start_commits [RATE]: numbered rows beside pgbench, until stop_commits. A line of $commits is "ROW|MILLISECONDS".
start_commits() {
  : >"$commits"
  run_in shop_client sh -c 'echo $$ >/tmp/pids
    pgbench --no-vacuum --client 2 --rate "$1" --time 86400 >/dev/null &
    echo $! >>/tmp/pids
    printf "%s\n" "$0" "\\watch 0.02" >/tmp/commits.sql
    exec psql -qAt -f /tmp/commits.sql' \
    "insert into rows select coalesce(max(n), 0) + 1 from rows
      returning n, (extract(epoch from clock_timestamp()) * 1000)::bigint" "${1:-100}" >"$commits" 2>"$log/client.log" &
  committer=$!
  eventually 30 grep -q '|' "$commits"
}
stop_commits() {
  run_in shop_client sh -c 'kill -9 $(cat /tmp/pids)' 2>/dev/null
  wait "$committer" || true
}

# lose_primary: a power cut. Sets $old and $new.
lose_primary() {
  old=$(volume shop_data .nodeId)
  new=$(other "$old")
  cut_at=$(now_ms)
  unplug "$old"
  stop_commits
}
answers_on() { runs_on shop_db "$1" && ask 'select 1'; }
takes_over() { eventually 180 answers_on "$new" && echo "after $(($(now_ms) - cut_at)) ms"; }
bring_back() { plug_in "$old" && starts "$old" start && eventually 60 api volume delete --now "$(superseded)"; }
superseded() { api volume list -o json | jq -er 'first(.[].name | select(startswith("shop_data-superseded")))'; }

# lost_ms: from the first acknowledged row that is missing to the last one; 0 if none is.
lost_ms() {
  awk -F'|' -v kept="$(ask 'select max(n) from rows')" '$2 && $1 > kept { first = first ? first : $2; last = $2 }
    END { print last - first }' "$commits"
}
lost_less_than() { local lost && lost=$(lost_ms) && echo "lost $lost ms" && [ "$lost" -lt "$1" ]; }
# No row is missing that was acknowledged before the time that Warren names. A row's time is read before its commit, so
# only the next row's time is certain to be after the acknowledgement.
lost_no_more_than_said() {
  local said kept
  said=$(date -d "$(volume shop_data .standbyStatus.lastFailover.dataTime)" +%s%3N) &&
    kept=$(ask 'select max(n) from rows') || return 1
  echo "said: $((cut_at - said)) ms before the cut"
  equal "$(awk -F'|' -v kept="$kept" -v said="$said" '$2 && $1 > kept + 1 && $2 < said' "$commits" | head -3)" ''
}
is_sound() {
  equal "$(ask 'select count(*) = coalesce(max(n), 0) from rows')" t &&
    equal "$(ask 'select (select sum(abalance) from pgbench_accounts) = coalesce(sum(delta), 0) from pgbench_history')" t &&
    run_in shop_client sh -c '! command -v pg_amcheck || pg_amcheck --install-missing --heapallindexed'
}
# check_failover [MILLISECONDS]: with that limit on the loss.
check_failover() {
  require "the database answers on the other node" takes_over
  check "its rows have no gap, and its tables and indexes agree" is_sound
  check "no more is lost than Warren says" lost_no_more_than_said
  [ -z "${1:-}" ] || check "which is less than $1 ms of commits" lost_less_than "$1"
  echo "        $(lost_ms) ms lost; $(lost_no_more_than_said)"
}
# last_failover_says PATTERN
last_failover_says() {
  api operation list -o json | jq -r 'map(select(.failover)) | max_by(.meta.createdAt) | .findings[]?.text' | grep -- "$1"
}
has_no_tools() { equal "$(c "$1" containers list -q | grep '^tool-')" ''; }
