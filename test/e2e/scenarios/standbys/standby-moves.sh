# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# The way that a move's data takes, and what has to follow a failover: backups, pins, sidecars and dependants.
use data failovers
received_by_leader() { on h1 ip -j -s link show eth0 | jq '.[0].stats64.rx.bytes'; }
is_after() { [ "$(date +%s)" -gt "$(date +%s -d "$1")" ]; }
require "a cluster begins" data_cluster_up

echo "  -- moves"
api volume create big --node h2 >/dev/null
check "a pinned service runs" create files --mount big:/data --pin
sum=$(run files 'busybox head -c 20000000 /dev/urandom >/data/file; busybox sha256sum /data/file')
is_whole_on() { runs_on files "$1" && prints files 'busybox sha256sum /data/file' "$sum"; }
before=$(received_by_leader)
check "its volume moves" api volume move big --to h3
check "and not through the leader" test $(($(received_by_leader) - before)) -lt 5000000
check "with its data" eventually 30 is_whole_on h3
on h2 mount --bind /dev/null /usr/bin/rsync
check "without rsync the leader relays" says 'passed through the leader' api volume move big --to h2
check "all data" eventually 30 is_whole_on h2
on h2 umount /usr/bin/rsync

echo "  -- a switchover of paths"
compose h2:shop "$(svc db './data:/d, ./data/logs:/l, ./state.json:/f')" \
  "$(svc app './data:/d' '' 'depends_on: [db]')" \
  "$(svc side '' '' 'network_mode: "service:db", command: [sleep, "9999"]')"
put h2 shop/state.json seed
write() { run shop_db "for file in /d/marker /l/marker /f; do echo $1 >\$file; done"; }
# holds NODE TEXT
holds() {
  runs_on shop_db "$1" && runs_on shop_side "$1" && runs_on shop_app "$1" && prints shop_db 'cat /f' "$2" &&
    prints shop_app 'echo $(cat /d/marker /d/logs/marker)' "$2 $2"
}
check "a stack is deployed on h2" deploy h2:shop shop
write saved
echo 'a password for tests' >"$FLEET/password"
mkdir "$FLEET/repository"
check "it has a destination" api backup add local "$FLEET/repository" --password-file "$FLEET/password" --stack shop
check "and a backup" api backup run --stack shop
saved=$(date -u +%FT%TZ -d '1 second')
check "it gets a standby" api volume update ./data --standby --every 1s
check "and switches over" says "directory of Warren's" api volume failover ./data --timeout 2m
check "with all of its services" eventually 60 holds h3 saved
write later
eventually 5 is_after "$saved"
check "backups go on" api backup run --stack shop
check "the one from before is restored" api backup restore --stack shop --at "$saved" --yes
check "into the volumes" eventually 60 holds h3 saved

echo "  -- a removed node"
check "the pinned service gets a standby" api volume update big --standby --every 1s
check "a move goes there" says 'moved to h3' api volume move big
for name in big ./data; do check "$name is copied" awaits_copy $name; done
fleet_power_off h3
check "h3 is down" eventually 60 node_is h3 DOWN
check "its removal points to the standbys" says 'warren volume failover' api node remove h3 --force
for name in big ./data; do check "$name fails over" api volume failover $name --yes --machine-is-off --timeout 2m; done
check "the pin follows" eventually 60 is_whole_on h2
check "and so does the stack" eventually 60 holds h2 saved
check "the old data can be forgotten" api volume delete --force big-superseded-2
fleet_down
