# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# time limit: 2400
# Clients commit while seeded faults hit either node of PostgreSQL with "standby: true". No acknowledged row may ever be
# missing. The volumes are on loop devices, so that a power cut loses what was not synced.
use wal
volumes=/var/lib/warren/volumes
mount_volumes() { on "$1" mount -o loop,X-mount.mkdir "$FLEET/$1.img" $volumes; }
make_volumes() { truncate -s 16G "$FLEET/$1.img" && mkfs.ext4 -q -m 0 "$FLEET/$1.img" && mount_volumes "$1"; }
is_detached() { equal "$(losetup -j "$FLEET/$1.img")" ''; }
fleet_up h1 h2 h3
for host in h2 h3; do require "$host has a disk" make_volumes $host; done
require "three nodes run" wal_fleet
require "a database asks for a standby" deploy_shop true
require "it gets tables" create_tables 2
mkdir "$FLEET/repository"
require "and a backup" api backup add local "$FLEET/repository" --password-file "$FLEET/password"
require "a client commits rows" start_commits

# Each kind of fault has a function that begins it on a host, and one that ends it.
begin_power() {
  fleet_cut "$1"
  # The shutdown of ext4, with the flag that flushes nothing.
  on "$1" python3 -c 'import fcntl, os, struct, sys
fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587D, struct.pack("I", 2))' $volumes && fleet_power_off "$1"
}
end_power() { eventually 60 is_detached "$1" && plug_in "$1" && mount_volumes "$1" && start_daemon "$1"; }
begin_partition() { fleet_cut "$1"; }
end_partition() { fleet_heal "$1"; }
# drop HOST HOOK MATCH
drop() {
  on "$1" nft "add table inet fault; add chain inet fault f { type filter hook $2 priority -300; }; add rule inet fault f $3 drop"
}
begin_deaf() { drop "$1" input 'iifname eth0'; }
end_deaf() { on "$1" nft delete table inet fault; }
begin_link() { drop "$1" output "ip daddr $(awk -v host="$(other "$1")" '$2 == host { print $1 }' "$FLEET/hosts")"; }
end_link() { end_deaf "$1"; }
begin_hang() { signals STOP "$1"; }
end_hang() { signals CONT "$1"; }
begin_kill() { ends KILL "$1"; }
end_kill() { start_daemon "$1"; }
begin_stop() { ends TERM "$1"; }
end_stop() { start_daemon "$1"; }
begin_reboot() { turn_off "$1"; }
end_reboot() { end_power "$1"; }
begin_crash() { on "$1" pkill -KILL -o -x postgres; }
end_crash() { true; }
# The daemon hangs as soon as it has started a new server.
begin_relapse() {
  on "$1" sh -c 'first=$(pgrep -o -x postgres) && kill -9 $first
    while next=$(pgrep -o -x postgres -P "$(pgrep -d, containerd-shim)"); [ "${next:-$first}" = $first ]; do sleep 0.01; done
    kill -STOP $0' "$(daemons "$1")"
}
end_relapse() { end_hang "$1"; }
begin_full() { on "$1" fallocate -l 17G $volumes/filler 2>/dev/null || true; }
end_full() { on "$1" rm $volumes/filler; }
# The restore gives up later rows on purpose. None of them may come back with a failover.
begin_restore() {
  stop_commits
  api backup run shop_data && ask 'create table after_backup ()' && api backup restore shop_data --yes --alone &&
    eventually 60 has_all_commits && start_commits
}
end_restore() { true; }

# pause MILLISECONDS: up to that long.
pause() { sleep "$((RANDOM % $1))e-3"; }
has_failed_over() { equal "$(volume shop_data .nodeId)" "$new"; }
# Warren may refuse the failover, if the standby was out of sync.
await_decision() { eventually 30 has_failed_over >/dev/null 2>&1 || true; }

kinds=(power partition deaf link hang kill stop reboot crash relapse full restore)
faults=()
for round in $(seq "${WAL_ROUNDS:-12}"); do
  # All faults come before any is repeated.
  [ ${#faults[@]} -gt 0 ] || faults=("${kinds[@]/%/:old}" "${kinds[@]/%/:new}")
  index=$((RANDOM % ${#faults[@]}))
  kind=${faults[index]%:*} role=${faults[index]#*:}
  faults=("${faults[@]:0:index}" "${faults[@]:index+1}")
  require "round $round: the standby is in sync" syncs 240
  find_nodes
  host=${!role} began=$(now_ms)
  pause 2000
  require "$kind hits the $([ "$role" = old ] && echo primary || echo standby)" "begin_$kind" "$host"
  case $kind:$role in
    power:old | partition:old | deaf:old | hang:old | kill:old | reboot:old | relapse:old)
      check "the standby takes over by itself" takes_over
      check "the fault ends" "end_$kind" "$host"
      ;;
    *)
      [[ $kind = full && $role = old ]] || check "commits go on" commits_go_on 40
      pause 5000
      check "the fault ends" "end_$kind" "$host"
      # The primary may be alone, catching up, or in sync again.
      if ((RANDOM % 2)); then
        pause 6000
        find_nodes
        check "the primary loses its power soon after" begin_power "$old"
        await_decision
        check "and returns" end_power "$old"
      fi
      ;;
  esac
  require "commits go on" commits_go_on 180
  check_rows
  check "no row from after a restored backup is back" answers_with "select to_regclass('after_backup') is null" t
  echo "        the longest pause was $(longest_pause "$began") ms; failed over: $(has_failed_over >/dev/null && echo yes || echo no)"
done
check "the standby ends in sync" syncs 240
fleet_down
