# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# In Chromium, at a phone's width and a desktop's: the owner goes from an alert to last night's memory peak, to that
# minute's log, and rolls back with the data. It saves pictures of every view, in both themes.
use alerts probes browser dashboard
API=h1
fleet_up h1
require "a receiver listens" start_receiver h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "with an image" load_image h1

# deploy STACK PORT SCRIPT [OPTION...]
deploy() {
  cat >"$FLEET/compose.yaml" <<END
services:
  web:
    image: web:demo
    restart: always
    stop_grace_period: 0s
    mem_limit: 64m
    memswap_limit: 64m
    ports: ["$2:80"]
    volumes: [data:/data]
    healthcheck: {test: 'true', interval: 30s, start_period: 30s, start_interval: 1s}
    command: [sh, -c, '$3; exec busybox httpd -f -h /data']
    deploy: {update_config: {monitor: 0s}}
volumes: {data: {}}
END
  api stack deploy -c "$FLEET/compose.yaml" "$1" "${@:4}"
}
stacks=(shop blog books files music notes photos wiki)
for index in "${!stacks[@]}"; do
  check "${stacks[index]} runs" deploy "${stacks[index]}" $((8081 + index)) '[ -e /data/rows ] || echo old >/data/rows'
done
night=$((($(date +%s) - 6 * 3600) / 300 * 300 - 60))
"$E2E/helpers/sample-history.py" 2 $night "${stacks[@]/%/_web}" |
  on h1 install -D /dev/stdin /var/lib/warren/usage/container.log.1
# write_night: the shop's log gets a line each second around the peak.
write_night() {
  local task second text
  on h1 find /var/lib/warren/logs -name container.log.1 -delete
  task=$(api service ps shop_web -o json | jq -r 'map(select(.status.state == "TASK_STATE_RUNNING"))[0].id')
  for second in $(seq -1000 1000); do
    text="request $second served"
    [ "$second" != 0 ] || text=$'\e[1;31mERROR\e[0m the import needs 900 MiB <img src=x>'
    TZ=UTC printf '%(%FT%T)T.000000000Z stdout F %s\n' $((night + second)) "$text"
  done | on h1 tee "/var/lib/warren/logs/$task/container.log.1" >/dev/null
}
check "the dashboard's link has the machine's address" says https://10.250.0.11:24780/ api dashboard enable
link=$(grep '#/login/' <<<"$last_output")
site=https://10.250.0.11:24780

browser_up h1
sees() { eventually 60 page_has "$@"; }
is_true() { equal "$(evaluate "$1")" true; }
fits() { is_true 'document.documentElement.scrollWidth <= innerWidth'; }
# confirms BUTTON
confirms() { eventually 30 click "button[aria-label='$1']" && eventually 30 click 'dialog .primary:enabled'; }
close_dialog() { evaluate 'document.querySelector("dialog").close()' >/dev/null; }
rows_are() { equal "$(on h1 curl -fsS -m 3 http://h1:8081/rows)" "$1"; }
alert_link() { jq -ers '[.[].body | fromjson | .conditions[] | select(.state == "firing")][-1].url' "$log/requests"; }
top_of() { evaluate "Math.round(document.querySelector('$1').getBoundingClientRect().top)"; }
# points_at CHART TIME mouse|touch: presses on a chart of the last day.
points_at() {
  local place
  place=$(evaluate "((plot) => { plot.scrollIntoView({block: 'center'}); const box = plot.parentNode.querySelector('line').getBoundingClientRect();
    return JSON.stringify({x: Math.round(box.right - box.width * (Date.now() / 1000 - $2) / 86400), y: Math.round(box.top - 30)}); })
    (document.querySelector('[data-measure=$1] .plot'))")
  webdriver /actions '{actions: [{type: "pointer", id: $kind, parameters: {pointerType: $kind}, actions: [
    ({type: "pointerMove"} + $place), {type: "pointerDown", button: 0}, {type: "pointerUp", button: 0}]}]}' \
    --argjson place "$place" --arg kind "$3" >/dev/null
}

screen 390 844 dark
visit "$site/"
check "a page on the home screen takes a pasted link" eventually 30 press '.login input' "$link\uE007"
check "and is logged in" sees '#connection' admin
check "the login is listed with its browser" says 'Chrome on Linux, 10.250.0.11' api access list
check "the first screen has the server's state" sees .server free
check "and eight stacks" is_true 'document.querySelectorAll(".stacks tbody tr")[7].getBoundingClientRect().bottom < 844'
screen 1360 900 light
visit "$site/#/node/h1"
check "the node shows who took its memory" sees table 'peak 89'
check "and has five charts" is_true 'document.querySelectorAll(".chart").length == 5'
check "and its present load" sees .meter %

