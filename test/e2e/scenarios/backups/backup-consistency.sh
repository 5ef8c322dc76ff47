# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# PostgreSQL under pgbench and SQLite with mmap are backed up under load, BACKUP_ROUNDS times on ext4 and on XFS.
# PostgreSQL has its tables and its WAL on different volumes, so both must be of the same moment.
use fleet probes databases

lite() { run_in "$1" sqlite3 -cmd '.timeout 30000' /more/bank.db "$2"; }
create_databases() {
  postgres db main --mount more:/more && run_in db install -d -o postgres /more/tables &&
    sql db "create tablespace more location '/more/tables'" &&
    run_in db pgbench -U postgres --initialize --quiet --tablespace more &&
    sql db 'alter table pgbench_history add id serial' &&
    # Small, so that pages are written and checkpoints happen during the backups.
    sql db "alter system set max_wal_size = '32MB'" && sql db 'select pg_reload_conf()' &&
    lite db 'pragma journal_mode = wal; create table history (id integer primary key, delta);
      create table accounts as select 0 as balance, randomblob(500) as filler from generate_series(1, 5000)'
}
start_sqlite_load() {
  # shellcheck disable=SC2016 # for the inner shell
  run_in db sh -c '{ echo "$0"; while echo "$1$1$1$1$1"; do sleep 0.1; done; } | sqlite3 -bail /more/bank.db' \
    'pragma busy_timeout = 30000; pragma mmap_size = 268435456; pragma wal_autocheckpoint = 20;' \
    'begin immediate; insert into history (delta) values (random() % 1000);
      update accounts set balance = balance + (select delta from history where id = last_insert_rowid())
        where rowid = last_insert_rowid() * 7919 % 5000 + 1; commit;' >"$log/sqlite.out" 2>&1 &
  disown
}

commits() {
  { sql "$1" "select 'postgres', id from pgbench_history" && lite "$1" "select 'sqlite', id from history"; } | sort
}
both_have_new_commits() {
  commits db >"$log/now" &&
    equal "$(comm -13 "$log/acknowledged" "$log/now" | cut -d'|' -f1 | uniq | xargs)" "postgres sqlite" &&
    mv "$log/now" "$log/acknowledged"
}
starts_restored() {
  api backup restore main --as "main$1" --yes && api backup restore more --as "more$1" --yes &&
    postgres "copy$1" "main$1" --mount "more$1:/more"
}
lacks_no_commit() { commits "$1" >"$log/found" && equal "$(comm -23 "$log/acknowledged" "$log/found" | xargs)" ""; }
has_equal_sums() {
  equal "$(sql "$1" 'select count(*) from (
    select sum(abalance) from pgbench_accounts union select sum(tbalance) from pgbench_tellers union
    select sum(bbalance) from pgbench_branches union select sum(delta) from pgbench_history) sums')" 1 &&
    equal "$(lite "$1" 'pragma integrity_check;
      select sum(balance) - (select sum(delta) from history) from accounts' | xargs)" "ok 0"
}

fleet_up ext4 xfs
for API in ext4 xfs; do
  # The limit allows for a machine that runs other scenarios.
  require "a node has its volumes on $API" node_with_backups $API 4G --max-freeze 30s
  check "the databases are made" create_databases
  # Otherwise every round would wait for a load that never comes.
  [ "$failed" = 0 ] || break
  process=$(running db '.[0].status.pid')
  start_pgbench 50
  start_sqlite_load
  : >"$log/acknowledged"
  for round in $(seq "${BACKUP_ROUNDS:-2}"); do
    check "$API, round $round: both databases are under load" eventually 60 both_have_new_commits
    check "a backup succeeds" backs_up main
    check "its restore starts (frozen for $(frozen_for))" starts_restored "$round"
    check "with every acknowledged commit" lacks_no_commit "copy$round"
    check "and equal sums" has_equal_sums "copy$round"
    api service delete "copy$round" >/dev/null 2>&1
    for name in main more; do eventually 60 api volume delete "$name$round" --now; done
  done
  check "the service was never restarted" equal "$(running db '.[0].status.pid')" "$process"
  fleet_power_off $API
done
