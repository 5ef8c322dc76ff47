# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# An edge site of two workers serves without its uplink, and comes back untouched whichever worker connects first.
# Meanwhile a deploy fails only if it changes something there, and no command waits for the site.
use leases
VOLUME=/www "$E2E/../../scripts/web-image.sh" "$MACHINE/volume.tar" web:volume
fleet_up h1 h2 h3
fleet_site 1 h2 h3
mount_srv h1
require "a manager that runs containers" starts h1 cluster init --node-id h1 --node-down 5s
c h1 images import "$MACHINE/web.tar" >/dev/null
for host in h2 h3; do
  require "$host joins from the site" join $host $host
  api node label $host site=edge >/dev/null
done

at_site='placement: {constraints: [node.labels.site==edge]}'
office() { svc office '' 'placement: {constraints: [node.id==h1]}' "environment: {VERSION: '$1'}"; }
# shop OFFICE-VERSION TILL-VERSION: writes the stack's file, as do the next ones.
shop() {
  compose h1:shop "$(office "$1")" "$(svc sign '' "replicas: 2, $at_site")" \
    "$(IMAGE=web:volume svc till '' "replicas: 2, $at_site" "environment: {VERSION: '$2'}")"
}
# sensors OFFICE-VERSION SENSOR-VERSION
sensors() {
  compose h1:sensors "$(office "$1")" "$(svc sensor '' "mode: global, $at_site" "environment: {VERSION: '$2'}")"
}
# ring OFFICE-VERSION: no constraint names the site, but the head office has no room for its tasks.
ring() { compose h1:ring "$(office "$1")" "$(svc peer '' 'replicas: 3, placement: {max_replicas_per_node: 1}')"; }
# kiosk COMMAND
kiosk() {
  compose h1:kiosk "  page: {image: web:demo, stop_grace_period: 0s, command: $1," \
    "    deploy: {$at_site, update_config: {order: start-first, monitor: 3s, failure_action: pause}}}"
}
# deploy_stack NAME [OPTIONS...]: ends a command that waits, which would otherwise do so for ten minutes.
deploy_stack() { on h1 timeout 40 "$WARREN" stack deploy -c "/srv/$1/compose.yaml" "$@"; }
deploy_shop() { deploy_stack shop "$@"; }

# pids HOST SERVICE: the first process of each of its containers that runs there.
pids() {
  local id
  for id in $(c "$1" containers list -q "labels.\"warren.service\"==$2"); do
    runs "$1" | awk -v id="$id" '$1 == id { print $2 }'
  done
}
# has_version HOST SERVICE VERSION: one container runs there, with that in its environment.
has_version() {
  local pid
  pid=$(pids "$1" "$2")
  equal "$(on "$1" grep -z ^VERSION= "/proc/$pid/environ" | tr -d '\0')" "VERSION=$3"
}
site_runs() { runs h2 && runs h3; }
# Each till answers a neighbour with what its anonymous volume holds.
tills_serve() {
  equal "$(inside h2 shop_sign sh -c 'for address; do curl -fsS -m 5 "http://$address/marker"; done' sh "${tills[@]}" |
    sort | xargs)" "sales-h2 sales-h3"
}
is_untouched() { equal "$(site_runs)" "$before" && tills_serve; }
# promptly COMMAND...: far below any timeout, with room for a busy machine.
promptly() {
  local began=$SECONDS
  "$@" || return 1
  ((SECONDS - began <= 25)) || { echo "it took $((SECONDS - began)) s" && return 1; }
}

lose_uplink() {
  router 1 nft -f - <<END
table ip uplink {
  set cut { type ipv4_addr; elements = { 192.168.1.12, 192.168.1.13 }; }
  chain forward { type filter hook forward priority -1; ip saddr @cut drop; ip daddr @cut drop; }
}
END
  lost_at=$SECONDS
}
reconnect() { router 1 nft "delete element ip uplink cut { 192.168.1.1${1#h} }"; }
site_is() { node_is h2 "$1" && node_is h3 "$1"; }
# The rest of the 45 s, and at least a few.
serves_offline() { throughout $((lost_at + 40 > SECONDS ? lost_at + 45 - SECONDS : 5)) is_untouched; }
# returns FIRST: the other worker gets its link 2 s after this one has its session.
returns() {
  reconnect "$1" && eventually 90 node_is "$1" READY && sleep 2 &&
    reconnect "$(other "$1")" && eventually 90 answers "$(other "$1")"
}

