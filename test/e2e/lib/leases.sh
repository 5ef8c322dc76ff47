# shellcheck shell=bash disable=SC2154
# What the scenarios about leases share: the manager h1, and the service db on h2 with a standby of its volume on h3.
use data

# lease_cluster_up OPTIONS-OF-DB...
lease_cluster_up() {
  fleet_up h1 h2 h3
  starts h1 cluster init --node-id h1 --manager-only && add_worker h2 &&
    create db --mount rows:/d --publish 8088:80 "$@" && mark db /d one && add_worker h3
}
add_worker() { joins "$1" && load_image "$1"; }

# standby MODE [VOLUME]: returns when it could take over.
standby() {
  local ready='.state == "ok"'
  [ "$1" = manual ] || ready=.autoReady
  api volume update "${2:-rows}" --standby --every 5s --failover "$1" && sleep 0.5 &&
    eventually 90 standby_is "${2:-rows}" "$ready"
}

# fetches HOST ADDRESS
fetches() { on "$1" curl -fsS --noproxy '*' -m "${3:-5}" "http://$2/"; }
is_cut_off() { cannot_connect fetches "$1" "$2" 2; }
# The processes of the web servers on h2, which can be seen without its daemon.
servers() { on h2 ps -eo pid=,ppid=,comm= | awk '$3 == "httpd" { up[$1] = $2 }
  END { for (pid in up) if (!(up[pid] in up)) print pid }' | sort | xargs; }
servers_are() { equal "$(servers)" "$1"; }
# boot_h2 [cut]: with a new log.
boot_h2() {
  fleet_boot h2
  [ $# = 0 ] || fleet_cut h2
  : >"$log/h2.log"
  launches h2 start
}
logs() { eventually 90 grep -E "$1" "$log/h2.log"; }
