# shellcheck shell=bash
# The node's network as whoever keeps the machine meets it: addresses that are taken, another subnet, forwarding, a port on a wrong address.
machine_boot

# resume ARGUMENTS...: 'warren start', until it answers.
resume() {
  : >"$MACHINE/out"
  in_machine setsid "$WARREN" start "$@" </dev/null >"$MACHINE/out" 2>>"$MACHINE/warren.log" &
  disown
  eventually 20 grep -q 'Node resumed' "$MACHINE/out"
}
stop_warren() {
  in_machine kill -TERM "$(pids_of warren)"
  eventually 20 is_stopped
}

in_machine ip link add lan type veth peer name far
in_machine ip addr add 10.99.0.129/25 dev lan
in_machine ip link set lan up
in_machine ip link set far up
in_machine sysctl -qw net.ipv4.ip_forward=0
init() { in_machine timeout 20 "$WARREN" cluster init --cni-subnet 10.99.0.0/24; }
check "a subnet that the machine has elsewhere is refused" refuses 1 "overlaps 10.99.0.128/25, which this machine reaches over lan" init
nothing_made() { equal "$(ls "$MACHINE/disk/warren")" ""; }
check "and nothing is made" nothing_made
check "doctor says so, too" exits_with 1 warren doctor --cni-subnet 10.99.0.0/24
forwards() { equal "$(in_machine sysctl -n net.ipv4.ip_forward)" "$1"; }
check "forwarding is as it was" forwards 0

in_machine ip addr flush dev lan
in_machine ip addr add 192.168.77.1/24 dev lan
require "the daemon starts" start_warren
check "forwarding is on" eventually 20 forwards 1
no_router() { in_machine nft list table ip warren_no_router | grep 'iifname "lan" oifname {.*"far".*} drop'; }
check "but not between the machine's own links" no_router
require "an image loads" warren image load "$MACHINE/web.tar"

warren service create elsewhere --image web:demo --publish 203.0.113.9:8081:80 --detach >/dev/null
reasoned() { grep -qF 'does not have that address' <<<"$(warren service ps elsewhere)"; }
check "a port on an address of another machine: the task says so" eventually 20 reasoned
check "it goes" warren service delete elsewhere

check "a service" warren service create web --image web:demo --publish 8088:80 --stop-timeout 1s
in_machine iptables -P FORWARD DROP
passes() { in_machine iptables -S FORWARD | grep -q 'warren warren0'; }
check "a firewall that starts later does not cut containers off" eventually 60 passes
in_machine iptables -P FORWARD ACCEPT
# As on the images of Oracle Cloud.
in_machine iptables -I FORWARD -j REJECT --reject-with icmp-host-prohibited
passes_first() { in_machine iptables -S FORWARD | sed '/REJECT/,$d' | grep -c 'warren warren0' | grep -x 6; }
check "nor does a rule that rejects everything" eventually 60 passes_first
in_machine iptables -D FORWARD -j REJECT --reject-with icmp-host-prohibited
printf 'nameserver 127.0.0.53\nsearch lan\n' >"$MACHINE/resolv.conf"
in_machine dnsmasq --conf-file=/dev/null --pid-file=/run/dnsmasq.pid --no-resolv --no-hosts --host-record=printer.lan,203.0.113.5
check "the node gets another name server" in_machine mount --bind "$MACHINE/resolv.conf" /etc/resolv.conf
asks() { grep -F 203.0.113.5 <<<"$(warren service exec web -- busybox nslookup printer.lan)"; }
check "and so does the container that runs" eventually 20 asks
in_machine umount /etc/resolv.conf
in_machine kill "$(in_machine cat /run/dnsmasq.pid)"

check "SIGTERM" stop_warren
change() { in_machine timeout 20 "$WARREN" start --cni-subnet 10.98.0.0/24; }
check "the subnet stays while the node has a container" refuses 1 "1 container is still on warren0" change
in_machine ip route add 10.99.0.128/25 dev lan
check "the daemon resumes as it was, also when another has a route there by now" resume
in_machine ip route del 10.99.0.128/25 dev lan
check "with its service" eventually 20 has_replicas web 1/1
check "to none" warren service scale web --replicas 0
check "stops" stop_warren
check "and takes another subnet for its bridge" resume --cni-subnet 10.98.0.0/24
check "the service is back" warren service scale web --replicas 1
before=$(ctr tasks list)
check "the port answers" eventually 20 in_machine curl -fsS -m 2 http://127.0.0.1:8088/
check "stops again" stop_warren
check "and resumes without being told" resume
check "with that subnet" eventually 20 in_machine sh -c 'ip address show warren0 | grep -F 10.98.0.1/24'
check "and the container as it was" equal "$(ctr tasks list)" "$before"
# The exit code of doctor covers all of its checks.
accepts_subnet() {
  jq -en 'input | any(.name == "container subnet" and .outcome != "failure")' <<<"$(warren doctor -o json)"
}
check "doctor knows the subnet" accepts_subnet
check "the service goes" warren service delete web
in_machine ip link delete lan
check "nothing is left" eventually 20 nothing_left
