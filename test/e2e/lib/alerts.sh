# shellcheck shell=bash disable=SC2154
# What the scenarios of status and alerts share.
use fleet

# start_receiver HOST [PORT KEY_AND_CERTIFICATE]
start_receiver() {
  local port=${2:-8000}
  on "$1" setsid python3 "$E2E/helpers/alert-receiver.py" "$port" "$log/requests" "${@:3}" \
    </dev/null >>"$log/receiver.out" 2>&1 &
  disown
  eventually 30 on "$1" bash -c ": </dev/tcp/127.0.0.1/$port"
}
# received SERVICE FILTER: the jq filter holds for the list of that service's requests.
received() { jq -s --arg service "$1" 'map(select(.service == $service))' "$log/requests" | holds "$2"; }
holds() {
  local input
  input=$(cat)
  echo "$input"
  [ -n "$input" ] && jq -e "$1" <<<"$input"
}
# shows HOST KINDS: those of `warren status`, sorted, with the exit code that belongs to them.
shows() {
  local code=0 status
  status=$(w "$1" status -o json) || code=$?
  holds "[.conditions[]?.kind] | sort | join(\" \") == \"$2\"" <<<"$status" && equal $code $((${#2} > 0))
}
# fails CODE TEXT COMMAND...: like `refuses`, without printing the secret part of a URL.
fails() { refuses "$@" && [[ $last_output != *HOOKSECRET* ]]; }
