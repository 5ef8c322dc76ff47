# shellcheck shell=bash disable=SC2034,SC2154
# PostgreSQL's node loses power between two copies. The streamed log brings back all but a moment of its commits.
use wal
fleet_up h1 h2 h3
require "three nodes run" wal_fleet
require "a database asks for a streamed log" deploy_shop '{failover: auto, wal: true}'
require "it gets tables" create_tables
require "its log streams" streams
require "a client commits rows" start_commits
check "the database has no slot" equal "$(ask 'select count(*) from pg_replication_slots')" 0
sleep 3
lose_primary
check_failover 1000
check "the failover names the log's end" last_failover_says 'log was replayed up to'
check "the receiver's container is gone" has_no_tools "$new"
fleet_down
