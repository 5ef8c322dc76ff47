# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A slow link, a long one and a pause delay work, and cost no session.
use fleet probes
fleet_up h1 h2
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
token=$(api cluster join-token worker -o json | jq -r .token)
# pause HOST SECONDS
pause() { signals STOP "$1" && sleep "$2" && signals CONT "$1"; }
one_session() {
  equal "$(grep -c 'session\.manager ' "$log/h2.log")" 1 && finds_nothing grep session.lost "$log/h2.log"
}
shape() {
  ip netns exec "$FABRIC" tc qdisc replace dev h2 root tbf rate "$1" burst 16k latency 100ms
  ip netns exec "$FABRIC" tc qdisc replace dev h1 root tbf rate "$1" burst 16k latency 100ms
}
# archive NAME SIZE
archive() { head -c "$2" /dev/urandom >"$log/$1" && tar -C "$log" -cf "$log/$1.tar" "$1"; }
holds() { tar -xOf "$log/out.tar" | cmp - "$log/$1"; }

pause h1 3 &
require "a worker joins a manager that pauses" starts h2 worker start --manager h1:8080 --node-id h2 --token "$token"
check "and takes an image" eventually 30 load_image h2
api context export "$log/admin" >/dev/null
laptop() { on h2 env "XDG_CONFIG_HOME=$log/config" timeout 120 "$WARREN" "$@"; }
laptop context import admin "$log/admin" >/dev/null

echo "  -- a round trip of 50 ms"
for host in h1 h2; do
  on $host python3 "$E2E/../lima/delay.py" 1 25 >/dev/null 2>&1 &
  disown
  # In OUTPUT, waiting packets would count against their socket and throttle it.
  on $host iptables -A INPUT -i eth0 -p tcp -j NFQUEUE --queue-num 1 --queue-bypass
done
archive large 16M
is_delayed() { jq -e ". >= 0.05" <<<"$(on h2 curl -m 5 -so /dev/null -w "%{time_connect}" http://h1:8080)"; }
check "the link is delayed" eventually 20 is_delayed
start=$(now_ms)
check "16 MiB are imported" laptop volume import large "$log/large.tar" --node h1 --context admin
upload=$(($(now_ms) - start))
check "and exported" laptop volume export large "$log/out.tar" --context admin
download=$(($(now_ms) - start - upload))
echo "        up in $upload ms, down in $download ms"
check "unchanged" holds large
# A window of 64 KiB takes 256 round trips at least.
check "the upload does not wait for each 64 KiB" test "$upload" -lt $((12800 + download))
for host in h1 h2; do on $host iptables -F INPUT; done

echo "  -- 2 Mbit/s"
shape 2mbit
head -c 500000 /dev/urandom >"$log/site"
check "a config of 500 kB" api config create site "$log/site"
check "reaches its task" service web --constraint node.id==h2 --config site --timeout 40s
archive rows 4M
check "a volume" api volume import rows "$log/rows.tar" --node h1
(sleep 3 && pause h1 2.5 && sleep 2 && pause h2 2) &
check "moves while both daemons pause" on h1 timeout 90 "$WARREN" volume move rows --to h2
wait $!
check "in the first session" one_session

echo "  -- 256 kbit/s"
shape 256kbit
archive notes 900K
check "an upload that keeps pings waiting" laptop volume import notes "$log/notes.tar" --node h1 --context admin
check "costs no session either" one_session
