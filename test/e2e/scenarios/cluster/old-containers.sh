# shellcheck shell=bash disable=SC2016,SC2154
# suite: soak
# time limit: 3600
# A single server upgrades in one step, and keeps what an old release has started there: containers on the bridge of
# 0.1.0, the IPv6 relay of 0.4.0, and the log driver of 0.6.0.
use network-faults ingress
current=$WARREN
use_programs_per_host

# install_release old|new: as a package does, before it restarts the daemon.
install_release() {
  [ "$FLEET/bin/warren-$1" -ef "$FLEET/bin/h1/warren" ] || ln -f "$FLEET/bin/warren-$1" "$FLEET/bin/h1/warren"
}
# server_of BINARY: the client has that release too.
server_of() {
  WARREN=$1
  fleet_up h1 laptop
  mkdir -p "$FLEET/bin/h1"
  cp "$1" "$FLEET/bin/warren-old" && cp "$current" "$FLEET/bin/warren-new" && install_release old &&
    starts h1 cluster init --node-id h1 && eventually 30 c h1 images import "$MACHINE/web.tar"
}
upgrade_server() {
  local before
  before=$(runs h1)
  WARREN=$current
  install_release new && ends TERM h1 && starts h1 start && eventually 60 api image list --node h1 &&
    still_run h1 "$before"
}

echo "  -- the bridge of 0.1.0"
old=$(released_binary 0.1.0)
require "a server of 0.1.0" server_of "$old"
require "runs a service" api service create web --image web:demo --mode global --publish 8001:80 --timeout 2m
require "the upgrade restarts no container" upgrade_server
check "a new service is created" eventually 30 service client
check "service ps marks the old container" eventually 20 says 'not in the cluster network' api service ps web
check "its port still answers" gets h1 127.0.0.1:8001
check "an update moves it" api service update web --force --update-monitor 500ms --stop-timeout 1s --timeout 3m
check "and it is reached by name" eventually 60 reaches h1 client web
fleet_down

echo "  -- the IPv6 relay of 0.4.0"
old=$(released_binary 0.4.0)
require "a server of 0.4.0" server_of "$old"
add_ipv6 h1 laptop
six="[$(ipv6_of h1)]"
# The server allows private clients only, and the node's loopback clients count as such.
require "runs a site for private clients" service private --publish 8081:80 -- \
  sh -c 'printf "A:10.72.0.0/13\nD:*\n" >/tmp/conf; exec httpd -f -p 80 -h /www -c /tmp/conf'
require "and a database on both loopback addresses" service db --publish 127.0.0.1:5432:80 --publish '[::1]:5432:80'
require "that release takes an IPv6 client for a private one" eventually 20 gets laptop "$six:8081"
require "the upgrade restarts no container" upgrade_server
check "an outside client is refused over IPv4" refuses 22 403 gets laptop h1:8081
check "and over IPv6" eventually 20 refuses 22 403 gets laptop "$six:8081"
for address in 127.0.0.1 '[::1]'; do
  check "the node is served at $address" gets h1 "$address:8081"
  check "also by the database" gets h1 "$address:5432"
done
check "which is closed at the node's IPv6 address" is_refused gets laptop "$six:5432"
fleet_down

echo "  -- the log driver of 0.6.0"
# create_counter SERVICE: each of its containers prints 1, 2, 3 and so on, and fails once it has the file /tmp/end.
create_counter() {
  service "$1" -- sh -c 'until [ -e /tmp/end ]; do echo $((n += 1)); sleep 1; done; echo end >&2; exit 1'
}
# count_of SERVICE ENDED: prints the last number. It fails unless the log has every line of that many failed
# containers, and of the running one.
count_of() {
  api service logs "$1" --no-prefix 2>&1 | awk -v expected="$2" '
    $0 == "end" { ended++; count = 0; next }
    $0 != ++count { print "line " NR " is " $0 ", not " count >"/dev/stderr"; wrong = 1; exit }
    END { if (wrong || ended != expected || !count) exit 1; print count }'
}
counts_beyond() { (($(count_of "$1" "$2") + 0 > $3)); }
# keeps_logging SERVICE ENDED
keeps_logging() { eventually 60 count_of "$@" && eventually 30 counts_beyond "$@" "$(count_of "$@")"; }
# has_log_driver SERVICE old|new: that binary writes the log of its task.
has_log_driver() {
  local pid
  pid=$(on h1 pgrep -f "warren-log-driver .*/$(running "$1" '.[0].id')") &&
    on h1 test "/proc/$pid/exe" -ef "$FLEET/bin/warren-$2"
}

old=$(released_binary 0.6.0)
require "a server of 0.6.0" server_of "$old"
for name in early late; do require "runs a container that prints lines" create_counter $name; done
install_release new
check "one fails after the old daemon's binary was replaced" run late ': >/tmp/end'
check "it is restarted, and its log goes on" keeps_logging late 1
check "through the new driver" has_log_driver late new
require "the upgrade restarts no container" upgrade_server
check "the other container has logged every line, and goes on" keeps_logging early 0
check "through the old driver" has_log_driver early old
check "it fails" run early ': >/tmp/end'
check "it is restarted, and its log goes on after the old lines" keeps_logging early 1
check "through the new driver" has_log_driver early new
check "the log of the first one goes on too" keeps_logging late 1
fleet_down
