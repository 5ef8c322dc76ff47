# shellcheck shell=bash disable=SC2016,SC2154
# The servers of the random operator's owner (random-operator/owner.py). Each has one small disk for Warren, containerd
# and /srv, and its own door to one registry. Docker starts at each boot of a server on which it is installed.
use data full-disk backup-servers registry programs comparison-host

# The owner runs in the fabric's namespace, so it reaches the servers as their clients do.
owner_fleet_up() { fleet_up h1 h2 h3 && ip -n "$FABRIC" address add 10.250.0.1/24 dev br0; }

# prepare_server HOST
prepare_server() {
  truncate -s 400M "$FLEET/$1.img"
  mkfs.ext4 -q "$FLEET/$1.img"
  start_system "$1"
}
start_system() {
  on "$1" sh -ec 'mount -o loop "$0" /mnt
    for path in /var/lib/warren /var/lib/containerd /srv; do mkdir -p "/mnt$path"; mount --bind "/mnt$path" $path; done
    ip route add default via 10.250.0.1' "$FLEET/$1.img"
  registry_up "$1"
  [ ! -e "$FLEET/$FABRIC-$1/docker.json" ] || (fleet_use "$1" && docker_start)
}
# install_docker HOST
install_docker() (
  fleet_use "$1"
  unpack_docker
  ln -s "$MACHINE/bin/docker-compose" "$MACHINE/.docker/cli-plugins"
  docker_start
)

# start_daemon HOST [ARGUMENT...]: without waiting, since a manager may need the others.
start_daemon() { if [ $# = 1 ]; then with_systemd_stub launches "$1" start; else with_systemd_stub launches "$@"; fi; }
# daemon_serves HOST
daemon_serves() { eventually 90 grep -q '^✓' "$log/$1.out" || { tail -30 "$log/$1.log" && return 1; }; }

# shut_down HOST
shut_down() { begin_shutdown "$1" && eventually 120 is_off "$1" && fleet_power_off "$1"; }
# power_on HOST
power_on() {
  eventually 60 is_unmounted "$1"
  fleet_boot "$1"
  # Unlike a real one, its link has a new MAC address.
  ip -n "$FABRIC" neighbour flush all
  start_system "$1"
  start_daemon "$1"
}
