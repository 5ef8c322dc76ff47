# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# In Chromium: a worker loses its power, and then the manager that serves the page. Each view is compared with the
# containers that really run. It saves pictures of those views, and the README's.
use probes browser
API=h2
fleet_up h1 h2 h3 h4 h5
require "a cluster begins" starts h1 cluster init --node-id h1 --node-down 8s
token=$(w h1 cluster join-token manager -q)
for host in h2 h3; do
  require "$host joins" starts $host manager join --leader h1:8080 --node-id $host --token "$token"
done
require "with an image" load_image h1 h2 h3
check "an alert" api alert add phone http://h5:8000/

# deploy STACK SERVICES: each line of SERVICES has a name and its keys.
deploy() {
  local name keys
  {
    echo services:
    while read -r name keys; do
      echo "  $name: {image: 'web:demo', stop_grace_period: 0s, mem_limit: 64m, $keys}"
    done <<<"$2"
    echo 'volumes: {data: {}}'
  } >"$FLEET/compose.yaml"
  api stack deploy -c "$FLEET/compose.yaml" "$1"
}
pinned() { echo "deploy: {placement: {constraints: [node.id==$1]}}"; }
check "a shop with a standby" deploy shop "web deploy: {replicas: 3}
db volumes: ['data:/data'], x-warren: {standby: {every: 5s}}"
check "a blog" deploy blog "web ports: ['8082:80'], $(pinned h2)"
mkdir "$FLEET/pages"
check "a wiki" deploy wiki "web ports: ['8083:80'], volumes: ['$FLEET/pages:/pages'], $(pinned h3)"

browser_up h5
site=https://10.250.0.11:24780
sees() { eventually 60 page_has "$@"; }
is_true() { equal "$(evaluate "$1")" true; }
# pictures NAME: of the open view, which has to fit both widths.
pictures() {
  local size
  for size in '390 844 dark' '1360 1000 light'; do
    # shellcheck disable=SC2086 # three words
    screen $size
    screenshot "$1-${size%% *}"
    is_true 'document.documentElement.scrollWidth <= innerWidth' || return 1
  done
}
# opens FRAGMENT CSS TEXT
opens() { visit "$site/#/$1" && sees "$2" "$3"; }
# running_on HOST...: counts the containers that containerd runs there.
running_on() { for host in "$@"; do runs "$host"; done | wc -l; }
# shows_running HOST...: the overview's count and its green tiles are those containers.
shows_running() {
  local count
  count=$(running_on "$@")
  page_has 'main > .heading' " $count running tasks" &&
    equal "$(evaluate 'document.querySelectorAll(".tile.good").length')" "$count"
}

screen 1360 1000 light
visit "$(api dashboard enable -q)"
check "a login at the first manager" eventually 30 click '.login button'
check "shows each container" eventually 60 shows_running h1 h2 h3
check "and each node once" equal "$(page_text 'main h3' | xargs)" 'h1 h2 h3'
check "with its use" sees '[data-node=h3] .meters' %
check "and the quorum" sees .quorum '3 of 3 voters'
screen 1200 670 light
# The start of the browser keeps the cores busy for a while. On a busy machine the picture is taken all the same.
eventually 15 is_true 'document.querySelector("[aria-label=CPU]").value < 50' >/dev/null || true
screenshot readme
check "a gap names its path" sees .gaps "h3:$FLEET/pages"
check "the volumes include that path" opens volumes table "$FLEET/pages"
check "a stack shows its standby's lag" opens stack/shop table ' s old'
check "and where its tasks are" sees 'td .tile.good' shop_db.1
check "it fits" pictures calm-stack
check "a stack without data needs no backup" opens stack/blog main 'nothing to back up'
check "the first manager's page says that its loss ends the logins" opens node/h1 table 'logins end'
check "and how to avoid that" page_has table 'dashboard enable --host'
check "it fits too" pictures calm-node

require "a worker joins" joins h4
require "with the image" load_image h4
check "and runs a database" deploy books "db volumes: ['data:/data'], $(pinned h4)"
check "its page has the task" opens node/h4 .tile.good books_db.1
check "and the data" sees table books_data
eventually 30 click "button[aria-label='Drain h4']"
check "a drain's question names what stays" sees .plan 'beside its data: books_db'
click 'dialog .primary'
check "and so does its outcome" sees 'dialog .good' 'Tasks still on h4: books_db.1'
check "the dialog fits" pictures drain
evaluate 'document.querySelector("dialog").close()' >/dev/null
api node activate h4 >/dev/null

echo "  -- the worker loses its power"
visit "$site/#/"
fleet_power_off h4
check "the overview has the condition" sees .problems 'node h4 is down'
check "its task is unknown" sees .tile.unknown books_db.1
check "and counted apart" sees 'main > .heading' '1 unknown'
check "from those that run" eventually 30 shows_running h1 h2 h3
check "its use is unknown" page_has '[data-node=h4]' 'Its use is unknown'
check "the overview fits" pictures cut-overview
check "the stack's task is unknown" opens stack/books .tile.unknown books_db.1
check "and so is its data" sees 'td .badge.unknown' 'node down'
check "the stack fits" pictures cut-stack
check "the service's task is unknown" opens service/books_db 'td .badge.unknown' unknown
check "and none of them is green" equal "$(page_text 'td[data-label=State] .good')" ''
check "the service fits" pictures cut-service
check "the list of services counts it apart" opens services table '0/1, 1 unknown'
check "the node's task is unknown" opens node/h4 .tile.unknown books_db.1
check "the node fits" pictures cut-node
check "its volume is not in use" opens volumes 'td .badge.unknown' 'node down'
check "its log says why it is empty" opens logs/books_db .log 'The lines on h4 are unknown'
check "the log fits" pictures cut-log
check "service ps says the same" says ' unknown ' api service ps books_db
check "and stack list" says '0/1 (1 unknown)' api stack list
check "the JSON keeps the last state" equal \
  "$(api service ps books_db -o json | jq -c 'map([.status.state, .nodeDown])')" '[["TASK_STATE_RUNNING",true]]'

echo "  -- the page's manager loses its power"
check "the page is live" opens '' '#connection .good' live
# The link goes first, so that no packet says that the connections have ended.
fleet_cut h1
fleet_power_off h1
began=$SECONDS
check "the page notices" sees '#connection' 'out of date'
check "within a minute" test $((SECONDS - began)) -lt 60
check "and names the other managers" page_has '#banner' 'For one on h2 or h3'
check "it counts no running task" lacks running page_text 'main > .heading'
check "that fits" pictures silent-overview
for fragment in '' services stack/shop node/h2; do
  visit "$site/#/$fragment"
  check "/$fragment shows nothing as well" equal "$(page_text '.badge.good, .tile.good')" ''
done
site=https://10.250.0.12:24780
check "the second manager says why the login is not valid" opens '' .login 'another manager'
link_of_h2() { api access invite ann --role admin -q | grep "^$site"; }
check "new links name it" eventually 90 link_of_h2
visit "$(link_of_h2)"
check "a new login" eventually 30 click '.login button'
check "shows both losses" sees .problems 'node h1 is down'
check "and the containers that are left" eventually 90 shows_running h2 h3
check "it fits" pictures second-overview
