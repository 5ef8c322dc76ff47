# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# What a standby costs, and copies with a firewall, with no manager, and with full or missing disks.
use replicas
require "a cluster with a service" replicas_up xfs
check "it has data" write_version
check "a service publishes the peers' port" create other --constraint node.id==h3 --publish 477:80
for rule in '-i lo' '-i eth0' '-m conntrack --ctstate ESTABLISHED'; do
  # shellcheck disable=SC2086 # words
  on h3 iptables -w -A INPUT $rule -j ACCEPT
done
on h3 iptables -w -P INPUT DROP
check "a standby behind a firewall" add_standby
check "gets its copy" eventually 90 is_current
check "the port can also be published afterwards" create later --constraint node.id==h2 --publish 477:80
check "and leads to its service" eventually 30 on h1 curl -fsS -m 3 http://h2:477/cgi-bin/whoami
doctor_says() { { w h3 doctor -o json || true; } | grep -- "$1"; }
check "doctor still sees that the firewall drops probes" doctor_says ICMP
on h3 iptables -w -P INPUT ACCEPT

confirmed_at() { on h3 sh -c 'jq .copy.confirmedAt.uptimeNanoseconds "$0"/*.replica/manifest.json' "$volumes"; }
is_confirmed_since() { [ "$(confirmed_at)" != "$1" ]; }
work() { grep -cE 'copy.frozen|replica.sent' "$log/h2.log"; }
rests() {
  local before
  before=$(work)
  for _ in 1 2 3; do eventually 30 is_confirmed_since "$(confirmed_at)" || return 1; done
  equal "$(work)" "$before"
}
check "data at rest is confirmed with no freeze and no transfer" eventually 60 rests
before=$(sent_kib)
check "one page changes" run db 'cd /rows && : >busy &&
  busybox dd if=/dev/urandom of=table bs=8k seek=9 count=1 conv=notrunc &&
  busybox md5sum table >/sums/table && busybox rm busy'
check "and arrives" eventually 60 is_current
check "without the rest of its file" test "$(sent_kib)" -lt $((before + 500))

# fill HOST: leaves less than the reserve.
fill() { on "$1" sh -c 'fallocate -l $(($(df -k --output=avail "$0" | tail -1) - 10000))K "$0/filler"' "$volumes"; }
check "during a transfer" in_transfer
check "the standby's disk fills" fill h3
check "which is reported" eventually 60 reason_has 'receiving node: no room'
check "the standby is whole" is_whole
fast_link
on h3 rm "$volumes"/filler
check "and catches up when there is room" eventually 60 is_current
check "the primary's disk fills" fill h2
run db 'echo new >/rows/new'
check "which is reported" eventually 60 reason_has 'no room for a copy'
check "the standby is whole" is_whole
on h2 rm "$volumes"/filler
check "and catches up when there is room" eventually 60 is_current

check "the primary stops" ends TERM h2
on h2 umount -l "$volumes"
check "and starts without its disk" starts h2 start
check "which is reported" eventually 60 reason_has 'may not be mounted'
check "the standby is whole" is_whole

check "the manager stops" ends TERM h1
for host in h2 h3; do
  fleet_power_off $host
  eventually 60 is_detached $host
  fleet_boot $host
  mount_disk $host
  launches $host start
done
on h2 sh -c 'echo alone >"$0"' "$volumes/$rows/data/alone"
check "nodes that boot without it go on copying" eventually 90 is_current
check "the manager starts" starts h1 start
check "the standby is removed" api volume update rows --no-standby
check "its copy is in the trash" eventually 60 listed '.name == "rows-standby"' --deleted
check "and the primary's copies are removed" eventually 60 lacks 'copy\|sent' on h2 ls "$volumes"
