# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A schedule follows the tag of a real PostgreSQL: to a good image, to a later major version, and to one that drops a
# table. Only the first reaches the live database.
use alerts data backup-servers registry
fleet_up h1
mount_srv h1
postgres=$(debian_image postgres)
postgres17=$(debian_image postgres17)
require "a cluster" starts h1 cluster init --node-id h1
require "a registry" registry_up h1
require "a receiver of alerts" start_receiver h1
check "an alert" api alert add phone http://127.0.0.1:8000/json/hook --after 0s
release "$postgres" postgres:latest one
put h1 shop/compose.yaml 'x-warren:
  update: {schedule: "* * * * *", min_age: 0s}
services:
  db:
    image: 127.0.0.1:5000/postgres
    environment: {POSTGRES_PASSWORD: s3cret}
    volumes: [rows:/var/lib/postgresql/data]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 2s, retries: 90}
    x-warren:
      backup:
        verify: psql -U postgres -qAtc "select 1 / (count(*) >= 100000)::int from orders"
volumes: {rows: {}}'
check "a stack" api stack deploy -c /srv/shop/compose.yaml shop --timeout 5m
check "with rows" shop_sql 'create table orders as select md5(n::text) from generate_series(1, 100000) n'

has_copy() { api service list -o json | grep drill-; }
updates_are() {
  equal "$(api operation list -o json | jq -r '.[] | select(.update).state[16:]' | sort | xargs)" "$1"
}
# alerted PATTERN: exactly one alert has such a summary.
alerted() { received json "map(select(.text | test(\"WARNING: .*$1\"))) | length == 1"; }
release "$postgres" postgres:latest two
check "the schedule rehearses a good image" eventually 240 has_copy
check "a row is written meanwhile" shop_sql "insert into orders values ('late')"
check "the daemon is killed" ends KILL h1
check "and started again" starts h1 start
check "the update succeeds all the same" eventually 300 updates_are SUCCEEDED
check "the database runs the new image" runs_version shop_db two
check "the audit log has it" says warren/schedule api audit
started=$(shop_sql 'select pg_postmaster_start_time()')

release "$postgres17" postgres:latest major
check "a later major version fails, with one alert" eventually 400 alerted 'rehearsal, shop_db exited with 1'
check "because it refuses the files" says 'incompatible with server' api operation list -o json
release "$postgres" postgres:latest dropper 'set -e
  echo "drop table orders" | entrypoint postgres --single postgres
  exec entrypoint postgres'
check "an image that drops the table fails, with one alert" eventually 400 alerted 'the verify command of shop_db'
check "which is a condition" shows h1 update-failed
sleep 65
check "neither is tried again" updates_are 'FAILED FAILED SUCCEEDED'
check "the live database never restarted, and has every row" \
  equal "$(shop_sql 'select pg_postmaster_start_time(), count(*) from orders')" "$started|100001"
check "nothing is left" has_no_drill
