# shellcheck shell=bash disable=SC2154
# For the scenarios network-*.
use fleet probes
export API=h1

# gets HOST ADDRESS [CURL-OPTIONS...]
gets() { on "$1" curl -gfsS --noproxy '*' -m 3 "http://$2/" "${@:3}"; }

# is_refused COMMAND...: curl fails at once, and not by its timeout.
is_refused() { refuses 7 connect "$@"; }

# serves_connections PLACE...: a place is `on HOST` or `inside HOST SERVICE`.
serves_connections() {
  "$@" python3 "$E2E/helpers/connections.py" serve </dev/null >/dev/null 2>&1 &
  disown
  eventually 30 "$@" sh -c 'ss -ltn | grep :7000'
}

# connects NAME HOST PORT PLACE...: a client that waits until `answer NAME`.
connects() {
  "${@:4}" python3 "$E2E/helpers/connections.py" wait "$2" "$3" "$log/$1.trigger" </dev/null >"$log/$1.client" 2>&1 &
  disown
  connection_is "$1" connected
}
answer() { touch "$log/$1.trigger" && eventually 30 test -e "$log/$1.sent"; }
# connection_is NAME PATTERN
connection_is() { eventually 40 grep -Ex "$2" "$log/$1.client" || { cat "$log/$1.client" && return 1; }; }
