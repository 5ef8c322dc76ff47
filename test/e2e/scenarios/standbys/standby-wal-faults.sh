# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# time limit: 1800
# An owner's PostgreSQL: its own user, port and pg_hba.conf. Streams that cannot start, and logs that are damaged.
use wal
fleet_up h1 h2 h3
require "three nodes run" wal_fleet

printf '%s\n' 'services: {db: {image: "mariadb:11", volumes: ["d:/var/lib/mysql"]}}' \
  'volumes: {d: {x-warren: {standby: {wal: true}}}}' >"$FLEET/other.yaml"
check "another database is refused" refuses 1 "'wal' is only for PostgreSQL" api stack deploy -c "$FLEET/other.yaml" other

echo owner >"$FLEET/user"
DB_USER=owner DB_MOUNT="$FLEET/user:/run/user.txt:ro"
DB_ENV='POSTGRES_USER_FILE: /run/user.txt, PGPORT: "5433",
      POSTGRES_INITDB_ARGS: --auth-host=scram-sha-256 --wal-segsize=64'
options='command: [postgres, -c, max_prepared_transactions=5, -c, wal_level=logical, -c, track_commit_timestamp=on]'
DB_PORT=5433
check "a plain standby of PostgreSQL gets a hint" says "with 'wal: true'" deploy_shop '{failover: auto}' "$options"
require "the key is added" deploy_shop '{failover: auto, wal: true}' "$options"
require "the database gets tables" create_tables
problem_is() { eventually 120 has_condition standby-not-streaming "$1"; }
check "a loopback that needs a password is a condition" problem_is "127.0.0.1/32 trust' first in pg_hba.conf"
check "and the plain standby goes on" standby_is shop_data '.autoReady and .walLag == null'
run_in shop_db sh -c 'cd $PGDATA; rest=$(cat pg_hba.conf)
  printf "%s\n" "host replication all 127.0.0.1/32 trust" "$rest" >pg_hba.conf'
ask 'select pg_reload_conf()' >/dev/null
require "its advice starts the stream" streams
check "and ends the condition" has_no_condition standby-not-streaming .

set_standbys() { ask "alter system set synchronous_standby_names = '$1'" && ask 'select pg_reload_conf()'; }
check "the owner asks for a synchronous standby" set_standbys '*'
check "Warren's receiver confirms no commit" exits_with 124 \
  run_in shop_client timeout 4 psql -c 'create table waits ()'
check "and leaves" problem_is 'has synchronous standbys'
set_standbys '' >/dev/null
require "and returns" streams

fleet_cut "$(other "$(node_of shop_db)")"
check "without its receiver, the database still stops in time" api service stop shop_db
check "by itself" equal "$(api service ps shop_db -o json | jq -r '.[0].status.lastExit.code // 0')" 0
fleet_heal h2 && fleet_heal h3
check "its stream ends" eventually 60 has_no_tools "$(volume shop_data .standbyStatus.nodeId)"
sleep 8
check "a stopped database is no problem" eventually 90 standby_is shop_data '.state == "ok" and .walProblem == null'
api service start shop_db >/dev/null
# The old log has a lag too, until a copy for the new one is complete.
require "a new stream follows its start" eventually 120 standby_is shop_data \
  '.autoReady and (.walLag | rtrimstr("s") | tonumber) < 5'

