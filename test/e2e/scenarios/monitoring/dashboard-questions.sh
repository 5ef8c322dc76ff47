# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# In Chromium: an update and a rollback of a followed stack name what they change, and what they leave. Then the
# terminal and a phone's page with a service that cannot start and one that keeps crashing.
use followed-projects browser
require "a cluster" followed_fleet_up
# A shell that logs its end, and exits with 143.
graceful='httpd -h /www; trap "echo bye; exit 143" TERM; while :; do sleep 0.2; done'
release "$MACHINE/web.tar" app:1 one "$graceful"
begin apps "an update"
project shop h1
edit shop/compose.yaml 's/stop_grace_period: 0s/stop_grace_period: 5s/'
require "a stack is deployed from git" deployed : shop
require "and followed" follow

browser_up h1
site=https://10.250.0.11:24780
sees() { eventually 60 page_has "$@"; }
# asks BUTTON TEXT: its question has the text.
asks() {
  evaluate 'document.querySelector("dialog").close()' >/dev/null
  eventually 30 click "button[aria-label='$1']" && sees .plan "$2"
}
# ends_with TEXT: confirms the question.
ends_with() { click 'dialog .primary' && eventually 120 page_has 'dialog .good' "$1"; }
screen 1360 1000 light
visit "$(api dashboard enable -q)"
check "a login" eventually 30 click '.login button'
check "'update all' finds nothing yet" asks 'Update all' 'No new image'
release "$MACHINE/web.tar" app:1 two "$graceful"
click 'dialog .primary' >/dev/null
check "and takes no image that came after its question" sees 'dialog .bad' 'nothing was updated'
check "'update all' names its images" asks 'Update all' "shop_app gets the new $image:1"
check "and takes them" ends_with 'Updated shop_app'
visit "$site/#/service/shop_app"
check "the revision has the other image" sees pre "image: another $image:1"
logged_143() {
  api service ps shop_app --all -o json | jq -e 'any(.status.lastExit | .code == 143 and .lastLines[-1] == "bye")'
}
check "the old container has logged, and exited with 143" eventually 30 logged_143
visit "$site/#/stack/shop"
check "the stack shows the update" sees .operation succeeded
check "and its deploys" sees table current
check "but no crash" equal "$(page_text .card.crash)" ''

echo "  -- a rollback"
check "its question names the pause of git" asks 'Roll back shop' 'Pushes to git are then not deployed'
check "and the image" sees .plan "shop_app returns to an earlier image of $image:1"
screenshot question-rollback
check "and its outcome the way to resume" ends_with 'warren stack follow /srv/apps --deploy shop'
check "so does the stack's page" sees .paused 'warren stack follow /srv/apps --deploy shop'
check "and status" says 'To resume shop: on node h1' api status
evaluate 'document.querySelector("dialog").close()' >/dev/null
screenshot paused
visit "$site/#/"
check "'update all' leaves that image out" asks 'Update all' 'Left out: shop_app'
check "also when it is confirmed" ends_with 'Nothing was updated'
check "the old image runs on" runs_version shop_app one
check "a service's rollback names the way to resume too" says 'a rollback pauses' api service rollback shop_app
evaluate 'document.querySelector("dialog").close()' >/dev/null

echo "  -- trouble"
# project_with NAME SERVICES: writes a Compose file, in which each service can merge *app.
project_with() {
  printf 'name: %s\nx-app: &app {image: "%s:1", stop_grace_period: 0s}\nservices: %s\n' "$1" "$image" "$2" \
    >"$FLEET/$1.yaml"
}
up() { api compose -f "$FLEET/$1.yaml" up -d "${@:2}"; }
project_with pair '{db: {<<: *app, healthcheck: {test: "true", interval: 2s}}, cache: *app,
  web: {<<: *app, depends_on: {db: {condition: service_healthy}, cache: {condition: service_started}}}}'
check "a first up with depends_on" captures 0 up pair
check "leaves no service at 0/1" equal \
  "$(awk -F ': ' '/^pair_[a-z]+: ([0-9]|started)/ { last[$1] = $2 } END { for (name in last) print last[name] }' \
    <<<"$last_output" | grep -c ^0)" 0
project_with typo '{web: {<<: *app, command: nosuch, restart: always}}'
check "a missing program begins its error" \
  refuses 1 'cannot start; exec: "nosuch": executable file not found' up typo --wait
check "and is named once" equal "$(grep -c nosuch <<<"$last_output")" 1
check "a container's name leads to its service" refuses 3 'did you mean pair_web?' api service logs pair-web-1
check "and so does a mistyped node's" refuses 3 'did you mean h1?' api node inspect h11
project_with loop '{web: {<<: *app, command: [sh, -c, "sleep 2; exit 3"], restart: always}}'
up loop >/dev/null 2>&1
check "stack list shows a crash loop" eventually 60 refuses_matching 0 '^loop .*(1 crashing)' api stack list
screen 390 844 dark
check "the condition has a button, and no sentence" sees '.problems a.button' Logs
check "a phone has room for three stacks below two conditions" equal \
  "$(evaluate 'document.querySelectorAll(".stacks tbody tr")[2].getBoundingClientRect().bottom < 844')" true
screenshot two-conditions
screen 1360 1000 light
visit "$site/#/stack/loop"
check "the crashes are marked" eventually 120 page_has .mark.crash 'loop_web.1 crashed'
check "below the plot" equal "$(evaluate '((mark) => mark.getBoundingClientRect().top >=
  mark.parentNode.querySelector("line").getBoundingClientRect().top)
  (document.querySelector(".plot .mark.crash"))')" true
evaluate 'document.querySelector(".charts").scrollIntoView()' >/dev/null
screenshot marks
