# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# PostgreSQL in an absolute path is taken over from Docker, without any backup. A schedule takes a slow migration. The
# next image wrecks a table only when it is live, and the printed command brings back the image and every row.
override api on
use probes takeover registry
machine_boot
on() { on_host "${@:2}"; }
api() { on_host "$WARREN" "$@"; }
REGISTRY_HOST=machine
postgres=$(debian_image postgres)
client=$(debian_image app)
start_surroundings
unpack_docker
require "Docker runs" docker_start

# app VERSION MIGRATION: the application has no check and no data of its own. It opens its port after the migration.
app() {
  release "$client" app:latest "$1" "set -e; until pg_isready; do sleep 1; done; $2; exec busybox httpd -f -p 8000"
}
sql() { in_project "$@" compose exec -T db psql -U postgres -qAtc "$query" </dev/null; }
rows() { query='select count(*), md5(string_agg(orders::text, $$ $$ order by n)) from orders' sql "$WARREN"; }
app_runs() { equal "$(compose exec -T app sh -c 'echo $VERSION' </dev/null)" "$1"; }
updates() { api operation list -o json | jq 'map(select(.update)) | sort_by(.meta.createdAt)'; }
updates_are() { equal "$(updates | jq -r '.[].state[16:]' | xargs)" "$1"; }

release "$postgres" postgres:latest db
app one :
cat >"$PROJECT/compose.yaml" <<END
services:
  db:
    image: 127.0.0.1:5000/postgres
    restart: always
    environment: {POSTGRES_PASSWORD: s3cret}
    volumes: [$MACHINE/disk/pgdata:/var/lib/postgresql/data]
  app:
    image: 127.0.0.1:5000/app
    restart: always
    stop_grace_period: 0s
    depends_on: [db]
    environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: s3cret}
    x-warren:
      update: {schedule: "* * * * *", min_age: 0s}
END
ln -s "$MACHINE/bin/docker-compose" "$MACHINE/.docker/cli-plugins"
check "a project" dock compose up -d
check "with its database" eventually 180 dock compose exec -T app pg_isready </dev/null
query='create table orders as select n, md5(n::text) from generate_series(1, 100000) n'
check "and rows" sql docker
require "Warren runs" warren_start
check "and takes it over" takeover shop --timeout 5m

app two 'psql -c "alter table orders add if not exists paid bool"; sleep 40; psql -c "update orders set paid = true"'
check "the schedule takes a slow migration" eventually 600 updates_are SUCCEEDED
query='select count(*) from orders where paid'
check "which had finished when the update did" equal "$(sql "$WARREN")" 100000
check "the new image runs" app_runs two
query="insert into orders values (0, 'late')"
check "a later row" sql "$WARREN"
before=$(rows)

# Only the live service finds the name outside.test.
app three 'if busybox nslookup -type=a outside.test; then psql -c "delete from orders where n > 10"; exit 1; fi'
check "the next image passes its rehearsal, and fails live" eventually 600 updates_are 'SUCCEEDED FAILED'
check "it has wrecked the table" equal "$(rows | cut -d'|' -f1)" 11
advice=$({ api status -o json || true; } | jq -r '.. | strings | select(test("--with-data"))' | sed -n 1p)
read -ra command <<<"$(grep -o 'stack rollback .* --with-data' <<<"$advice")"
check "status names one command" equal "${command[*]:0:3}" 'stack rollback shop'
check "which works" api "${command[@]}" --yes
check "the earlier image runs" app_runs two
check "and every row is back" eventually 60 eval 'equal "$(rows)" "$before"'
check "the data is in its path" test -s "$MACHINE/disk/pgdata/PG_VERSION"
sleep 65
check "the schedule leaves that image alone" updates_are 'SUCCEEDED FAILED'
check "and status no longer advises the rollback" eval '{ api status || true; } | finds_nothing grep with-data'
