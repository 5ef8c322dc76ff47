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

reference_is_current() {
  scripts/manual.py "$staged/warren" --markdown | diff docs/reference/cli.md - && return
  echo "error: docs/reference/cli.md differs from the commands; run: make reference" >&2
  return 1
}

# Package.resolved lists every package of the build, also the indirect ones.
packages_are_pinned() {
  local url version status=0
  while read -r url version; do
    grep -qiE "\"${url%.git}(\.git)?\", exact: \"$version\"" Package.swift && continue
    echo "error: Package.swift does not pin $url to $version; see CONTRIBUTING.md" >&2
    status=1
  done < <(jq -r '.pins[] | "\(.location) \(.state.version)"' Package.resolved)
  return $status
}

build_simulators() {
  local product
  for product in raft-sim rollout-sim; do scripts/debug-build.sh --product $product; done
}

# The tests start jq and Python thousands of times. Debian 12's jq 1.6 takes about ten times as long to start as
# jq 1.7, and so does a python3 that is a shim of pyenv.
link_programs() {
  local jq
  rm -rf "$linked"
  mkdir -p "$linked"
  ln -s /usr/bin/python3 "$linked"
  command -v micromamba >/dev/null || return 0
  jq=$(test/e2e/helpers/program.sh jq)
  ln -s "$jq" "$linked"
}

begin test
required dependencies scripts/dependencies.sh build run test lima lint

# The build uses only one core while it resolves packages, so the linters run beside it.
if wants lima compatibility unit integration e2e; then start build scripts/debug-build.sh --product warren; fi
if wants lint; then required lint scripts/lint.sh; fi
linked=$PWD/.build/path
required programs link_programs
PATH=$linked:$PATH
await build
stop_if_failed
if wants lima compatibility e2e; then stage_binary; fi

# The next steps often wait, so the tests compile meanwhile.
if wants unit integration; then start build-tests scripts/build-tests.sh; fi
if wants lima; then step lima lima_with_debug_binary --only cluster; fi
if wants compatibility; then
  step compatibility test/compatibility/run.sh "$staged/warren"
  step reference reference_is_current
  step pins packages_are_pinned
fi
# The Swift tests that often wait run beside the scenarios.
if wants e2e; then start e2e test/e2e/run.sh "$staged/warren"; fi
await build-tests
stop_if_failed

# The simulators and the model of data have no deadlines, so they take the time that the other steps leave.
if wants simulators; then
  required build-simulators build_simulators
  start_idle raft-simulator "$products/raft-sim" --runs 200
  start_idle rollout-simulator "$products/rollout-sim" --runs 200
fi
if wants unit; then start_idle data-model scripts/swift-tests.sh unit --filter DataModelTests; fi

# The part "containerd" of test-all also kills the worker during a pull and a removal.
if wants integration; then step integration scripts/swift-tests.sh integration --skip 'AnyStepOfIts(Pull|Removal)'; fi
if wants unit; then
  step unit-dashboard node --test test/dashboard/modules.test.mjs
  step unit-root scripts/swift-tests.sh root
  step unit-worker scripts/swift-tests.sh unit --filter WorkerTests
  # Last, because it keeps every core busy. The short scenarios that are left by now mostly wait.
  step unit scripts/swift-tests.sh unit --skip 'WorkerTests|DataModelTests'
fi
await e2e
await raft-simulator
await rollout-simulator
await data-model
conclude
