# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# time limit: 1800
# The oldest and the newest PostgreSQL get a standby server. From 18 on, the data is in a folder of the volume.
use wal
for image in postgres-conda-13 postgres-conda-18; do
  DATA_AT=/var/lib/postgresql/data
  [[ $image != *18 ]] || DATA_AT=/var/lib/postgresql
  fleet_up h1 h2 h3
  require "three nodes have $image" wal_fleet $image
  require "a database asks for a standby" deploy_shop true
  require "it gets tables" create_tables
  require "a client commits rows" start_commits
  require "its standby server gets in sync" syncs
  check "a switchover" api volume failover shop_data
  require "the old node gets in sync" syncs
  check "a database is created" ask 'create database later'
  lose_primary
  check_failover
  check "the new database is there" run_in shop_client psql -d later -c 'select 1'
  check "each server was promoted in place" answers_with 'select timeline_id from pg_control_checkpoint()' 3
  fleet_down
done

fleet_up h1 h2 h3
DATA_AT=/var/lib/postgresql/data
require "three nodes have PostgreSQL 12" wal_fleet postgres-conda-12
require "which asks for a standby" deploy_shop true
check "and is told to upgrade" eventually 90 has_condition standby-not-streaming 'older than PostgreSQL 13'
check "its plain standby works" standby_is shop_data '.state == "ok" and .walLag == null'
fleet_down
