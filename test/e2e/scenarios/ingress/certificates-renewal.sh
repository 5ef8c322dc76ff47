# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Renewals under load, with certificates that live for 90 seconds.
use certificates
site_up 90 h1 h2
check "h2 serves it" eventually 60 fetch ca h2 app.example.com
loads=()
for host in h1 h2; do
  # Each request has its own handshake.
  until [ -e "$log/stop" ]; do
    fetch ca $host app.example.com '/?[1-20]' --fail-early --rate 20/s -H 'Connection: close' \
      -o /dev/null -w '%{http_code}\n' || echo failed
  done >"$log/load-$host" 2>&1 &
  loads+=($!)
done
is_renewed() {
  local new
  new=$(serial h1 app.example.com)
  [[ -n $new && $new != "$old" ]]
}
for round in $(seq "${RENEWAL_ROUNDS:-1}"); do
  old=$(serial h1 app.example.com)
  check "renewal $round reaches h1" eventually 120 is_renewed
  check "and h2" eventually 30 presents h2 app.example.com "$(serial h1 app.example.com)"
done
touch "$log/stop"
wait "${loads[@]}"
requests=$(cat "$log"/load-* | wc -l)
check "none of $requests requests failed" finds_nothing grep -vx 200 "$log"/load-*
check "there was load" test "$requests" -gt 200
check "the proxies did not restart" equal "$(running warren-ingress_proxy '[.[].status.attempt // 0] | max')" 0
check "the expiry is a metric" says 'expiry_timestamp_seconds{name="app.example.com"}' \
  on h1 curl -fsS 127.0.0.1:9090/metrics
fleet_down
