#!/usr/bin/env bash
# test.sh [STEP...]: the gate, "make test". See docs/testing/gate.md.
# With STEP names it runs only those, after the builds that they need.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/test-steps.sh
source scripts/test-steps.sh

all="lint lima compatibility e2e unit integration simulators"
check_names step "$all" "$@"
chosen=" ${*:-$all} "
# wants STEP...: whether any of them is to run.
wants() {
  local name
  for name in "$@"; do [[ $chosen != *" $name "* ]] || return 0; done
  return 1
}

# The test binary is run directly, because SwiftPM would wait for other builds. If it crashes, it prints a backtrace.
# Eight tests run at a time: when all start together, those that wait for another process time out.
swift_tests=(
  env "SWIFT_BACKTRACE=enable=yes,interactive=no,threads=crashed,registers=none,images=none,symbolicate=fast"
  SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH=8 "$products/warrenPackageTests.xctest" --testing-library swift-testing
)

reference_is_current() {
  scripts/manual.py "$staged/warren" --markdown | diff docs/reference/cli.md - && return
  echo "error: docs/reference/cli.md differs from the commands; run: make reference" >&2
  return 1
}

begin test
required dependencies scripts/dependencies.sh build run test lima lint
# shellcheck source=scripts/clean-build.sh
[ -z "${CLEAN_BUILD:-}" ] || source scripts/clean-build.sh

# The simulators use virtual time and fixed seeds, so they can take whatever time the other steps leave.
if wants simulators; then start_idle raft-simulator scripts/sim.sh run --runs 200; fi
# The build uses only one core while it resolves packages, so the linters run beside it.
if wants lima compatibility unit integration e2e; then start build "${swift_build[@]}" --product warren; fi
if wants lint; then required lint scripts/lint.sh; fi
await build
stop_if_failed
if wants lima compatibility e2e; then stage_binary; fi

# The next three steps often wait, so the tests compile meanwhile.
if wants unit integration; then start_idle build-tests scripts/build-tests.sh "${build_flags[@]}"; fi
if wants lima; then step lima lima_with_debug_binary --only cluster,failover; fi
if wants compatibility; then
  step compatibility test/compatibility/run.sh "$staged/warren"
  step reference reference_is_current
fi
if wants e2e; then step e2e test/e2e/run.sh "$staged/warren"; fi
# The last module of the tests compiles on one core, and this takes the other.
if wants simulators; then start_idle rollout-simulator scripts/sim.sh rollouts --runs 200; fi
await build-tests
stop_if_failed

if wants unit; then
  # It keeps one core busy for minutes and has no deadlines, so it takes the time that the next steps leave.
  start_idle data-model "${swift_tests[@]}" --filter DataModelTests
  step unit "${swift_tests[@]}" --skip 'IntegrationTests|WorkerTests|DataModelTests'
  # Separately, because each waits for a whole agent and the other unit tests keep every core busy.
  step unit-worker "${swift_tests[@]}" --filter WorkerTests
fi

# One at a time, because each starts its own containerd.
if wants integration; then step integration "${swift_tests[@]}" --filter IntegrationTests --no-parallel; fi
await raft-simulator
await rollout-simulator
await data-model
conclude
