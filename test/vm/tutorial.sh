# shellcheck shell=bash disable=SC2154
# Follows the part "One machine" of docs/start/tutorial.md, by the rules that test/e2e/scenarios/journeys/tutorial.sh describes.
# The host, which the VM knows as "outside", stands in for Docker Hub and ntfy.
outside_pids=()

# in_background LOG COMMAND...: until stop_outside, or the end of this script.
in_background() {
  setpriv --pdeathsig KILL "${@:2}" </dev/null >>"$work/$1.log" 2>&1 &
  outside_pids+=($!)
}
stop_outside() {
  [ ${#outside_pids[@]} = 0 ] || { kill "${outside_pids[@]}" && wait "${outside_pids[@]}"; } 2>/dev/null || true
  outside_pids=()
}
await_url() { curl --silent --show-error --fail --noproxy '*' --retry 60 --retry-delay 1 --retry-all-errors "$1"; }

start_outside() {
  local archive name
  echo "{version: 0.1, storage: {filesystem: {rootdirectory: $work/registry}}, http: {addr: ':5000'}}" \
    >"$work/registry.yaml"
  : >"$work/requests"
  in_background registry docker-registry serve "$work/registry.yaml"
  in_background receiver python3 "$root/test/e2e/helpers/alert-receiver.py" 8000 "$work/requests"
  await_url 127.0.0.1:5000/v2/ && await_url 127.0.0.1:8000/beat/ || return
  for archive in "$dir"/images/*.tar; do
    name=$(basename "$archive" .tar)
    "$root/test/e2e/helpers/push-image.sh" "$archive" "library/${name%:*}" "${name#*:}" || return
  done
}

# split_tutorial DIRECTORY: writes NUMBER.sh with its .text and .repeat, NUMBER.yaml and NUMBER.test.
split_tutorial() {
  rm -rf "$1"
  mkdir "$1"
  sed -n '/^## One machine$/,/^## /p' "$root/docs/start/tutorial.md" | awk -v steps="$1" '
    function path(extension) { return sprintf("%s/%03d.%s", steps, number, extension) }
    file && /^```$/ { file = ""; next }
    file { print >file; next }
    /^```(sh|yaml)$/ { number++; if (repeats) print "" >path("repeat"); repeats = 0 }
    /^```(sh|yaml|text)$/ { file = path(substr($0, 4)); next }
    /^<!-- test: repeat -->$/ { repeats = 1; next }
    sub(/^<!-- test: /, "") && sub(/ -->$/, "") { number++; print >path("test") }
    END { exit number == 0 }'
}

without_details() {
  sed -E 's/\b[a-z0-9]{20}\b|\b[0-9a-f]{8}\b/ID/g; s/([0-9.]+ ?(ms|s|m|[KMG]i?B|B))+\b|[0-9]+/N/g; s/ +/ /g'
}
# prints BLOCK: its commands succeed, and print what the page shows.
prints() {
  local status=0
  guest typed "$(sed 's|https://ntfy.sh/YOUR-TOPIC|http://outside:8000/ntfy|' "$1.sh")" >"$1.out" 2>&1 || status=$?
  cat "$1.out"
  [[ $status = 0 && -e $1.text ]] || return $status
  ! without_details <"$1.text" | grep -vxFf <(without_details <"$1.out") | sed 's/^/not printed: /' | grep .
}
# follows BLOCK: repeats the block if the page allows that.
follows() {
  local deadline=$((SECONDS + 300))
  until prints "$1" >"$1.log"; do
    [[ -e $1.repeat && $SECONDS -lt $deadline ]] || { cat "$1.log" && return 1; }
    sleep 5
  done
}

# The page names this function in a comment.
received_test() { jq -es 'any(.service == "ntfy" and .status == 200)' "$work/requests"; }

follow_tutorial() {
  local file words
  require "Docker Hub has the images, and ntfy listens" start_outside
  require "the reader has the package on server1" guest become_server1
  require "the page has a part 'One machine'" split_tutorial "$work/tutorial"
  for file in "$work"/tutorial/*; do
    case $file in
      *.yaml) require "compose.yaml is saved" guest save_as compose.yaml "$(<"$file")" ;;
      *.sh) require "$(tail -n 1 "$file")" follows "${file%.sh}" ;;
      *.test)
        read -ra words <"$file"
        check "${words[*]}" "${words[@]}"
        ;;
    esac
  done
  stop_outside
}
