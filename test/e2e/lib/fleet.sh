# shellcheck shell=bash disable=SC2034
# Several test machines (machine.sh) on one network, each by its name. Their state is under $FLEET.
# Addresses: 10.250.0.(10 + number), in the order of booting for the first time; each knows all by name.
#
#   fleet_up h1 h2 h3        makes and boots them
#   on h1 COMMAND...         runs it there
#   fleet_cut h2; fleet_heal h2        its link down, at the other end: no packet comes or goes, no connection is closed
#   fleet_power_off h3; fleet_boot h3  the plug; the disk stays
#   fleet_site 1 h2 h3       moves them behind a NAT router of their own
#   fleet_down               removes everything
use checks machine

FLEET=$MACHINE/fleet
# What daemons say: HOST.out and HOST.log.
log=$FLEET/log
FABRIC=wf-$(basename "$MACHINE" | tr -cd '[:alnum:]' | tail -c 8)

fleet_up() {
  # Machines of an earlier scenario had the same names.
  rm -rf "$FLEET"
  mkdir -p "$FLEET" "$log"
  ip netns add "$FABRIC"
  ip -n "$FABRIC" link add br0 type bridge
  ip -n "$FABRIC" link set br0 up
  ip netns exec "$FABRIC" sysctl -qw net.bridge.bridge-nf-call-iptables=0 2>/dev/null || true
  local name number=0
  echo "127.0.0.1 localhost" >"$FLEET/hosts"
  for name in "$@"; do
    number=$((number + 1))
    mkdir -p "$FLEET/$FABRIC-$name"
    echo "10.250.0.$((10 + number))" >"$FLEET/$FABRIC-$name/address"
    echo "10.250.0.$((10 + number)) $name" >>"$FLEET/hosts"
  done
  for name in "$@"; do fleet_boot "$name"; done
}

# Names its machine to the functions of machine.sh, which name its cgroups after its directory.
fleet_use() {
  MACHINE=$FLEET/$FABRIC-$1
  CGROUP=$FABRIC-$1
  # Without a subshell, because every command on a host comes through here.
  read -r MACHINE_OUTER 2>/dev/null <"$MACHINE/outer" || MACHINE_OUTER=''
  read -r MACHINE_PID 2>/dev/null <"$MACHINE/pid" || MACHINE_PID=''
}

fleet_boot() (
  fleet_use "$1"
  machine_boot
  echo "$MACHINE_OUTER" >"$MACHINE/outer"
  echo "$MACHINE_PID" >"$MACHINE/pid"
  in_machine hostname "$1"
  in_machine mount --bind "$FLEET/hosts" /etc/hosts
  fleet_plug_in "$1"
)

# Connects the machine in use to the fabric, or to the router of its site.
fleet_plug_in() {
  local site switch
  site=$(cat "$MACHINE/site" 2>/dev/null || true)
  switch=$FABRIC${site:+-site$site}
  ip -n "$FABRIC" link del "$1" 2>/dev/null || ip -n "$switch" link del "$1" 2>/dev/null || true
  ip -n "$switch" link add "$1" type veth peer name eth0 netns "$MACHINE_PID"
  ip -n "$switch" link set "$1" master br0 up
  in_machine ip address add "$(cat "$MACHINE/address")/24" dev eth0
  in_machine ip link set eth0 up
  [ -z "$site" ] || in_machine ip route add default via "192.168.$site.1"
}