for size in '390 844 dark touch' '1360 900 light mouse'; do
  read -r width height scheme pointer <<<"$size"
  echo "  -- at $width px"
  screen "$width" "$height" "$scheme"
  check "an update migrates the data" deploy shop 8081 "echo new $width >/data/rows" --rehearse
  write_night
  : >"$log/requests"
  # A receiver holds back a condition that returns soon, so each round has its own.
  check "an alert" api alert add "at-$width" http://h1:8000/json/ --after 0s
  api service exec shop_web -- busybox dd if=/dev/zero of=/dev/null bs=200M count=1 </dev/null >/dev/null 2>&1 || true
  check "a kill for memory raises an alert" eventually 120 alert_link
  visit "$(alert_link)"
  check "whose link opens on the last day" sees '[data-measure=Memory] .readout' 'peak 89'
  check "the page fits" fits
  points_at Memory $night "$pointer"
  [ "$pointer" = mouse ] || eventually 10 click '[data-measure=Memory] .readout a'
  check "the peak leads to that minute's log" sees .chosen 'ERROR the import needs 900 MiB <img src=x>'
  check "in colour" sees '.chosen .red' ERROR
  check "and on the screen" eventually 10 is_true "$(top_of .chosen) > 0 && $(top_of .chosen) < $height"
  check "no markup became an element" is_true '!document.querySelector("main img")'
  check "it fits too" fits
  screenshot "moment-$width"
  before=$(evaluate '((log) => { log.scrollTop = 0; window.row = log.querySelector(".log > div > div");
    return Math.round(row.getBoundingClientRect().top); })(document.querySelector(".log"))')
  check "scrolling up loads older lines" sees .log 'request -400 served'
  check "and moves no text" is_true "Math.abs(row.getBoundingClientRect().top - $before) <= 1"
  click '.search a'
  eventually 30 click "button[aria-label='Roll back with data: shop']"
  check "the rollback asks the command's question" sees dialog 'give up all that it has written since that time?'
  screenshot "question-$width"
  click 'dialog .primary'
  check "and shows its outcome" eventually 120 page_has 'dialog .good' Done
  screenshot "outcome-$width"
  close_dialog
  check "the application has its old data" rows_are old
  check "the alert ends" eventually 120 shows h1 ''
done

echo "  -- the log"
write_night
utc() { TZ=UTC printf '%(%FT%T)TZ' "$1"; }
visit "$site/#/logs/shop_web//$(utc $((night - 2)))/$(utc $((night + 2)))"
check "a range" sees .log 'request 1 served'
check "has only its lines" is_true 'document.querySelectorAll(".log > div > div").length == 4'
devtools Browser.setDownloadBehavior "{behavior: \"allow\", downloadPath: \"$MACHINE/browser\"}" >/dev/null
click '.range button[type=button]'
check "and so has its download" eventually 20 eval 'equal "$(wc -l <"$MACHINE/browser/shop_web.log")" 4'
visit "$site/#/stack-logs/shop/error"
check "a match" eventually 30 click '.log a'
check "leads to the lines around it" sees .log 'request -1 served'

visit "$site/#/logs/wiki_web"
# burst FIRST LAST: in one write, so that the lines share their time.
burst() { run wiki_web "busybox seq $1 $2 >/tmp/lines; busybox cat /tmp/lines >/proc/1/fd/1"; }
burst 1 3000
check "a burst is followed" sees .log 3000
evaluate '((rows) => { const note = (added) => added.forEach((row) => numbers.add(row.lastChild.textContent));
  window.numbers = new Set(); note([...rows.children]); rows.parentNode.scrollTop = 9000;
  new MutationObserver((changes) => changes.forEach((change) => note(change.addedNodes))).observe(rows, {childList: true});
  })(document.querySelector(".log > div"))' >/dev/null
for first in 3001 6001 9001; do burst $first $((first + 2999)); done
# read_on: scrolls to the end once, and counts the numbers that the page has shown.
read_on() { equal "$(evaluate '(document.querySelector(".log").scrollTop = 1e9, numbers.size)')" 12000; }
check "a reader who has scrolled up misses no line of more bursts" eventually 60 read_on
visit "$site/#/logs/wiki_web/7777"
eventually 30 click '.log a'
check "a match in a burst is the line that opens" sees .chosen 7777

echo "  -- actions"
visit "$site/#/stack/blog"
check "a restart" confirms 'Restart blog'
check "is done" sees 'dialog .good' Done
close_dialog
check "and is no crash" is_true '!document.querySelector(".card.crash")'
check "the stack shows its mounts" sees dl 'web: blog_data at /data'
visit "$site/"
eventually 30 click "button[aria-label='Check for updates']"
check "a check for updates has a result" sees dialog 'No new image was found'
close_dialog
echo secret >"$log/password"
check "a backup destination" api backup add disk "$FLEET/repository" --password-file "$log/password"
check "takes all data" confirms 'Back up all'
check "and says so" eventually 180 page_has dialog '8 of 8 backups were saved'
close_dialog

for size in '390 844' '1360 900'; do
  for scheme in light dark; do
    # shellcheck disable=SC2086 # two words
    screen $size $scheme
    for fragment in '' stack/shop node/h1 service/shop_web stack-logs/shop services network volumes secrets events; do
      visit "$site/#/$fragment"
      eventually 30 is_true '!document.querySelector(".loading") && !/Loading/.test(document.body.innerText)' >/dev/null
      screenshot "view-${fragment%%/*}-${size% *}-$scheme"
      [ $scheme = dark ] || check "/$fragment fits ${size% *} px" fits
    done
  done
done
mv "$FLEET/repository"{,.away}
api backup run >/dev/null 2>&1 || true
visit "$site/"
check "a missing backup disk" sees .problems 'more'
check "is one row" is_true 'document.querySelectorAll(".problems:not(.gaps) li").length == 1'
screenshot missing-disk
mv "$FLEET/repository"{.away,}
check "the browser logged no error" equal "$(webdriver /se/log '{type: "browser"}' | jq 'map(select(.source != "network"))')" '[]'

echo "  -- a power cut"
visit about:blank
last_sample() { api stats --by node --since 1h -o json | jq '.[0].total.to | sub("\\.[0-9]+"; "") | fromdate'; }
sampled=$(last_sample)
fleet_power_off h1
fleet_boot h1
require "the machine starts again" starts h1 start
check "status has the outage" eventually 30 says 'node h1 went down without a shutdown and was away for' eval 'api status || true'
check "the history has its last sample" eventually 30 eval '[ "$(last_sample)" -ge $sampled ]'
check "the advised events have it too" says 'outage' api events --notable --since 24h
check "without routine ones" lacks ' running' api events --notable --since 24h --kind task
