# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# The dashboard in Chromium, through a context, against three managers and two workers.
use fleet probes browser
fleet_up h1 h2 h3 h4 h5
fleet_site 1 h4
fleet_site 2 h5
# Random ports defeat hole punching, so h4 and h5 need a relay.
for site in 1 2; do masquerade $site fully-random; done
API=h3
require "a cluster begins" starts h1 cluster init --node-id h1
token=$(w h1 cluster join-token manager -q)
for host in h2 h3; do require "$host joins" starts $host manager join --leader h1:8080 --node-id $host --token "$token"; done
token=$(api cluster join-token worker -q)
for host in h4 h5; do require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"; done
load_image h1 h2 h3 h4 h5 >/dev/null
api context export "$log/context" >/dev/null
client() { on h5 env XDG_CONFIG_HOME="$MACHINE/config" "$WARREN" "$@"; }
client context import test "$log/context" >/dev/null
# serves NAME OPTIONS...: prints the URL of a new dashboard.
serves() {
  client dashboard --context test "${@:2}" >"$log/$1.url" 2>"$log/$1.log" &
  eventually 30 grep -q http "$log/$1.url" && cat "$log/$1.url"
}
serves dashboard >/dev/null
url=$(cat "$log/dashboard.url")
browser_up h5
screen 1280 1000 light
visit "$url"
sees() { eventually 40 page_has "$@"; }
# confirms BUTTON [KEYS]
confirms() {
  eventually 20 click "button[aria-label='$1']" && { [ $# = 1 ] || { evaluate 'document.querySelector("dialog input").value = ""' && press 'dialog input' "$2"; }; } &&
    eventually 30 press 'dialog .primary:enabled' '\uE007' && sees 'dialog .notice' Done &&
    evaluate 'document.querySelector("dialog").close()' >/dev/null
}
check "an empty cluster says how to deploy" sees main 'warren stack deploy'
check "the quorum is shown" sees .quorum '3 of 3 voters'

markup='<script>document.title="hacked"</script><img src=x>'
cat >"$MACHINE/compose.yaml" <<END
services:
  web:
    image: web:demo
    ports: ["8088:80"]
    labels: {note: '$markup'}
    stop_grace_period: 0s
    deploy: {replicas: 2, update_config: {monitor: 2s}, resources: {limits: {memory: 64M}}}
  agent: {image: "web:demo", stop_grace_period: 0s, deploy: {mode: global}}
  db:
    image: web:demo
    command: [sh, -c, 'echo "\$\$0"; while :; do echo checkpoint; sleep 1; done', '$markup']
    volumes: ["data:/data"]
    secrets: [password]
    stop_grace_period: 0s
volumes: {data: {}}
secrets: {password: {file: password}}
END
echo hunter2 >"$MACHINE/password"
check "a stack deploys" api stack deploy -c "$MACHINE/compose.yaml" shop
check "its tasks appear without a reload" sees .tile shop_web.2
check "nodes show their memory" sees .meter iB
api service create gpu --image web:demo --constraint node.labels.gpu==yes --detach >/dev/null
check "a pending task comes first, with its reason" sees .problems 'gpu.1 is pending'
screenshot overview

echo "  -- actions"
visit "$url#/service/shop_web"
check "a label stays text" sees dl "$markup"
check "scaling is confirmed" confirms 'Scale shop_web' 4
check "and happens" sees dl '4 of 4 running'
api service update shop_web --env-add COLOUR=green --strategy canary --canary-weight 25 --detach >/dev/null
check "a rollout shows its progress" sees .rollout '1 of 4 tasks updated · staged'
check "and the revision's difference" sees pre COLOUR: green
screenshot service
check "the canary is promoted" confirms 'Promote shop_web'
rollout_is() { equal "$(api service inspect "$1" -o json | jq -r '.rollout | "\(.kind) \(.state)"')" "ROLLOUT_KIND_$2 ROLLOUT_STATE_COMPLETED"; }
check "and completes" eventually 90 rollout_is shop_web UPDATE
check "a rollback is confirmed" confirms 'Roll back shop_web'
check "and completes" eventually 90 rollout_is shop_web ROLLBACK
visit "$url#/service/shop_db"
check "a restart is confirmed" confirms 'Restart shop_db'
check "and completes" eventually 60 rollout_is shop_db UPDATE

echo "  -- views"
# view FRAGMENT CSS TEXT
view() { visit "$url#/$1" && sees "$2" "$3" && screenshot "${1%%/*}"; }
check "a log line stays text" view stack-logs/shop .log "$markup"
check "nothing of it became an element" equal "$(evaluate 'document.querySelectorAll("main script, main img").length')" 0
press 'input' script
check "the filter hides other lines" eventually 10 lacks checkpoint page_text .log
check "a stack has charts" view stack/shop .chart MiB
check "with its deploy marked" sees .chart 'shop deployed'
evaluate 'document.querySelector(".ranges button").click()' >/dev/null
check "also live ones" eventually 20 lacks Network page_text .chart
check "the mesh has a relayed path" view network .mesh 'via h'
screen 1280 800 dark
check "services" view services table shop_agent
check "volumes" view volumes table shop_data
check "secrets" view secrets table shop_password
# The feed has no end, so curl times out.
feed_has_no_value() {
  refuses 28 shop_password on h5 curl -sN -m 3 "${url}feeds/cluster" &&
    finds_nothing grep -a -e hunter2 -e aHVudGVyM <<<"$last_output"
}
check "without their values" eventually 20 feed_has_no_value
check "events" view events table shop_web
screen 390 1400 dark
for fragment in service/shop_web ''; do
  visit "$url#/$fragment" && sees main shop_web.1 >/dev/null && screenshot "phone-${fragment%%/*}"
  check "/$fragment fits a phone" equal "$(evaluate document.documentElement.scrollWidth)" 390
done
screen 1280 1000 dark
check "a node is drained" confirms 'Drain h4'
check "and activated" confirms 'Activate h4'
check "the browser logged no error" equal "$(webdriver /se/log '{type: "browser"}')" '[]'

echo "  -- failures"
leader=$(api cluster info -o json | jq -r .leaderId)
ends KILL "$leader"
check "the page outlives the leader" sees .quorum '2 of 3 voters'
check "and shows the new one" sees ".node:not([data-node=$leader]) .badge" leader
for other in h1 h2 h3; do [ $other = "$leader" ] || break; done
ends KILL "$other"
check "without a quorum it says so" sees '#banner' 'No quorum'
check "and keeps the last state" page_has .tile shop_web.1
screenshot no-quorum
serves reader --read-only >/dev/null
url=$(cat "$log/reader.url")
visit "$url"
check "a page opened now has that state too" sees .tile shop_web.1
check "--read-only has no buttons" equal "$(evaluate 'document.querySelectorAll("button:not([aria-pressed])").length')" 0
starts "$leader" start
check "the page is live again with the quorum" sees '#connection' live
