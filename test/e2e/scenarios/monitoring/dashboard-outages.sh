# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# One login on three managers, through a broken ingress, a lost leader, an upgrade, a stopped containerd and a full disk.
use full-disk dashboard
fleet_up h1 h2 h3
use_programs_per_host
mkdir -p "$FLEET"/bin/{h1,h2,h3}
for host in h1 h2 h3; do ln -s "$WARREN" "$FLEET/bin/$host/warren"; done
cp --remove-destination "$WARREN" "$FLEET/bin/h1/warren"
require "a small disk" make_disk h1 150M mkfs.ext4
require "a cluster begins" starts h1 cluster init --node-id h1
require "with an image" load_image h1
write_app "$fills_blocks"
check "and a container that will leak" project app up -d
check "an ingress whose image does not exist" api ingress enable --email owner@example.com --image 127.0.0.1:1/none \
  --acme-server https://127.0.0.1:1/directory --detach
token=$(log_in "$(api dashboard enable -q)")
# is_live: the page gets the current objects.
is_live() { feed_has "$token" cluster 'event: objects'; }
check "the dashboard says that the ingress is broken" eventually 60 feed_has "$token" cluster 'warren-ingress_proxy.'
check "the ingress is disabled" api ingress disable

echo "  -- one server"
containerd=$(on h1 pgrep -x containerd)
on h1 kill -STOP "$containerd"
check "it works while containerd is stopped" is_live
check "and has the disk" feed_has "$token" overview '"freeBytes"'
on h1 kill -CONT "$containerd"
check "the container starts to write" start_filling
check "the disk fills" eventually 60 is_full h1
check "the page names the container" eventually 90 feed_has "$token" cluster 'the files of container app_leak.1'
check "the machine reboots with its full disk" reboots h1
check "the login outlives that" eventually 60 is_live
check "another user can still log in" log_in "$(api access invite bob --role viewer -q)"
check "and the page stops the stack" acts "$token" stop-stack app
check "which is then deleted" project app down
check "the disk has room again" eventually 90 status_holds .healthy
on h1 kill -KILL "$(dashboard_pid h1)"
check "a crashed process is replaced" eventually 30 is_live
cp --remove-destination "$WARREN" "$FLEET/bin/h1/warren"
check "the daemon stops for a new binary" ends TERM h1
check "and starts" starts h1 start
check "the login outlives that too" eventually 60 is_live

echo "  -- three managers"
on h3 setsid python3 -m http.server 24780 </dev/null >/dev/null 2>&1 &
disown
join_token=$(api cluster join-token manager -q)
for host in h2 h3; do
  require "$host joins" starts $host manager join --leader h1:8080 --node-id $host --manager-only --token "$join_token"
done
check "a manager whose port is taken is a condition" eventually 60 shows h1 dashboard-down
on h3 kill "$(on h3 pgrep -f 'http.server 24780$')"
check "until the port is free" eventually 60 shows h1 ''
for dashboard_host in h2 h3; do check "the same login works on $dashboard_host" eventually 30 is_live; done
check "an address that only one manager has is refused" refuses 2 'only one can have' \
  api dashboard enable --listen 10.250.0.11:24780
check "all three vote" eventually 60 voters_are h1 3
leader=$(leader_id h1)
API=$(other_than "$leader")
dashboard_host=$API
link=$(api access invite ann --role admin -q)
fleet_power_off "$leader"
check "a link works after the leader is lost" eventually 60 log_in "$link"
check "and the page says what is wrong" eventually 60 feed_has "$token" cluster quorum-at-risk
check "new links name a manager that is up" eventually 90 lacks "//$leader:" api access invite eve --role viewer -q
for last in h1 h2 h3; do [ $last = "$leader" ] || [ $last = "$API" ] || ends KILL $last; done
check "without a quorum a new page has the last state" eventually 60 is_live
