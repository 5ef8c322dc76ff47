# shellcheck shell=bash
# Runs, times and summarises the steps of test.sh, test-all.sh and soak.sh. Sourced in the root of the repository.
#
#   begin NAME                     starts a run; the output of each step is kept in .build/logs/NAME/
#   step NAME COMMAND...           runs a step; after a failure the run goes on, and fails at the end
#   required NAME COMMAND...       runs a step; a failure ends the run
#   start NAME PROGRAM...          starts a step in the background
#   start_idle NAME PROGRAM...     the same, using only the processor time that other steps leave
#   await NAME                     waits for a background step, if it was started and not yet awaited
#   conclude                       marks the run as complete; the summary is printed at exit

export LIMACTL=$PWD/test/lima/standin/limactl
# Swift's crash reporter can hang on a closed pipe.
export SWIFT_BACKTRACE="${SWIFT_BACKTRACE:-enable=no}"
unset PARTS
# shellcheck source=scripts/cgroups.sh
source scripts/cgroups.sh

products=$PWD/.build/debug
# A copy of the debug binary, which a build in the background cannot replace while a test runs it.
staged=$PWD/.build/staged

declare -A background=()
rows=() failed_steps=() total_passed=0 total_failed=0 last_status=0 concluded=''

clock() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }
heading() { printf '\n== %s (at %s)\n' "$1" "$(clock $SECONDS)"; }

begin() {
  if [ "$(id -u)" != 0 ]; then
    echo "error: the tests run containers and make network namespaces; run them as root" >&2
    exit 1
  fi
  logs=$PWD/.build/logs/$1
  rm -rf "$logs"
  mkdir -p "$logs"
  trap finish EXIT
  trap 'exit 130' INT
  # For the Lima stand-in, which needs controllers in the root cgroup and makes no claim of its own.
  cgroup_claim "warren-run-$$"
}

# counts LOG: prints "PASSED FAILED" from a log's last "N passed, N failed" line, or else from Swift Testing's lines.
counts() {
  awk '
    /^[0-9]+ passed, [0-9]+ failed/ { plain = $1 " " $3 }
    / Test .* failed after / && !/ Test run with / { failed++ }
    match($0, /Test run with [0-9]+/) { tests += substr($0, RSTART + 14, RLENGTH - 14) }
    END { print (plain != "" ? plain : (tests > failed ? tests - failed : 0) " " failed + 0) }
  ' "$1"
}

# record NAME STATUS SECONDS [REMARK]: adds a finished step to the summary.
record() {
  local passed failed result=ok detail=''
  read -r passed failed < <(counts "$logs/$1.log")
  last_status=$2
  if [ "$2" = 0 ]; then
    failed=0
  else
    result=FAILED
    failed_steps+=("$1")
    [ "$failed" != 0 ] || failed=1
  fi
  total_passed=$((total_passed + passed)) total_failed=$((total_failed + failed))
  [ "$passed" = 0 ] || detail="$passed passed, $failed failed"
  rows+=("$(printf '%-24s %-6s %6s  %s' "$1" "$result" "$(clock "$3")" "${detail:-${4:-}}")")
  echo "== $1: $result after $(clock "$3")"
}

step() {
  local name=$1 began=$SECONDS status
  heading "$name"
  : >"$logs/$name.log"
  # The output goes through a file: a daemon that a failed test leaves behind would keep a pipe open.
  set +e
  (
    set -e
    echo "$BASHPID"
    exec >>"$logs/$name.log" 2>&1
    "${@:2}"
  ) | {
    read -r pid
    tail -n +1 -s 0.1 -f --pid "$pid" "$logs/$name.log"
  }
  status=${PIPESTATUS[0]}
  set -e
  record "$name" "$status" $((SECONDS - began))
}

stop_if_failed() { [ "$last_status" = 0 ] || exit 1; }

required() {
  step "$@"
  stop_if_failed
}

start() {
  heading "$1 starts in the background"
  # shellcheck disable=SC2016 # expanded by the inner shell
  setsid bash -c '"${@:2}"; status=$?; echo $SECONDS >"$1"; exit $status' -- "$logs/$1.seconds" "${@:2}" \
    </dev/null >"$logs/$1.log" 2>&1 &
  background[$1]=$!
}

