# shellcheck shell=bash
# An unprivileged LXC container in the VM.

# The VM routes between its own network and the container's.
start_lxc() {
  echo root:100000:65536 | tee -a /etc/subuid /etc/subgid
  ip link add guests up type bridge
  ip address add 192.168.80.1/24 dev guests
  sysctl --write net.ipv4.ip_forward=1
  cp /srv/test/guest/unprivileged/lxc.conf /var/lib/lxc/server1/config
  systemctl start lxcfs lxc@server1
}
is_unprivileged() { equal "$(xargs </proc/self/uid_map)" '0 100000 65536'; }

restart_lxc_without_nesting() {
  sed -i /allow_nesting/d /var/lib/lxc/server1/config
  systemctl restart lxc@server1
  lxc-wait --name server1 --state RUNNING --timeout 300
}
# attached FUNCTION ARGUMENT...: runs it in the container, whose network does not start without nesting.
attached() { lxc-attach --name server1 -- bash "$0" "$@"; }