shop 1 1
require "a stack spans the head office and the site" deploy_shop
for host in h2 h3; do
  require "$host runs one till" has_version $host shop_till 1
  on $host sh -c "echo sales-$host >/proc/$(pids $host shop_till)/root/www/marker"
done
read -ra tills <<<"$(addresses shop_till)"
before=$(site_runs)
require "each till has its sales" eventually 30 tills_serve

version=1
for first in h2 h3; do
  echo "  -- the uplink fails, and $first is the first to return"
  lose_uplink
  check "the site counts as down" eventually 60 site_is DOWN
  version=$((version + 1))
  shop $version 1
  check "a deploy that changes only the head office succeeds" promptly captures 0 deploy_shop
  check "and names the site" grep 'shop_till: .*h2.*h3.* down' <<<"$last_output"
  check "the head office has the change" has_version h1 shop_office $version
  check "the site serves through 45 s" serves_offline
  check "its workers connect 2 s apart" returns $first
  check "the same containers serve the same data, beyond the grace period" throughout 20 is_untouched
  check "and Warren counts them" equal "$(running shop_till length) $(running shop_sign length)" "2 2"
done

echo "  -- changes while the site is offline"
sensors 1 1
ring 1
kiosk '[httpd, -f, -h, /www]'
for stack in sensors ring kiosk; do check "the stack $stack runs" deploy_stack $stack; done
kiosk_runs() { pids h2 kiosk_page && pids h3 kiosk_page; }
kiosk_pid=$(kiosk_runs)
before=$(site_runs)
lose_uplink
check "the site counts as down" eventually 60 site_is DOWN
shop 4 2
check "the deploy fails at once, and says when the site gets it" promptly refuses 1 'when it returns' deploy_shop
check "the head office has its part" has_version h1 shop_office 4
check "a repeated deploy fails too" promptly refuses 1 'when it returns' deploy_shop
shop 4 3
check "--timeout does not make it wait" promptly refuses 1 'when it returns' deploy_shop --timeout 5m
sensors 2 1
check "an unchanged global service of the site fails no deploy" promptly says h3 deploy_stack sensors
sensors 2 2
check "a changed one does" promptly refuses 1 'when it returns' deploy_stack sensors
ring 2
check "unchanged replicas that have one node each fail no deploy" promptly says h3 deploy_stack ring
kiosk '[sh, -c, exit 1]'
check "a broken version waits for the site" promptly refuses 1 'when it returns' deploy_stack kiosk
check "the site still serves" is_untouched
check "it returns" returns h2
for host in h2 h3; do check "the till on $host gets the change" eventually 90 has_version $host shop_till 3; done
check "and the deploy succeeds" deploy_shop
read -ra tills <<<"$(addresses shop_till)"
check "both tills still have their sales" eventually 30 tills_serve
for host in h2 h3; do check "the sensor on $host gets the change" eventually 60 has_version $host sensors_sensor 2; done
is_paused() { equal "$(api service inspect kiosk_page -o json | jq -r .rollout.state)" ROLLOUT_STATE_PAUSED; }
check "the update to the broken version pauses" eventually 60 is_paused
check "and start-first has kept the old container" grep -Fx "$kiosk_pid" <<<"$(kiosk_runs)"

echo "  -- a node dies"
fleet_power_off h3
check "a global service that is created at once does not wait for it" promptly says h3 \
  create agent --mode global --env VERSION=1
for host in h1 h2; do check "it runs on $host" has_version $host agent 1; done
check "nor does a drain of that node" promptly exits_with '0|1' api node drain h3 --timeout 40s --force
fleet_down