# damage_log FILTER FROM-KIB KIB: overwrites a part of the standby's log. The filter picks one complete segment.
damage_log() {
  on "$new" sh -c 'file=$(find /var/lib/warren/volumes/*.replica/wal -name "0000*" ! -name "*.partial" | sort | $0)
    dd if=/dev/zero of="$file" bs=1k seek="$1" count="$2" conv=notrunc,nocreat status=none' "$@"
}
next_segment() { ask 'select pg_switch_wal()' >/dev/null && sleep 2; }
ask 'alter database template1 rename to theirs' >/dev/null
ask "select pg_create_logical_replication_slot('theirs', 'pgoutput')" >/dev/null
ask "begin; create table prepared (); prepare transaction 'open'" >/dev/null
require "a client commits rows" start_commits
next_segment && next_segment && next_segment
new=$(other "$(node_of shop_db)")
require "the standby's log is damaged" eventually 30 damage_log 'sed -n 3p' 16 1
lose_primary
check_failover
check "a bad record has ended the replay early" test "$(lost_ms)" -gt 1500
check "a prepared transaction is kept" ask "commit prepared 'open'"
check "as are the commits' times" equal "$(ask 'select pg_xact_commit_timestamp(xmin) is not null from rows where n = 1')" t
before=$(ask 'select count(*) from rows')
check "the database crashes" api service kill shop_db
check "and starts" api service start shop_db
check "a later crash finds none of the log behind that record" eventually 60 prints shop_client \
  'psql -qAtc "select count(*) from rows"' "$before"
require "the old node returns" bring_back

require "the log streams back" streams
require "a client commits rows" start_commits
next_segment
new=$(other "$(node_of shop_db)")
require "the standby's log is damaged" eventually 30 damage_log 'head -n 1' 0 65536
lose_primary
check_failover
check "a log that breaks the recovery leaves the plain copy" last_failover_says 'log was given up'
check "status says so" has_condition failed-over 'log could not be replayed'
check "and the log is in the trash" says shop_data-wal api volume list --deleted
require "the old node returns" bring_back

require "the log streams" streams
ask "alter system set work_mem = '7MB'" >/dev/null
check "a changed setting, which is not in the log, is copied at the usual interval" eventually 100 \
  on "$(other "$new")" sh -c 'grep 7MB /var/lib/warren/volumes/*.replica/spare/*/data/postgresql.auto.conf'

check "the owner accepts little loss" api volume update shop_data --max-loss 30s
require "the log streams" streams
require "a client commits rows" start_commits
sleep 30
next_segment
new=$(other "$(node_of shop_db)")
require "the standby's log is damaged" eventually 30 damage_log 'head -n 1' 0 65536
lose_primary
check "a plain copy that is too old waits for the owner" eventually 120 has_condition not-failed-over 'older than --max-loss'
check "who accepts the loss" api volume failover shop_data --yes --timeout 2m
check_failover
require "the old node returns" bring_back

DB_MOUNT="$DB_MOUNT, files:/files"
require "the database gets a second volume" deploy_shop '{failover: auto, wal: true}' "$options" 'user: "999:1234"'
check "whose copies are too rare for that maximum loss" eventually 120 has_condition standby-unusable 'older than'
api volume update shop_data --max-loss 15m >/dev/null
require "its log streams" streams
sleep 5
check "the standby's age is that of the files" standby_is shop_data \
  '(.age | rtrimstr("s") | tonumber) > (.walLag | rtrimstr("s") | tonumber)'
require "a client commits rows" start_commits
sleep 2
lose_primary
check_failover 1000
fleet_down

fleet_up h1 h2 h3
DB_USER='' DB_MOUNT='' DB_ENV='' DB_PORT=''
require "the standby's node has a small disk" on h3 mount -t tmpfs -o size=500m,X-mount.mkdir small /var/lib/warren/volumes
require "three nodes run" wal_fleet
require "the first copy is slow" deploy_shop '{node: h3, wal: true, bandwidth: 16KiB}'
has_receiver() { on h3 sh -c 'ls /var/lib/warren/volumes/*.replica/wal/*/segments/0*'; }
require "the log streams meanwhile" eventually 60 has_receiver
leaves_room() {
  ask 'create table if not exists t (); insert into t default values; select pg_switch_wal()' &&
    [ "$(on h3 df --output=avail -m /var/lib/warren/volumes | tail -n 1)" -gt 100 ]
}
check "but leaves room for the copy" throughout 50 leaves_room
check "by ending" grep 'has no room for it' "$FLEET/log/h3.log"
fleet_down
