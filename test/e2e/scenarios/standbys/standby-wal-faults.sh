# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# time limit: 1800
# An owner's PostgreSQL: its own user, port, pg_hba.conf and configuration file. Standby servers that cannot stream, and
# data that is replaced behind Warren's back.
use wal
fleet_up h1 h2 h3
require "three nodes run" wal_fleet

printf '%s\n' 'services: {db: {image: "mariadb:11", volumes: ["d:/var/lib/mysql"]}}' \
  'volumes: {d: {x-warren: {standby: {wal: true}}}}' >"$FLEET/other.yaml"
check "another database is refused" refuses 1 "'wal' is only for PostgreSQL" api stack deploy -c "$FLEET/other.yaml" other

echo owner >"$FLEET/user"
printf '%s\n' "listen_addresses = '*'" 'jit = off' >"$FLEET/own.conf"
DB_USER=owner DB_PORT=5433 DB_MOUNT="./user:/run/user.txt:ro, ./own.conf:/etc/own.conf:ro"
DB_ENV='POSTGRES_USER_FILE: /run/user.txt, PGPORT: "5433",
      POSTGRES_INITDB_ARGS: --auth-host=scram-sha-256 --wal-segsize=4'
options='command: [postgres, -c, config_file=/etc/own.conf]'
require "a database with its own settings asks for a standby" deploy_shop true "$options"
require "it gets tables" create_tables
problem_is() { eventually 150 has_condition "standby-$1" "$2"; }
has_plain_copies() { standby_is shop_data '.state == "ok" and .walLag == null'; }
# trust DATABASE
trust() {
  run_in shop_db sh -c 'cd $PGDATA; rest=$(cat pg_hba.conf); printf "%s\n" "$0" "$rest" >pg_hba.conf' \
    "host $1 all 127.0.0.1/32 trust" && ask 'select pg_reload_conf()'
}
check "a loopback that needs a password is a condition" problem_is not-streaming "replication all 127.0.0.1/32 trust"
check "and plain copies go on" has_plain_copies
trust replication >/dev/null
require "its advice starts the stream" streams
check "commits do not wait without a checkpoint" problem_is out-of-sync 'host postgres all'
trust postgres >/dev/null
check "nor with an outside configuration file" problem_is out-of-sync "include_if_exists = '/dev/warren.conf'"
echo "include_if_exists = '/dev/warren.conf'" >>"$FLEET/own.conf"
require "the file gets that line" deploy_shop true "$options"
require "and commits wait" syncs 180
require "a client commits rows" start_commits

configure() { ask "alter system $1" && ask 'select pg_reload_conf()'; }
check "the owner overrides the setting" configure "set synchronous_standby_names = ''"
check "which ends the claim" problem_is out-of-sync 'ignores'
check "the owner makes commits local" configure 'set synchronous_commit = local'
check "which is named" problem_is out-of-sync synchronous_commit
check "the owner asks for a synchronous standby" configure "set synchronous_standby_names = 'theirs'"
check "which rules Warren's out" problem_is not-streaming 'synchronous standbys of its own'
check "all is reset" configure 'reset all'
require "and the standby gets in sync again" syncs 240
lose_primary
check_failover
require "the old node returns" bring_back
require "and gets in sync" syncs

echo "  -- log that the standby lacks is removed"
find_nodes
check "the owner keeps no log" configure 'set wal_keep_size = 0'
fleet_cut "$new"
check "the database goes on alone" commits_go_on
for _ in 1 2 3; do ask 'select pg_switch_wal(); checkpoint' >/dev/null; done
fleet_heal "$new"
check "the standby's node learns it" eventually 90 grep 'has removed log' "$log/$new.log"
configure 'reset wal_keep_size' >/dev/null
require "and gets a new base" syncs 180

echo "  -- the data is replaced by an earlier state of itself"
stop_commits
data=/var/lib/warren/volumes/$(volume shop_data .dataId)/data
while_stopped() { api service stop shop_db && on "$old" sh -c "$1" "$data" && api service start shop_db; }
check "the owner copies the stopped database" while_stopped 'cp -a $0 /var/lib/warren/earlier'
check "a table is created" eventually 60 ask 'create table later ()'
require "while the standby is in sync" syncs
check "the owner puts the copy back" while_stopped 'rm -r $0/* && cp -a /var/lib/warren/earlier/* $0'
require "a client commits rows" start_commits
check "the old standby goes to the trash" eventually 120 says shop_data-standby api volume list --deleted
require "a new one gets in sync" syncs 180
lose_primary
check_failover
check "and has only the present history" answers_with "select to_regclass('later') is null" t
require "the old node returns" bring_back
stop_commits

echo "  -- servers that cannot have a standby server"
check "an entrypoint removes the signal file" deploy_shop true \
  "command: [sh, -c, 'rm -f \$\$PGDATA/standby.signal; exec entrypoint postgres -c config_file=/etc/own.conf']"
check "its server never streams" problem_is not-streaming 'can be one'
check "and plain copies take over" eventually 60 has_plain_copies
check "while commits go on" ask 'create table alone ()'
DB_MOUNT="$DB_MOUNT, files:/files"
require "the database gets a second volume" deploy_shop '{failover: auto, wal: true, max_loss: 40s}' "$options"
check "which rules a standby server out" problem_is not-streaming 'other data shares'
check "its copies are younger than the maximum loss" standby_is shop_data '.policy.interval == "20s"'
require "the owner chooses copies" deploy_shop '{wal: false}' "$options"
check "which ends the condition" eventually 30 has_no_condition standby-not-streaming .
fleet_down
