# shellcheck shell=bash disable=SC2034,SC2154
# An unchanged PostgreSQL with "standby: true" is cut off while clients commit. Its standby server takes over by itself,
# with every row that was acknowledged.
use wal
fleet_up h1 h2 h3
require "three nodes run" wal_fleet
require "a database asks for a standby" deploy_shop true
require "it gets tables" create_tables
require "a client commits rows" start_commits
require "its standby server gets in sync" syncs
check "the database waits for it" answers_with "$sync_state" sync
check "and has no slot" answers_with 'select count(*) from pg_replication_slots' 0
find_nodes
check "the forecast says that no write is at stake" says 'no write is at stake' api node losses "$old"
fleet_cut "$old"
check_failover
check "the database is on a new timeline" answers_with 'select timeline_id from pg_control_checkpoint()' 2
check "had its settings before its start" started_with_settings
check "and commits alone" commits_go_on
check "the standby's container is gone" has_no_standby_server "$new"
fleet_down
