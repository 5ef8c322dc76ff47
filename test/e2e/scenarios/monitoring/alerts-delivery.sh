# shellcheck shell=bash
# suite: test-all
# Bad input, receivers that fail, the proxy, silences, and alerts after a new authority and a restore.
override program_on
use alerts
fleet_up h1 h2
require "a receiver listens" start_receiver h2
for port in 8443 8444; do
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$port" \
    -addext subjectAltName=DNS:h2 -keyout "${log:?}/$port.pem" -out "$log/$port.crt" 2>/dev/null
  cat "$log/$port.crt" >>"$log/$port.pem"
  require "and one with TLS" start_receiver h2 $port "$log/$port.pem"
done
on h1 mount --bind "$log/8443.crt" /etc/ssl/certs/ca-certificates.crt
program_on() { echo env HTTP_PROXY=http://h2:8000 NO_PROXY=h2:8000,h2:8001,h2:8443,h2:8444 "$WARREN"; }
require "a cluster begins" starts h1 cluster init --node-id m1 --manager-only
add() { w h1 alert add "$1" "http://h2:8000/$1/HOOKSECRET" "${@:2}"; }

echo "  -- bad input"
check "a URL without a scheme" fails 2 'does not begin with http://' w h1 alert add a h2/HOOKSECRET
check "the URL in the name's place" fails 2 'name of the alert' w h1 alert add http://h2/HOOKSECRET a
check "an unknown stack" fails 3 'no stack' add a --stack shop
check "a delay of days" fails 2 'out of range' add a --after 2d
check "a heartbeat with a format" fails 2 'leave out' add a --heartbeat --format ntfy
check "an unknown alert" fails 3 'no alert a' w h1 alert test a
check "a silence of nothing" fails 3 'no node, stack or service' w h1 alert silence nothing --for 1h
check "the end of no silence" fails 3 'no silence' w h1 alert silence m1 --for 0s
check "a name with a space" fails 2 'argument' w h1 alert add my alert http://h2/HOOKSECRET
check "nothing was stored" equal "$(w h1 alert list -q)" ""

echo "  -- alert test"
check "a URL is read from standard input" w h1 alert add json - --after 0s <<<"http://me:HOOKSECRET@h2:8000/json/"
check "its name is taken" fails 4 'already exists' add json
check "a test is delivered" w h1 alert test json
check "with its login" received json '.[0].authorization == "Basic " + ("me:HOOKSECRET" | @base64)'
tries() {
  local code=0
  w h1 alert add trial "$1/HOOKSECRET" && w h1 alert test trial || code=$?
  w h1 alert delete trial && return $code
}
check "a closed port fails" fails 1 'cannot be reached' tries http://h2:8001
check "so does an untrusted certificate" fails 1 'not trusted' tries https://h2:8444
check "and a redirect" fails 1 'status 307' tries http://h2:8000/moved
check "which is not followed" received followed 'length == 0'
check "a trusted certificate works" tries https://h2:8443/tls
check "a server behind the proxy is reached" tries http://h2:8002/proxied
check "through it" received proxied 'map(.tunnel) == ["h2:8002"]'

echo "  -- silences and retries"
for name in limited gone; do add $name --after 0s >/dev/null; done
check "everything is silenced" w h1 alert silence --for 2h
w h1 service create m1 --image web:demo --detach >/dev/null
check "status still shows a condition" eventually 20 fails 1 '"silenced": true' w h1 status -o json
check "an ambiguous name is refused" fails 2 'node/m1 or service/m1' w h1 alert silence m1 --for 1h
sleep 5
check "nothing is sent" received json 'length == 1'
check "the silence is ended" w h1 alert silence --for 0s
check "Retry-After is honoured" eventually 60 received limited \
  '.[0].status == 429 and .[1].status == 200 and .[1].at - .[0].at >= 9'
check "a receiver that keeps failing is a condition" eventually 60 shows h1 "alert-failing replicas-missing"
check "of which the others are told" eventually 30 received json 'any(.text | test("alert gone .* status 404"))'
w h1 alert list -o json >"$log/list"
check "the list has no URL" finds_nothing grep -e HOOKSECRET -e sealedUrl "$log/list" "$log/h1.log"
check "nor has the disk" finds_nothing on h1 grep -r -D skip HOOKSECRET /var/lib/warren
w h1 alert delete gone >/dev/null
w h1 alert add late http://h2:8001/late/ --after 0s >/dev/null
has_failed() { w h1 alert list -o json | holds 'any(.failure.count >= 5)'; }
check "a receiver is down until its back-off is 32 s" eventually 90 has_failed
start_receiver h2 8001
check "a test succeeds once it is back" w h1 alert test late
check "and releases its messages" eventually 15 received late 'any(.text | contains("service m1"))'

echo "  -- a new authority, and a restore"
check "the authority is replaced" w h1 cluster rotate-ca
check "a backup is made" w h1 cluster backup "$log/backup"
fleet_power_off h1
check "it is restored" w h2 cluster restore "$log/backup" --node-id m2 --manager-only
check "and starts" starts h2 start
w h2 service delete m1 >/dev/null
check "the open condition gets its recovery, and is not repeated" eventually 60 received json \
  '[.[].body | fromjson.conditions[] | select(.kind == "replicas-missing").state] == ["firing", "resolved"]'
fleet_down
