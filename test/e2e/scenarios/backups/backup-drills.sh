# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# PostgreSQL is backed up to S3, and a byte there is flipped. With no command typed an alert arrives; `repair` heals it,
# and a drill proves it with a query. Drills also survive a crash, and run on a schedule.
use alerts data backup-servers
fleet_up h1 store
mount_srv h1
backup_password
require "an S3 server" s3_up store
require "a receiver of alerts" start_receiver store
require "a cluster" starts h1 cluster init --node-id h1
require "with PostgreSQL" api image load "$(debian_image postgres)" --timeout 5m
put h1 shop/compose.yaml 'services:
  db:
    image: postgres:debian
    environment: {POSTGRES_PASSWORD: s3cret}
    volumes: [rows:/var/lib/postgresql/data]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 2s, retries: 90}
volumes:
  rows:
    x-warren:
      backup:
        verify: psql -U postgres -qAtc "select 1 / (count(*) = 100000)::int from orders"'
check "a stack" api stack deploy -c /srv/shop/compose.yaml shop --timeout 5m
check "with rows" shop_sql 'create table orders as select md5(n::text) from generate_series(1, 100000) n; checkpoint'
check "an alert" api alert add phone http://store:8000/json/hook --after 0s
check "a destination" api backup add offsite s3:http://store:9000/bucket --password-file "$FLEET/password" \
  --env-file "$FLEET/s3.env" --schedule '0 0 29 2 *' --verify-every 60s
check "a backup" api backup run
flip_byte "$FLEET/s3/bucket/volumes"
check "the alert arrives, with its reason" eventually 240 received json \
  'any(.text | test("CRITICAL: backup offsite is damaged.*\\nReason: .*Pack ID does not match"))'
api backup update offsite --verify-every never >/dev/null
check "a backup does not hide it" refuses 1 'backup repair offsite' api backup run
check "nor does a check that reads no data" refuses 1 'backup repair offsite' api backup check
check "the drill fails" refuses 1 'is damaged' api backup drill
require "the current restic, which a repair on S3 needs" use_current_restic h1
check "repair" tell api backup repair offsite --yes
check "ends the conditions, but for that of the drill" backup_conditions backup-drill-failed
check "the drill passes, with its query" says 'verify command' api backup drill --stack shop
check "and all is well" backup_conditions ''
check "the recovery is sent" eventually 60 received json 'any(.text | test("RESOLVED.*is damaged"))'

has_copy() { api service list -o json | grep drill-; }
drill_is() { equal "$(api backup list -o json | jq -r '.[0].drills[0].state')" "$1"; }
api backup drill >"$log/drill.out" 2>&1 &
drill=$!
check "a drill has started its copy" eventually 120 has_copy
check "the daemon is killed" ends KILL h1
check "and started again" starts h1 start
check "the drill is begun again, and passes" wait $drill
check "it leaves nothing" has_no_drill

# The first receiver holds back the end of a condition that has returned.
api alert add second http://store:8000/json/hook --after 0s >/dev/null
check "rows are lost, and backed up" shop_sql 'delete from orders; checkpoint'
api backup run >/dev/null
check "drills on a schedule" api backup update offsite --drill '* * * * *'
check "find that" eventually 240 backup_conditions backup-drill-failed
check "and report it" eventually 60 received json 'any(.text | test("second. CRITICAL: the drill"))'
api backup update offsite --drill never >/dev/null
check "and clean up" eventually 180 has_no_drill
check "deleting the destination" api backup delete offsite
check "is no recovery" eventually 90 received json 'any(.text | test("WITHDRAWN.*drill.*destination was deleted"))'
