# shellcheck shell=bash disable=SC2034,SC2154
# Uses the managers' dashboard with curl, from the host $API. Without $log/ca.pem, it needs `api` of probes.sh.
use fleet

# The manager whose dashboard is asked.
dashboard_host=h1

# page PATH CREDENTIAL [CURL-OPTIONS...]: it trusts only the cluster's private authority.
page() {
  [ -s "$log/ca.pem" ] || api certificate ca >"$log/ca.pem"
  on "$API" curl -sSN --fail-with-body --noproxy '*' -m 60 --cacert "$log/ca.pem" -H "Warren-Login: $2" \
    --connect-to "dashboard.warren.internal:24780:$dashboard_host:24780" "${@:3}" \
    "https://dashboard.warren.internal:24780/$1"
}
# log_in LINK: prints the token.
log_in() { page session/login "${1##*/}" -X POST; }
# acts TOKEN ACTION NAME [VALUE]
acts() { page "actions/$2?name=$3&value=${4:-0}" "$1" -X POST; }
# feed_has TOKEN FEED TEXT: the text arrives within 20 s.
feed_has() { grep -m 1 -F -- "$3" < <(page "feeds/$2" "$1" -m 20 2>&1); }
# dashboard_pid HOST
dashboard_pid() { on "$1" pgrep -f 'dashboard-server$'; }
