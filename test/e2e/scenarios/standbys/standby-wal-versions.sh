# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# time limit: 1800
# The oldest and the newest PostgreSQL stream and replay their logs. From 18 on, the data is in a folder of the volume.
use wal
for image in postgres-conda-10 postgres17 postgres-conda-18; do
  DATA_AT=/var/lib/postgresql/data
  [[ $image != *18 ]] || DATA_AT=/var/lib/postgresql
  fleet_up h1 h2 h3
  require "three nodes have $image" wal_fleet $image
  require "a database asks for a streamed log" deploy_shop '{failover: auto, wal: true}'
  require "it gets tables" create_tables
  require "its log streams" streams
  check "and brings the whole standby up to date" standby_is shop_data '.age == .walLag'
  require "a client commits rows" start_commits
  check "a database is created" ask 'create database later'
  sleep 3
  lose_primary
  check_failover 1000
  check "the new database is there" run_in shop_client psql -d later -c 'select 1'
  fleet_down
done

fleet_up h1 h2 h3
DATA_AT=/var/lib/postgresql/data
require "three nodes have PostgreSQL 9.6" wal_fleet postgres-conda-9.6
require "which asks for a streamed log" deploy_shop '{failover: auto, wal: true}'
check "and is told to upgrade" eventually 90 has_condition standby-not-streaming 'older than PostgreSQL 10'
check "its plain standby works" standby_is shop_data .autoReady
fleet_down