# fleet_site NUMBER HOST...: the router is the namespace $FABRIC-siteNUMBER. It has 10.250.0.(200 + NUMBER) on the link
# siteNUMBER of the fabric, and lets no connection in. The hosts keep their last byte in 192.168.NUMBER.0/24.
fleet_site() {
  local site=$1 router=$FABRIC-site$1 name
  ip netns add "$router"
  ip netns exec "$router" sysctl -qw net.ipv4.ip_forward=1
  ip netns exec "$router" sysctl -qw net.bridge.bridge-nf-call-iptables=0 2>/dev/null || true
  ip -n "$FABRIC" link add "site$site" type veth peer name wan netns "$router"
  ip -n "$FABRIC" link set "site$site" master br0 up
  ip -n "$router" -batch - <<END
link add br0 type bridge
address add 192.168.$site.1/24 dev br0
address add 10.250.0.$((200 + site))/24 dev wan
link set br0 up
link set wan up
END
  ip netns exec "$router" nft -f - <<END
table ip router {
  chain nat { type nat hook postrouting priority 100; oifname wan masquerade; }
  chain input { type filter hook input priority 0; iifname wan drop; }
  chain forward { type filter hook forward priority 0; iifname wan ct state new drop; }
}
END
  for name in "${@:2}"; do
    (
      fleet_use "$name"
      echo "$site" >"$MACHINE/site"
      sed -i "s/^10.250.0/192.168.$site/" "$MACHINE/address"
      fleet_plug_in "$name"
    )
  done
}
router() { ip netns exec "$FABRIC-site$1" "${@:2}"; }
# masquerade SITE [OPTION]: the router forgets its mappings, and makes new ones this way.
masquerade() {
  router "$1" nft "flush chain ip router nat; add rule ip router nat oifname wan masquerade ${2:-}"
  router "$1" conntrack -D -p udp >/dev/null 2>&1 || true
}

on() (
  fleet_use "$1"
  shift
  in_machine "$@"
)

# The words that begin a daemon's command line on a host. A scenario may override it.
program_on() { if [ -n "$programs_per_host" ]; then echo "$programs_per_host/$1/warren"; else echo "$WARREN"; fi; }
programs_per_host=''
# From now on each host runs its own copy, which a scenario can replace to upgrade that host.
use_programs_per_host() { programs_per_host=$FLEET/bin; }
# launches HOST ARGUMENTS...: a daemon there.
launches() {
  local host=$1
  shift
  : >"$log/$host.out"
  # shellcheck disable=SC2046 # words
  on "$host" setsid $(program_on "$host") "$@" </dev/null >"$log/$host.out" 2>>"$log/$host.log" &
  disown
}
# starts HOST ARGUMENTS...: the same, until it says that it serves.
starts() {
  local host=$1
  launches "$@"
  eventually 90 grep -q '^✓' "$log/$host.out" || { tail -30 "$log/$host.log"; return 1; }
}

# journal_rows HOST TABLE: counts them in a copy of the worker's journal, because the daemon locks the original.
journal_rows() {
  local copy
  copy=$(mktemp -d -p "$FLEET")
  on "$1" sh -c "cp /var/lib/warren/worker.sqlite* $copy"
  python3 -c 'import sqlite3, sys
print(*sqlite3.connect(sys.argv[1]).execute(f"SELECT count(*) FROM {sys.argv[2]}").fetchone())' "$copy/worker.sqlite" "$2"
}

# Without the log drivers of containers, which are warren, too.
daemons() {
  on "$1" ps -eo pid=,stat=,args= |
    awk '$2 !~ /^Z/ && $3 ~ /warren[^\/]*$/ && ($4 == "start" || $5 == "start" || $5 == "init" || $5 == "join") { print $1 }'
}
is_off() { equal "$(daemons "$1")" ""; }
# signals SIGNAL HOST: its daemon, if it has one.
signals() {
  local pids
  pids=$(daemons "$2")
  # shellcheck disable=SC2086 # words
  [ -z "$pids" ] || on "$2" kill "-$1" $pids || true
}
# ends SIGNAL HOST: the same, and waits until it has ended.
ends() {
  signals "$@"
  if ! eventually 20 is_off "$2"; then tail -30 "$log/$2.log" && return 1; fi
}

