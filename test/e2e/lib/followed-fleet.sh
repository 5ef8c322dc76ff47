# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# A manager h1 and a worker h2 for the tests of `stack follow`. On h1 the user "owner" has checkouts in /srv, and a git
# server has the repositories in $FLEET/remotes. Both hosts see one registry at 127.0.0.1:5000.
use fleet probes registry
API=h1 REGISTRY_HOST=h1

# followed_fleet_up [OPTION...]: the options are for `cluster init`.
followed_fleet_up() {
  fleet_up h1 h2
  mkdir -p "$FLEET/remotes"
  prepare_host h1 && prepare_host h2 || return
  on h1 sh -ec 'groupadd -f warren; useradd --no-log-init -m -d /srv/home -G warren owner; chown owner /srv
    touch /srv/warren' || return
  prepare_owner
  starts h1 cluster init --node-id h1 "$@" && joins h2 && eventually 30 ready_nodes_are h1 2
}

# prepare_host HOST: after each boot. Its /etc and /srv are its own, and outlast a reboot.
prepare_host() {
  on "$1" sh -ec 'mkdir -p "$0/srv" "$0/etc" "$0/etc-work"
    mount --bind "$0/srv" /srv
    mount -t overlay -o "lowerdir=/etc,upperdir=$0/etc,workdir=$0/etc-work" overlay /etc
    mount --bind "$1" /etc/hosts
    for file in /usr/bin/docker /usr/bin/podman; do [ ! -e $file ] || mount --bind /dev/null $file; done' \
    "$FLEET/$FABRIC-$1/disk" "$FLEET/hosts" && registry_up "$1"
}

# After each boot of h1. The owner may have no access to the directory of the binary.
prepare_owner() {
  on h1 sh -ec 'mount --bind "$0" /srv/warren; install -d -m 700 -o owner /run/owner' "$WARREN"
  on h1 setsid git daemon --export-all --listen=127.0.0.1 --base-path="$FLEET/remotes" \
    </dev/null >>"$log/git.out" 2>&1 &
  disown
}

# power_on HOST: after fleet_power_off.
power_on() {
  fleet_boot "$1"
  # Unlike a real one, its link has a new MAC address.
  ip -n "$FABRIC" neighbour flush all
  if [ "$1" = h1 ]; then on h2 ip neighbour flush all; else on h1 ip neighbour flush all; fi
  prepare_host "$1" || return
  [ "$1" != h1 ] || prepare_owner
  starts "$1" start && eventually 60 both_nodes_answer
}
# A node's stored state stays "ready" through a short reboot.
both_nodes_answer() { ready_nodes_are h1 2 && api network peers --node h2; }

# as_owner DIRECTORY COMMAND...
as_owner() {
  on h1 setpriv --reuid owner --regid owner --init-groups env -i -C "$1" \
    PATH=/srv:/usr/sbin:/usr/bin HOME=/srv/home XDG_RUNTIME_DIR=/run/owner TMPDIR=/run/owner "${@:2}"
}
