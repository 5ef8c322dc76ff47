# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Restarts, updates, switchovers and reboots of PostgreSQL need no new base, and lose nothing. A backup commits alone.
use wal
fleet_up h1 h2 h3
require "three nodes run" wal_fleet
require "a database asks for a standby" deploy_shop true 'command: [postgres, -c, wal_level=logical]'
require "it gets tables" create_tables
require "its standby server gets in sync" syncs
require "a client commits rows" start_commits
copies=$(bases_sent)
has_no_new_base() { syncs && equal "$(bases_sent)" "$copies"; }
# step DESCRIPTION COMMAND...
step() {
  local began
  began=$(now_ms)
  check "$@"
  check "commits go on" commits_go_on
  check "and no new base is sent" has_no_new_base
  echo "        the longest pause was $(longest_pause "$began") ms"
}
restart_daemon() { ends TERM "$1" && commits_go_on 10 && start_daemon "$1"; }

find_nodes
check "volume list says that it is in sync" says "$new:sync" api volume list
check "its files cannot be compared" refuses 1 pg_amcheck api volume verify shop_data
step "the database restarts" api service restart shop_db
step "the primary's daemon restarts" restart_daemon "$old"
step "the standby's daemon restarts" restart_daemon "$new"
check "no commit has waited for either in vain" finds_nothing grep 'did not acknowledge' "$log/$old.log"
step "an update raises limits" deploy_shop true \
  'command: [postgres, -c, wal_level=logical, -c, max_connections=200, -c, max_prepared_transactions=5]'
check "the new server had its settings before its start" started_with_settings
check "the standby server gets them" eventually 60 on "$new" pgrep -f 'max_prepared_transactions=[5]'
ask "begin; create table prepared (); prepare transaction 'open'" >/dev/null

ask "create unlogged table cache as select generate_series(1, 100000) n" >/dev/null
ask "commit prepared 'open'" >/dev/null
ask "select pg_create_logical_replication_slot('theirs', 'pgoutput')" >/dev/null
ask "alter system set work_mem = '7MB'" >/dev/null
check "what a failover would lose is named" eventually 60 standby_is shop_data '.notKept | join(" ") | test("theirs.*unlogged")'
has_unlogged_files() {
  answers_with 'select count(*) from cache' 100000 && answers_with 'select slot_name from pg_replication_slots' theirs &&
    answers_with 'show work_mem' 7MB
}
step "a switchover" api volume failover shop_data
check "keeps an unlogged table, a slot and a setting" has_unlogged_files
check "and the slot works" ask "select pg_replication_slot_advance('theirs', pg_current_wal_lsn())"
step "a switchover back" api volume failover shop_data
reboot_primary() { find_nodes && turn_off "$old" && eventually 40 answers_on "$new" && bring_back; }
step "the primary reboots" reboot_primary
check "which keeps them too" has_unlogged_files
check_rows

check "commits need not wait" api volume update shop_data --commits async
check "and do not" eventually 30 answers_with "$sync_state" async
check "the standby says why" eventually 30 standby_is shop_data '.asyncReason | test("async")'
check "the primary reboots" reboot_primary
check_rows
check "and has lost nothing" claims_no_loss shop_data "$old"
check "commits are to wait again" api volume update shop_data --commits sync
require "and do" syncs

stop_commits
mkdir "$FLEET/repository"
check "the database is backed up" api backup add local "$FLEET/repository" --password-file "$FLEET/password"
check "while it is in sync" api backup run shop_data
check "the backup becomes another volume" api backup restore shop_data --as copy --yes
check "on which a server starts" postgres other copy -- postgres -c wal_level=logical -c max_prepared_transactions=5
check "and commits alone" run_in other timeout 20 psql -U postgres -c 'create table alone ()'

check "the database is stopped" api service stop shop_db
check "its standby stays current" throughout 12 standby_is shop_data '.state == "ok" and (.age | rtrimstr("s") | tonumber) < 10'
check "it starts" api service start shop_db
find_nodes
check "the standby is ended" api volume update shop_data --no-standby
check "the database commits alone" eventually 30 run_in shop_client timeout 5 psql -c 'insert into rows default values'
check "its standby server is gone" eventually 30 has_no_standby_server "$new"
check "the standby comes out of the trash" eventually 30 api volume undelete shop_data-standby --name trashed
check "and is a database that takes commits" postgres third trashed
check "with the rows" equal "$(sql third 'insert into rows default values; select count(*) > 100 from rows')" t
fleet_down
