# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# The dashboard that a manager serves: a link logs in once, the process has no right of its own, and a revocation ends it.
use fleet probes dashboard
API=h1
fleet_up h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "with an image" load_image h1
cat >"$FLEET/compose.yaml" <<END
services:
  web:
    image: web:demo
    command: [sh, -c, 'while :; do echo tick; echo -e "/cart \e[31m500\e[0m"; sleep 1; done']
    environment: {COLOUR: hunter2}
    stop_grace_period: 0s
END
check "and a stack" api stack deploy -c "$FLEET/compose.yaml" shop
check "the dashboard is off by default" cannot_connect on h1 curl -sk -m 5 https://127.0.0.1:24780/
check "so nobody can be invited" refuses 1 'warren dashboard enable' api access invite ann --role viewer
check "a port that is taken is refused" refuses 1 'another program listens there' api dashboard enable --listen 8080
check "and so is the local dashboard's option" refuses 2 'use --listen' api dashboard enable --port 9443

check "it is enabled" says 'Dashboard enabled: https://10.250.0.11:24780/' api dashboard enable
link=$(grep '#/login/' <<<"$last_output")
# serves_named_certificate: it is the one whose fingerprint the last command printed.
serves_named_certificate() {
  local digest
  digest=$(on h1 openssl s_client -connect 127.0.0.1:24780 </dev/null 2>/dev/null | openssl x509 -outform der | sha256sum)
  grep -F "${digest%% *}" <<<"$last_output"
}
check "with the certificate that the command named" serves_named_certificate
check "the page needs no login" says '<title>' page '' ''
check "plain HTTP gets an answer" says 'needs HTTPS' on h1 curl -sS -m 5 --noproxy '*' http://127.0.0.1:24780/
check "a feed needs a login" refuses 22 'not logged in' page feeds/cluster ''
admin=$(log_in "$link")
check "the first link logs in" feed_has "$admin" cluster '"name":"admin"'
check "once" refuses 22 'was used' log_in "$link"
check "the audit log has the login" says 'unknown browser, ' api audit --by admin
check "and the second try" says 'the link was used' api audit
check "the browser is a context" says 'admin/browser' api access list
check "enabling it again prints no new link" lacks '#/login/' api dashboard enable

pid=$(dashboard_pid h1)
check "its process is not root" equal "$(on h1 awk '/^(Uid|CapEff|NoNewPrivs)/ { print $2 }' "/proc/$pid/status" | xargs)" \
  '65534 0000000000000000 1'
check "and holds no file of the node" lacks '/var/lib/warren\|/run/' on h1 ls -l "/proc/$pid/fd"
check "an administrator's page has the service" feed_has "$admin" 'service?name=shop_web' '"revisions"'
check "but may send no spec" refuses 22 'a dashboard login may not' acts "$admin" restart shop_web
check "it stops the stack" acts "$admin" stop-stack shop
check "which stops" eventually 30 runs_containers h1 0
check "and starts it" acts "$admin" start-stack shop
check "under its own name" says 'service start' api audit --by admin
check "the timeline has both" feed_has "$admin" 'stack?name=shop' '"action":"started"'
check "the overview has the disk" feed_has "$admin" overview '"freeBytes"'

check "and the node a history" feed_has "$admin" 'node-history-1?name=h1' '"shares"'
check "a log has pages" feed_has "$admin" 'stack-logs?name=shop&count=1' '{"edge":"2'
check "a search ignores colours" feed_has "$admin" 'stack-logs?name=shop&search=cart%20500' '"line":'
check "a question names what it changes" says 'shop_web stops' acts "$admin" plan-drain h1
check "an error suggests a near name" refuses 3 'did you mean shop_web?' api service logs web
# fits_terminal ARGUMENTS...: no line is wider than 80 columns.
fits_terminal() {
  lacks '.\{82\}' on h1 env NO_COLOR=1 script -qec "stty cols 80 rows 24; $WARREN $*" /dev/null </dev/null
}
for list in 'node list' 'service list' 'service ps shop_web'; do
  check "$list fits a terminal" fits_terminal "$list"
done

link_of_ann=$(api access invite ann --role viewer --validity 2h -q)
check "an open invitation is listed" equal "$(api access list --invitations -o json | jq -c 'map([.name, .validity, .codeHash])')" \
  '[["ann","7200s",null]]'
ann=$(log_in "$link_of_ann")
check "a viewer cannot act" refuses 22 'ann has the role viewer' acts "$ann" stop-stack shop
check "the daemon is killed" ends KILL h1
check "and its dashboard ends too" eventually 10 finds_nothing dashboard_pid h1
check "it starts again" starts h1 start
check "and the login still works" eventually 30 feed_has "$ann" 'stack-logs?name=shop&search=TICK' '"line":'
page 'feeds/stack-logs?name=shop' "$ann" >"$log/stream" 2>&1 &
stream=$!
check "a log stream is open" eventually 30 grep -q 'event: log$' "$log/stream"
check "a revocation" api access revoke ann
check "ends it" wait $stream
check "with the reason" grep -A 1 'event: logout' "$log/stream"
check "no credential is in the daemon's log" finds_nothing grep -F -e "${link##*/}" -e "$admin" "$log/h1.log"

check "a name and an address are set" says https://warren.lan:24780/ \
  api dashboard enable --host warren.lan --listen 127.0.0.1:24780
check "with a certificate for that name" serves_named_certificate
check "it is disabled" says 'Logins revoked: 1' api dashboard disable
check "and closed" cannot_connect on h1 curl -sk -m 5 https://127.0.0.1:24780/
check "enabled again, it has its name" says https://warren.lan:24780/ api dashboard enable
check "and is still closed to the network" cannot_connect on h1 curl -sk -m 5 https://h1:24780/
check "nothing is wrong afterwards" api status
