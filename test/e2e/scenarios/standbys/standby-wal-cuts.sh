# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# PostgreSQL with a streamed log loses its node's power at random moments: in calm, during a copy, after a cut link,
# and after a restart of the database, of a daemon or of the standby's machine.
use wal
fleet_up h1 h2 h3
require "three nodes run" wal_fleet
require "a database asks for a streamed log" deploy_shop '{failover: auto, wal: true}'
require "it gets tables" create_tables 5

# pause MILLISECONDS: up to that long.
pause() { sleep "$((RANDOM % $1))e-3"; }
commit_again() { stop_commits && eventually 60 ask 'select 1' && start_commits; }
cut_link() { fleet_cut "$standby" && sleep $((3 + RANDOM % 25)) && fleet_heal "$standby"; }
restart_database() { api service restart shop_db && commit_again; }
restart_daemon() { ends KILL "$1" && starts "$1" start; }
reboot_standby() { unplug "$standby" && plug_in "$standby" && starts "$standby" start && sleep 3; }

kinds=(calm copy link database daemon reboot)
for round in $(seq 0 $((${WAL_ROUNDS:-6} - 1))); do
  kind=${kinds[round % ${#kinds[@]}]} limit=''
  require "round $round: the log streams" streams 180
  require "a client commits rows" start_commits
  primary=$(volume shop_data .nodeId) standby=$(other "$primary")
  sleep 2
  case $kind in
    calm) limit=1000 && pause 8000 ;;
    copy)
      limit=1000
      api volume verify shop_data >/dev/null 2>&1 &
      pause 4000
      ;;
    link) check "the standby's link is cut, and returns" cut_link && pause 15000 ;;
    database) check "the database restarts" restart_database && pause 12000 ;;
    daemon) check "a daemon is killed" restart_daemon "h$((2 + RANDOM % 2))" && pause 12000 ;;
    reboot) check "the standby's machine reboots" reboot_standby && pause 15000 ;;
  esac
  echo "        a power cut: $kind"
  lose_primary
  check_failover "$limit"
  require "the old node returns" bring_back
done
check "a node keeps no container but its receiver" eventually 60 has_no_tools "$new"
fleet_down
