# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# In Chromium, at a phone's width and a desktop's: an invited user follows an alert to a crash, and rolls its stack back.
use alerts probes browser dashboard
API=h1
fleet_up h1
require "a receiver listens" start_receiver h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "with an image" load_image h1
check "an alert" api alert add json http://h1:8000/json/ --after 0s
# Browsers reach the dashboard through a proxy on another port, which has a certificate of its own.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=h1 -keyout "$log/proxy.pem" \
  -out "$log/proxy.pem" 2>/dev/null
on h1 setsid python3 "$E2E/helpers/tls-proxy.py" 8443 24780 "$log/proxy.pem" </dev/null >/dev/null 2>&1 &
disown
check "and the dashboard" api dashboard enable --listen 127.0.0.1:24780 --url https://h1:8443

markup='<img src=x onerror=alert(1)>'
# deploy STACK PORT SCRIPT
deploy() {
  cat >"$FLEET/compose.yaml" <<END
services:
  web:
    image: web:demo
    restart: always
    stop_grace_period: 0s
    ports: ["$2:80"]
    environment: {PASSWORD: hunter2}
    labels: {com.docker.note: '$markup'}
    volumes: [data:/data]
    command: [sh, -c, '$3']
volumes: {data: {}}
END
  api stack deploy -c "$FLEET/compose.yaml" "$1" "${@:4}"
}
good='echo the shop is open; mkdir -p /data/www; echo good >/data/www/index.html; exec busybox httpd -f -h /data/www'
bad="echo \"no such column: $markup\"; sleep 3; exit 3"
check "a blog runs" deploy blog 8082 "$good"
check "and a shop" deploy shop 8081 "$good"
echo secret >"$log/password"
check "with backups" api backup add disk "$FLEET/repository" --password-file "$log/password"

browser_up h1
sees() { eventually 60 page_has "$@"; }
# confirms BUTTON
confirms() {
  evaluate 'document.querySelector("dialog").close()' >/dev/null
  eventually 30 click "button[aria-label='$1']" && eventually 30 click 'dialog .primary:enabled'
}
fits() { equal "$(evaluate document.documentElement.scrollWidth)" "$1"; }
# logs_in NAME OPTIONS...
logs_in() { visit "$(api access invite "$@" -q)" && eventually 30 click '.login button' && sees '#connection' "$1"; }
alert_link() { jq -ers '[.[].body | fromjson | .conditions[] | select(.state == "firing")][-1].url' "$log/requests"; }

for size in '390 844 dark phone' '1280 900 light desktop'; do
  read -r width height scheme user <<<"$size"
  echo "  -- on a $user"
  screen "$width" "$height" "$scheme"
  : >"$log/requests"
  check "a bad deploy" deploy shop 8081 "$bad" --detach
  check "raises an alert with a link" eventually 120 alert_link
  visit "$(alert_link)"
  check "which needs a login" sees main 'Not logged in'
  visit "$(api access invite "$user" --role deployer --stack shop -q)"
  check "an invitation has a button" sees .login 'Log in'
  screenshot "login-$user"
  click '.login button'
  check "that logs in" sees '#connection' "$user (deployer)"
  check "and takes the code out of the address" equal "$(evaluate location.href)" https://h1:8443/
  check "a deployer sees its stack" sees table shop
  check "and no other" lacks blog page_text main
  visit "$(alert_link)"
  check "the link leads to the crash's last lines" sees .crash "no such column: $markup"
  check "and to its timeline" sees .timeline crashed
  check "no markup became an element" equal "$(evaluate 'document.querySelectorAll("main img").length')" 0
  check "the page fits" fits "$width"
  check "and has no button for administrators" lacks 'Back up\|Silence' page_text button
  screenshot "crash-$user"
  check "the stack is rolled back" confirms 'Roll back shop'
  check "which shows its outcome" sees 'dialog .good' Done
  evaluate 'document.querySelector("dialog").close()' >/dev/null
  check "and serves again" eventually 60 says good on h1 curl -fsS -m 3 http://h1:8081/
  check "the audit log names the user" says 'stack rollback' api audit --by "$user"
  visit 'https://h1:8443/#/stack-logs/shop'
  check "the log is open" sees .log 'the shop is open'
  check "it fits too" fits "$width"
  check "a revocation" api access revoke "$user"
  check "ends it" sees main 'revoked'
  check "and leaves none of its lines" lacks 'the shop is open' page_text main
  check "the alert ends" eventually 120 shows h1 ''
  visit about:blank
done

echo "  -- an administrator"
check "logs in" logs_in ann --role admin
check "the overview links to a stack's port" sees 'a[href="http://h1:8082"]' h1:8082
check "lists the gaps in protection" sees .gaps Next
check "and the disk" sees .disk free
visit 'https://h1:8443/#/stack/blog'
check "a backup starts" confirms 'Back up blog'
check "and shows its progress" sees 'dialog .busy' :
visit about:blank
backed_up() { api backup list -o json | holds '[.. | objects | select(.name? == "blog_data") | .state] == ["ok"]'; }
check "it goes on after the page is closed" eventually 120 backed_up
visit 'https://h1:8443/#/stack/blog'
check "an update" confirms 'Update blog'
check "shows its result" sees .operation 'No new image was found'
screenshot stack-admin
check "the stack stops" confirms 'Stop blog'
check "and does not answer" eventually 60 gets_no_answer on h1 curl -fsS -m 3 http://h1:8082/
check "it starts" confirms 'Start blog'
check "and answers" eventually 60 says good on h1 curl -fsS -m 3 http://h1:8082/
visit 'https://h1:8443/#/stack-logs/shop'
evaluate 'document.querySelector("dialog").close()' >/dev/null
eventually 30 press input 'SUCH COLUMN\uE007'
check "a search finds the lines of replaced tasks" sees .log 'no such column'
visit 'https://h1:8443/#/service/shop_web'
check "a label stays text" sees dl "$markup"
check "and no page has a variable's value" lacks hunter2 page_text main
api service create lost --image web:demo --constraint node.labels.gpu==yes --detach >/dev/null
visit https://h1:8443/
check "an alert is silenced" confirms 'Silence service/lost'
check "for the command line too" eventually 20 status_holds '.silences[0].subject.name == "lost"'
screenshot overview-desktop
screen 390 1800 dark
check "the overview fits a phone" fits 390
screenshot overview-phone

echo "  -- another origin"
visit http://h1:8082/
check "an application on another port has no token" equal "$(evaluate 'localStorage.length + document.cookie.length')" 0
attempt='fetch("https://h1:8443/actions/stop-stack?name=shop", {method: "POST", headers: {"Warren-Login": "x"}})'
check "and its requests fail" equal "$(evaluate "$attempt.then(() => 'answered', () => 'blocked')")" blocked
visit https://h1:8443/
check "the logout" eventually 30 click '#connection button'
check "ends the login" sees main 'Not logged in'
check "in the cluster too" says revoked grep '^ann ' <(api access list)
