# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Both machines are lost, and one byte of one small file is wrong in all backups of PostgreSQL. The operator follows
# only Warren's advice, and gets every row back.
use data backup-servers
fleet_up h1 h2 new
repository=$FLEET/repository
sql() { api service exec --timeout 30s db -- psql -U postgres -qAtc "$1" </dev/null; }
has_rows() { equal "$(sql "select count(*), md5(string_agg(item, '' order by item)) from orders")" "$1"; }
# The number of files besides the damaged one.
restic_restores() {
  rm -rf "$FLEET/out"
  restic_alone "$repository/volumes" restore --host rows latest --target "$FLEET/out" --exclude pg_ident.conf \
    >/dev/null 2>&1
  find "$FLEET/out" -type f | wc -l
}
# advice: the last command in the output of the previous one.
advice() { grep -oE 'warren (backup|cluster) [-a-zA-Z0-9: ]+$' "$log/told" | tail -1 | cut -d' ' -f2-; }

backup_password
quick_repository "$repository"
require "a manager" starts h1 cluster init --node-id h1
require "and a worker" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
require "an image" api image load "$(debian_image postgres)" --timeout 5m
api volume create rows --node h2 >/dev/null
check "PostgreSQL" api service create db --image postgres:debian --mount rows:/var/lib/postgresql/data \
  --env POSTGRES_PASSWORD=test --update-monitor 100ms --timeout 5m
check "with a table" eventually 120 sql 'create table orders (item text)'
check "a destination" api backup add nightly "$repository" --password-file "$FLEET/password" --schedule '0 0 29 2 *'
for night in 1 2 3; do
  sql 'insert into orders select md5(random()::text) from generate_series(1, 10000)'
  check "backup $night" api backup run
done
rows=$(sql "select count(*), md5(string_agg(item, '' order by item)) from orders")
small=$(run db 'sha256sum /var/lib/postgresql/data/pg_ident.conf' | cut -c-64)

for host in h1 h2; do
  fleet_power_off $host
  rm -rf "$(disk $host)"
done
check "one byte of one small file goes wrong" flip_blob "$repository/volumes" "$small"
files=$(restic_restores)
state=$(restic_alone "$repository/cluster" snapshots --json --host cluster | jq -r 'max_by(.time).id')
flip_at "$repository/cluster/snapshots/$state" 40

API=new
restore=(api cluster restore --from "$repository" --password-file "$FLEET/password" --workers-lost)
check "an unreadable snapshot of the state stops the restore" tell refuses 1 'use --state' "${restore[@]}"
check "and the older one that it names is restored" "${restore[@]}" --state "$(grep -oP -- '--state \K\w+' "$log/told")"
check "the cluster starts" starts new start
check "the database is not restored" tell refuses 1 'not all data is back' api backup restore --lost
check "and the advice is a partial restore" equal "$(advice)" 'backup restore --lost --partial'

check "a repair, which an operator may try first" says '3 snapshots could not be healed' api backup repair nightly --yes
check "leaves restic all that it could restore" equal "$(restic_restores)" "$files"
check "so does a prune" refuses 1 'no newer backup' api backup prune
check "which keeps the snapshots" equal "$(restic_restores)" "$files"

check "the partial restore" tell refuses 1 'Restored in part' api backup restore --lost --partial
check "names the file" told 'pg_ident.conf.* is missing or incomplete' 'Restored in part'
check "PostgreSQL has every row" eventually 120 has_rows "$rows"
check "a new backup" api backup run
check "is whole" api backup check --read-data
check "the prune no longer fails" api backup prune
check "and no condition is left" backup_conditions ''