w() { on "$1" "$WARREN" "${@:2}"; }
c() { on "$1" ctr --address /var/lib/warren/containerd/containerd.sock --namespace warren "${@:2}"; }
# Containers that run there, with their processes.
runs() { c "$1" tasks list | awk '$3 == "RUNNING" { print $1, $2 }' | sort; }
# The same for the workers h4 and h5 of a fleet with three managers: by host, and as one sorted list.
workers_run() { runs h4 && runs h5; }
containers() { workers_run | sort; }

# still_run HOST CONTAINERS: the same, with the same processes. Nothing can be said while containerd comes back with its daemon.
still_run() { equal "$(runs "$1")" "$2"; }
# runs_containers HOST COUNT
runs_containers() { equal "$(runs "$1" | wc -l)" "$2"; }
# has_no_link HOST LINK
has_no_link() { refuses 1 'does not exist' on "$1" ip link show "$2"; }

# These ask the manager on HOST, and read its tables.
# voters_are HOST COUNT
voters_are() { equal "$(w "$1" cluster info | grep -c 'Suffrage: Voter')" "$2"; }
# leader_id HOST
leader_id() { w "$1" cluster info | awk '/Leader ID:/ { print $3 }'; }
# ready_nodes_are HOST COUNT
ready_nodes_are() { equal "$(w "$1" node list | awk '$3 == "ready"' | wc -l)" "$2"; }
# node_state_is HOST NODE STATE
node_state_is() { equal "$(w "$1" node list | awk -v node="$2" '$1 == node { print $3 }')" "$3"; }
# node_role_is HOST NODE "ROLES STATE"
node_role_is() { equal "$(w "$1" node list | awk -v node="$2" '$1 == node { print $2, $3 }')" "$3"; }
# replicas_are HOST SERVICE RUNNING/DESIRED
replicas_are() { equal "$(w "$1" service list | awk -v name="$2" '$1 == name { print $2 }')" "$3"; }

# revision_of HOST SERVICE
revision_of() { w "$1" service inspect "$2" -o json | jq -r .revision; }
# doctor_check HOST NAME FILTER: a jq filter over that check. The exit code of doctor covers all checks, and is ignored.
doctor_check() { jq -er ".[] | select(.name == \"$2\") | $3" <<<"$(w "$1" doctor -o json | tee /dev/stderr)"; }

# other_than HOST: another of h1, h2 and h3.
other_than() { if [ "$1" = h1 ]; then echo h2; else echo h1; fi; }
# other HOST: the other of the workers h2 and h3.
other() { if [ "$1" = h2 ]; then echo h3; else echo h2; fi; }

fleet_power_off() (
  fleet_use "$1"
  machine_power_off
  rm -f "$MACHINE"/{outer,pid}
)
fleet_cut() { ip -n "$FABRIC" link set "$1" down; }
fleet_heal() { ip -n "$FABRIC" link set "$1" up; }

fleet_down() {
  local directory name
  # A daemon goes on without a part that does not stop, and so do the scenarios; here it is seen.
  grep -H 'daemon\.parts-left' "$log"/*.log 2>/dev/null || true
  for directory in "$FLEET"/*/; do
    [ -d "$directory" ] || continue
    name=$(basename "$directory")
    name=${name#"$FABRIC-"}
    fleet_power_off "$name"
    (fleet_use "$name" && machine_remove_cgroups)
  done
  for name in /run/netns/"$FABRIC"-site*; do ip netns del "$(basename "$name")" 2>/dev/null || true; done
  ip netns del "$FABRIC" 2>/dev/null || true
}

# with_systemd_stub COMMAND...: a daemon that it starts can be stopped with begin_shutdown.
with_systemd_stub() {
  mkdir -p "$MACHINE/systemd"
  printf '#!/bin/sh\necho stopping\n' >"$MACHINE/systemd/systemctl"
  chmod +x "$MACHINE/systemd/systemctl"
  PATH=$MACHINE/systemd:$PATH "$@"
}
# begin_shutdown HOST: stops its daemon as systemd does when the machine shuts down.
begin_shutdown() { on "$1" mkdir -p /run/systemd/system && signals TERM "$1"; }
