# shellcheck shell=bash
# A container begins to crash after a good deploy, and recovers: two messages in each format, with the leader killed in
# between.
use alerts
fleet_up h1 h2 h3 h4
require "a receiver listens" start_receiver h4
require "a cluster begins" starts h1 cluster init --node-id m1 --manager-only
token=$(w h1 cluster join-token manager -q)
for n in 2 3; do launches h$n manager join --leader h1:8080 --token "$token" --node-id m$n --manager-only; done
require "a worker joins" starts h4 worker start --manager h1:8080,h2:8080,h3:8080 --node-id w4 --cni-subnet 10.99.0.0/24 \
  --token "$(w h1 cluster join-token worker -q)"
c h4 images import "$MACHINE/web.tar" >/dev/null
on h4 mkdir /run/flags
# shellcheck disable=SC2016 # the container's variable
check "a service runs" w h1 service create web --image web:demo --mount /run/flags:/flags:ro --restart-delay 100ms \
  --env KEY=PRIVATE -- sh -c 'until [ -e /flags/crash ]; do sleep 0.2; done; echo $KEY; exit 3'
check "three managers vote" eventually 60 voters_are h1 3
formats=(json ntfy slack discord)
for format in "${formats[@]}"; do
  check "an alert is added for $format" w h1 alert add "$format" "http://h4:8000/$format/HOOKSECRET" \
    --format "$format" --after 2s
done

# told STATES: what each format was sent about the service. The disk of the test's machine may be a condition too.
told() {
  for format in "${formats[@]}"; do
    received "$format" "all(.status < 300)
      and [.[].text | scan(\"([A-Z]+)[ a-z0-9]*: service web \")[]] == (\"$1\" | split(\" \"))" || return 1
  done
}
is_recorded() {
  w h1 alert list -o json | holds 'all(any(.notices[]?; .delivered and .condition.subject.name == "web"))'
}
# A break of up to 10 s does not restart an alert's delay. A slow first start would count towards it, and the message
# could be sent before the first exit is reported.
sleep 13
on h4 touch /run/flags/crash
check "one message names the service" eventually 60 told CRITICAL
check "and the command to see why" received ntfy 'any(.text | contains("Next: warren service logs web"))'
check "status shows the loop, and exits with 1" eventually 30 fails 1 '"crash-loop"' w h1 status -o json
check "the leader has stored what it sent" eventually 30 is_recorded
leader=$(w h1 cluster info -o json | jq -r .leaderId)
check "the leader is killed" ends KILL "h${leader#m}"
on h4 rm /run/flags/crash
check "the next leader sends only the recovery" eventually 120 told "CRITICAL RESOLVED"
check "and warns of the quorum" eventually 30 received json 'any(.body | contains("quorum-at-risk"))'
check "no log line or environment value was sent" finds_nothing grep PRIVATE "${log:?}/requests"
check "no daemon logged a URL" finds_nothing grep HOOKSECRET "$log"/h?.log
fleet_down