# SCHED_IDLE, because SwiftPM resets a niceness. The autogroup too, because the kernel divides processor time among
# sessions first; see sched(7).
start_idle() {
  start "$1" chrt --idle 0 \
    bash -c '[ ! -w /proc/self/autogroup ] || echo 19 >/proc/self/autogroup; exec "$@"' -- "${@:2}"
}

await() {
  local status=0 began=$SECONDS
  last_status=0
  [ -n "${background[$1]:-}" ] || return 0
  heading "waiting for $1"
  wait "${background[$1]}" || status=$?
  unset "background[$1]"
  if [ $status = 0 ]; then tail -n 5 "$logs/$1.log"; else cat "$logs/$1.log"; fi
  record "$1" $status "$(cat "$logs/$1.seconds" 2>/dev/null || echo 0)" \
    "in the background; waited $(clock $((SECONDS - began)))"
}

conclude() { concluded=yes; }

finish() {
  local session name
  # By session, because SwiftPM gives each compiler its own process group.
  for session in $(jobs -rp); do pkill -s "$session" || true; done
  cgroup_release "warren-run-$$"
  for name in "${failed_steps[@]}"; do
    printf '\n== %s failed; from %s:\n' "$name" "$logs/$name.log"
    # A crash shows its innermost frames.
    grep -a -m 1 -A 24 'Program crashed' "$logs/$name.log" ||
      { grep -aE '^  FAIL |✘|error:' "$logs/$name.log" || tail -n 20 "$logs/$name.log"; } | tail -n 20
  done
  printf '\n== summary\n'
  printf '%s\n' "${rows[@]}"
  printf '%-31s %6s\n' total "$(clock $SECONDS)"
  grep -ah '^  SKIP ' "$logs"/*.log | sort -u || true
  if [ -z "$concluded" ]; then
    echo "The run stopped early; the remaining steps did not run."
    [ "$total_failed" != 0 ] || total_failed=1
  fi
  printf '%s passed, %s failed\n' "$total_passed" "$total_failed"
  exit $((total_failed > 0))
}

# check_names KIND KNOWN NAME...: exits unless each NAME is a word of KNOWN.
check_names() {
  local name
  for name in "${@:3}"; do
    [[ " $2 " != *" $name "* ]] || continue
    echo "error: there is no $1 '$name'; choose from: $2" >&2
    exit 2
  done
}

# Copies the debug binary to $staged with the Swift libraries, which it looks for beside itself in the stand-in's VMs.
stage_binary() {
  local libraries
  mapfile -t libraries < <(ldd "$products/warren" | awk '$3 ~ "/swift/linux/" { print $3 }')
  rm -rf "$staged"
  install -D -t "$staged" "$products/warren" "${libraries[@]}"
}

declare -A built=()
# build_once NAME COMMAND...: a required step that runs only the first time a part asks for it.
build_once() {
  [ -n "${built[$1]:-}" ] || required "$@"
  built[$1]=yes
}
build_debug() {
  scripts/debug-build.sh --product warren
  stage_binary
}
need_debug() { build_once build build_debug; }
need_tests() { build_once build-tests scripts/build-tests.sh; }
need_faults() {
  need_debug
  build_once build-faults scripts/debug-build.sh --product warren-faults
}

# A seed that changes with each commit.
commit_seed() { echo $((16#$(git rev-parse HEAD | cut -c1-7))); }

restore_bin() {
  [ ! -d .build/bin.saved ] || { rm -rf bin && mv .build/bin.saved bin; }
}

# lima_with_debug_binary ARGUMENT...: a step that runs the Lima suite, whose VMs run bin/warren. It restores bin/
# afterwards, so that "make install" does not take the debug binary for a release.
lima_with_debug_binary() {
  restore_bin
  mkdir -p bin
  mv bin .build/bin.saved
  trap restore_bin EXIT
  cp -R "$staged" bin
  test/lima/test-e2e.sh "$@"
}
