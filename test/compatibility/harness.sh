# shellcheck shell=bash
# Sets up the end-to-end harness (test/e2e) for the scripts of this directory, and removes everything at exit.
# The caller sets COMPATIBILITY (this directory) and WARREN (the binary under test).

if [ "$(id -u)" != 0 ]; then
  echo "error: these tests create namespaces and run containers; run them as root" >&2
  exit 1
fi
ROOT=$(cd "$COMPATIBILITY/../.." && pwd)
E2E=$ROOT/test/e2e
MACHINE=$(mktemp -d /tmp/warren-compatibility.XXXXXX)
export E2E WARREN MACHINE
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
override c program_on
use single-machine fleet
export XDG_CONFIG_HOME=$MACHINE/config

# The pid of a background job that must end with the script.
background_job=''
section_began=''

finish() {
  local status=$?
  [ -z "$background_job" ] || kill "$background_job" 2>/dev/null || true
  fleet_down
  end_section
  if [ $status != 0 ] && [ "$failed" = 0 ]; then
    echo "  FAIL  the script ended early with status $status"
    failed=1
  fi
  if [ "$failed" = 0 ]; then rm -rf "$MACHINE"; else echo "kept for inspection: $MACHINE"; fi
  printf '%s passed, %s failed\n' "${passed:?}" "$failed"
  [ "$failed" = 0 ] || exit 1
}
trap finish EXIT
trap 'exit 130' INT TERM

# section TITLE: each section ends with the seconds that it took.
section() {
  end_section
  printf '\n-- %s\n' "$*"
  section_began=$SECONDS
}
end_section() { [ -z "$section_began" ] || echo "  took  $((SECONDS - section_began)) s"; }

# holds FILTER COMMAND...: the jq filter is true for the command's `-o json` output.
holds() {
  local filter=$1 output
  shift
  output=$("$@" -o json) || return 1
  jq -e "$filter" <<<"$output" >/dev/null && return
  echo "not true: $filter"
  jq -c . <<<"$output" | cut -c 1-4000
  return 1
}

# call_api HOST PROTO_DIRECTORY METHOD <REQUEST: calls the host's daemon. The request is in protobuf's text format.
call_api() {
  protoc --proto_path "$2" --encode "warren.v1.$3Request" warren.proto >"${log:?}/request" || return 1
  # A gRPC frame: the compression flag, then the length.
  python3 -c 'import sys; data = sys.stdin.buffer.read(); sys.stdout.buffer.write(len(data).to_bytes(5) + data)' \
    <"$log/request" >"$log/frame"
  on "$1" curl -fsS --noproxy '*' --http2-prior-knowledge --unix-socket /run/warren/warren.sock -o /dev/null \
    -D "$log/headers" -H 'content-type: application/grpc' -H 'te: trailers' --data-binary "@$log/frame" \
    "http://localhost/warren.v1.WarrenAPI/$3" && cat "$log/headers" && grep -q '^grpc-status: 0\b' "$log/headers"
}

# lacks_nothing EXPECTED ACTUAL: each line of the first file is in the second.
lacks_nothing() {
  awk 'FILENAME == ARGV[1] { present[$0]; next }
    !($0 in present) { print "missing: " $0; lost = 1 }
    END { exit lost }' "$2" "$1"
}

"$ROOT/scripts/web-image.sh" "$MACHINE/web.tar"
