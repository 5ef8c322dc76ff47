# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# PostgreSQL is backed up to S3 while it serves. Its hosts are destroyed, and two commands bring it back on a new one.
use data backup-servers
fleet_up h1 h2 new store
repository=s3:http://store:9000/bucket
credentials=(--password-file "$FLEET/password" --env-file "$FLEET/s3.env")
selects() { equal "$(shop_sql "$1")" "$2"; }

# Plain HTTP is for loopback only, so each host serves the same registry directory.
echo "{version: 0.1, storage: {filesystem: {rootdirectory: $FLEET/registry}}, http: {addr: '127.0.0.1:5000'}}" \
  >"$FLEET/registry.yaml"
for host in h1 h2 new; do
  mount_srv $host
  server_up $host 5000 docker-registry serve "$FLEET/registry.yaml"
done
on h1 "$E2E/helpers/push-image.sh" "$(debian_image postgres)" postgres
on h1 "$E2E/helpers/push-image.sh" "$MACHINE/web.tar" web
backup_password
require "an S3 server" s3_up store
require "a manager" starts h1 cluster init --node-id h1
require "and a worker" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
api volume create rows --node h2 >/dev/null
put h1 shop/password s3cret
compose h1:shop "$(IMAGE=127.0.0.1:5000/web svc web ./uploads:/uploads '' 'secrets: [password]')" \
  '  db: {image: "127.0.0.1:5000/postgres", volumes: [rows:/var/lib/postgresql/data],' \
  '    environment: {POSTGRES_PASSWORD: s3cret},' \
  '    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 2s, retries: 90}}' \
  'volumes: {rows: {external: true}}' 'secrets: {password: {file: ./password}}'
check "a stack with PostgreSQL" api stack deploy -c /srv/shop/compose.yaml shop --timeout 5m
mark shop_web /uploads photo
shop_sql 'create table orders as select generate_series(1, 1000) as number'
check "a destination" api backup add offsite "$repository" "${credentials[@]}"
api service exec shop_db -- psql -U postgres -c 'do $$ begin loop
  insert into orders select max(number) + 1 from orders; commit; perform pg_sleep(0.05); end loop; end $$' \
  </dev/null >/dev/null 2>&1 &
disown
check "a client writes" eventually 30 selects 'select count(*) > 1000 from orders' t
acknowledged=$(shop_sql 'select count(*) from orders')
check "a backup meanwhile" api backup run

for host in h1 h2; do
  fleet_power_off $host
  rm -rf "$(disk $host)"
done
API=new
check "the first command restores the cluster" api cluster restore --from "$repository" "${credentials[@]}" --workers-lost
check "the second starts it" starts new start
check "PostgreSQL has every acknowledged row, with no gap" \
  eventually 300 selects "select count(*) >= $acknowledged and count(*) = max(number) from orders" t
check "the relative path is back" eventually 120 prints shop_web 'cat /uploads/marker' photo
check "and so is the secret" prints shop_web 'cat /run/secrets/password' s3cret

echo "  -- restic alone, as in the guide"
alone() {
  on store sh -c 'set -a && . "$0" && exec restic --no-cache "$@"' "$FLEET/s3.env" \
    -r "$repository/volumes" --password-file "$FLEET/password" "$@"
}
check "it prints one file" \
  equal "$(alone dump --host rows latest /data/PG_VERSION)" "$(shop_sql 'show server_version_num' | cut -c-2)"
check "it restores a volume" alone restore --host "$(volume ./uploads .name)" latest --target "$FLEET/out"
check "as a directory" equal "$(cat "$FLEET/out/data/marker")" photo
