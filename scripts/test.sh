#!/usr/bin/env bash
# Everything CI runs, in the order that fails fastest. Builds once.
set -euo pipefail
cd "$(dirname "$0")/.."
export WARREN_STRICT=1
# A crash report that hangs on a closed pipe costs more than it tells.
export SWIFT_BACKTRACE="${SWIFT_BACKTRACE:-enable=no}"

step() { printf '\n== %s (after %d min)\n' "$*" $((SECONDS / 60)); }

step "dependencies"
if [ "$(id -u)" != 0 ]; then
  echo "error: the tests run containers and make network namespaces; run them as root" >&2
  exit 1
fi
scripts/dependencies.sh build run test lima

step "shell scripts, and the template of the Lima suite's VMs"
git ls-files '*.sh' .ci/run | xargs shellcheck
test/lima/check-template

step "format"
scripts/lint.sh

step "the index of conformances against the runtime"
test/conformance-index/run.sh

step "build (warnings are errors)"
read -ra flags <<<"${BUILD_FLAGS:-}"
scripts/swift.sh build --product warren "${flags[@]}"
bin=$(scripts/swift.sh build --show-bin-path)
# All of this may take an hour. A slow machine has no time for what the other steps prove, too.
[ $SECONDS -gt 900 ] || quick=yes

# behind NAME COMMAND...: runs it with what the tests leave of the cores, since they wait much of their time. SCHED_IDLE, since SwiftPM's engine
# sets a niceness back; and for the whole session, since the kernel shares the cores among sessions first (sched(7), autogroups).
logs=$(mktemp -d)
declare -A behind
behind() {
  setsid chrt --idle 0 bash -c '[ ! -w /proc/self/autogroup ] || echo 19 >/proc/self/autogroup; exec "$@"' -- "${@:2}" >"$logs/$1" 2>&1 &
  behind[$1]=$!
}
# ended NAME: waits for it.
ended() {
  if ! wait "${behind[$1]}"; then
    cat "$logs/$1"
    exit 1
  fi
}
# By session, since SwiftPM gives each compiler a process group of its own; and only what is still there, since its number is given to others.
finish() {
  local session
  for session in $(jobs -rp); do pkill -s "$session" || true; done
  rm -rf "$logs"
}
trap finish EXIT

behind tests scripts/swift.sh build --build-tests "${flags[@]}"

step "the Lima suite, on the stand-in"
# None of it is Lima: what only real VMs prove is reported as skipped. With Swift's libraries, which the binary looks for beside itself.
mapfile -t libraries < <(ldd "$bin/warren" | awk '$3 ~ "/swift/linux/" { print $3 }')
install -D -t bin "$bin/warren" "${libraries[@]}"
# One seed is the same each time, the other is the change's own.
own_seed=$((16#$(git rev-parse --short=7 HEAD)))
export LIMACTL=$PWD/test/lima/standin/limactl
test/lima/standin/conformance.sh
test/lima/standin/leaves-nothing.sh "$own_seed"
others=(failover partition load)
test/lima/test-e2e.sh --only "cluster,chaos${quick:+,${others[own_seed % 3]}}" --seed 1 --duration 120
test/lima/test-e2e.sh --only chaos --seed "$own_seed" --duration 120

step "build of the tests"
ended tests

# They build optimised and by themselves, and run without a bug first; the seeds are the same each time, so that a failure is the change's.
behind simulators bash -ec 'scripts/sim.sh mutants 2000; scripts/sim.sh rollout-mutants 2000'
# These compile their library anew, but link no test.
behind generators bash -ec '
  api/generate.sh "$@" >/dev/null
  git diff --exit-code --stat -- Sources/WarrenAPI/Generated Sources/Containerd/Generated Sources/RaftTransport/Generated || {
    echo "error: generated code differs from what is committed; run \"make proto\" and commit the result" >&2
    exit 1
  }' -- "${flags[@]}"
# Without SwiftPM, which waits for the builds. Eight at a time: of 1,200 that begin together each is so slow that what it waits for is late.
built_tests() { SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH=8 "$bin/warrenPackageTests.xctest" --testing-library swift-testing "$@"; }

step "unit tests"
built_tests --skip 'IntegrationTests|WorkerTests'
# On their own: each of them follows a whole agent, and waits for it, while the others keep every core busy.
built_tests --filter WorkerTests

step "whether generated code is current"
ended generators

[ -z "${quick:-}" ] || behind release make --no-print-directory build

step "integration tests on real containerd"
# One after the other: each brings up a containerd, and the machine may have two cores.
built_tests --filter IntegrationTests --no-parallel

step "end to end"
test/e2e/run.sh "$bin/warren"

step "faults on real machines, under load"
echo "seeds 1 and $own_seed"
test/faults/run.sh "$bin" 60 1 "$own_seed"

if [ -n "${quick:-}" ]; then
  step "the release build"
  ended release
fi

step "the demo, and what it installs"
test/demo.sh

step "Raft and rollouts in the simulator: 2,000 seeds each, then every seeded bug caught"
ended simulators
