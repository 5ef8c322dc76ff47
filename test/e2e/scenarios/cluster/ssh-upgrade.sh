# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# `cluster upgrade` moves a cluster of the previous release under load, through a machine that drops out. `node add`
# follows.
use fleet probes servers
old=$(previous_binary)
"$E2E/../../scripts/package.sh" "$old" "$MACHINE/old" >/dev/null
fleet_up h1 h2 h3 h4 laptop
for host in h1 h2 h3 h4; do require "$host is a fresh server" server $host; done
laptop_up
check "a cluster of that release is created" \
  laptop cluster create prod me@h1 me@h2 me@h3 --yes --package "$MACHINE"/old/*.deb
cat >"$MACHINE/compose.yaml" <<'END'
services:
  web: {image: "web:demo", ports: ["8088:80"], deploy: {replicas: 3}}
  db:
    image: web:demo
    volumes: ["data:/data"]
volumes: {data: }
END
require "it gets an image" laptop image load "$MACHINE/web.tar" --node h1
check "and an application" on h1 warren stack deploy -c "$MACHINE/compose.yaml" shop
check "with a standby that fails over by itself" on h1 warren volume update shop_data --standby --failover auto
is_ready() { laptop volume inspect shop_data -o json | jq -e .standbyStatus.autoReady; }
check "which gets ready" eventually 120 is_ready
container_pids() { laptop task list -o json | jq -r '.[].status | "\(.containerId) \(.pid)"' | sort; }
versions() { laptop node list -o json | jq -r '[.[].description.warrenVersion] | unique | join(" ")'; }
before=$(container_pids)
on laptop python3 "$E2E/helpers/load.py" http://h1:8088/ 20 "$log/stop-load" >"$log/load.out" 2>&1 &
load_pid=$!

upgrade() { laptop cluster upgrade --yes; }
upgrade >"$log/first" 2>&1 &
first=$!
check "the first node is upgraded" eventually 120 grep -q 'Node upgraded' "$log/first"
for host in h1 h2 h3; do on $host iptables -A INPUT -p tcp --dport 22 -j REJECT --reject-with tcp-reset; done
status=0 && wait $first || status=$?
check "when SSH drops out it stops" test $status != 0
check "and says how to go on or back" grep 'to resume, .*to go back' "$log/first"
for host in h1 h2 h3; do on $host iptables -F INPUT; done
check "the same command goes on" eventually 60 says 'Every node runs' upgrade
check "every node has the new version" equal "$(versions)" "$("$WARREN" --version | cut -d' ' -f2)"
check "no request has failed" stop_load
check "no container has restarted" equal "$(container_pids)" "$before"
check "no standby has failed over" \
  equal "$(laptop volume inspect shop_data -o json | jq .standbyStatus.lastFailover)" null
check "the backup is there" ls "$MACHINE"/laptop/.config/warren/*.backup

on h4 hostname h1
check "a host name that is taken is refused" refuses 1 '--node-id' laptop node add me@h4 --yes
check "a fourth machine joins" says 'Worker joined: h4' laptop node add me@h4 --yes --node-id h4
check "a second time changes nothing" says 'Worker joined: h4' laptop node add me@h4 --yes
