#!/usr/bin/env bash
# test-all.sh [PART...]: the gate and the slow tests, "make test-all". See docs/testing/gate.md.
# With PART names it runs only those. Each part builds what it needs.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/test-steps.sh
source scripts/test-steps.sh

all="test generated mutants data standin e2e compose chaos faults containerd upgrade release lima package clone vm"
read -ra parts <<<"$(tr , ' ' <<<"${*:-$all}")"
check_names part "$all" "${parts[@]}"
# Random runs use seed 1 and this seed, which changes with each commit.
commit_seed=$((16#$(git rev-parse HEAD | cut -c1-7)))

declare -A built=()
# build_once NAME COMMAND...: a required step that runs only the first time a part asks for it.
build_once() {
  [ -n "${built[$1]:-}" ] || required "$@"
  built[$1]=yes
}
build_debug() {
  "${swift_build[@]}" --product warren
  stage_binary
}
need_debug() { build_once build build_debug; }
need_release() { build_once build-release make --no-print-directory build; }

generated_checksums() {
  find Sources \( -name '*.pb.swift' -o -name '*.grpc.swift' \) -print0 | sort -z | xargs -0r sha256sum
}
check_generated_code() {
  local before
  before=$(generated_checksums)
  api/generate.sh "${build_flags[@]}"
  diff <(echo "$before") <(generated_checksums) && return
  echo "error: the generated code was out of date and has been regenerated; commit the result" >&2
  return 1
}

begin test-all
purposes=(build run test lima buildah)
# Checked before the first part, so that a run does not fail for it hours later.
if [[ " ${parts[*]} " =~ \ (e2e|compose|package)\  ]]; then purposes+=(conda); fi
required dependencies scripts/dependencies.sh "${purposes[@]}"
for part in "${parts[@]}"; do
  case $part in
    test) step test scripts/test.sh ;;
    generated) step generated check_generated_code ;;
    mutants)
      step mutants-raft scripts/sim.sh mutants 2000
      step mutants-rollouts scripts/sim.sh rollout-mutants 2000
      step mutants-leases scripts/sim.sh lease-mutants 50000
      ;;
    data)
      build_once build-tests scripts/build-tests.sh "${build_flags[@]}"
      step data-model env WARREN_DATA_SEEDS=1-2000 "$products/warrenPackageTests.xctest" \
        --testing-library swift-testing --filter DataModelTests
      ;;
    standin)
      step standin-conformance test/lima/standin/conformance.sh
      step standin-leaves-nothing test/lima/standin/leaves-nothing.sh "$commit_seed"
      step standin-setup-builds test/lima/standin/setup-builds.sh
      ;;
    e2e)
      need_debug
      required browser scripts/dependencies.sh browser
      step e2e test/e2e/run.sh --test-all "$staged/warren"
      ;;
    compose)
      need_debug
      step compose-docker test/comparison/run.sh docker
      step compose-warren test/comparison/run.sh "$staged/warren"
      step compose-docker-builds env BUILDER=docker test/comparison/run.sh "$staged/warren" test/comparison/builds/*
      ;;
    chaos)
      need_debug
      for seed in 1 "$commit_seed"; do
        step "chaos-$seed" lima_with_debug_binary --only chaos --seed "$seed" --duration 300
      done
      ;;
    faults)
      need_debug
      build_once build-faults "${swift_build[@]}" --product warren-faults
      step faults test/faults/run.sh "$products" 60 1 2 3 "$commit_seed" $((commit_seed + 1)) $((commit_seed + 2))
      ;;
    containerd)
      build_once build-tests scripts/build-tests.sh "${build_flags[@]}"
      # The gate covers the machine's own containerd.
      for version in 1.7 2 crun; do step "containerd-$version" scripts/test-containerd-versions.sh "$version"; done
      ;;
    upgrade)
      need_debug
      for release in test/compatibility/releases/*; do
        step "upgrade-${release##*/}" test/compatibility/upgrade.sh "$staged/warren" "${release##*/}"
      done
      ;;
    release)
      need_release
      step demo test/demo.sh
      # These show faults that only optimised code has.
      step release-e2e test/e2e/run.sh bin/warren "$commit_seed" host operator
      ;;
    lima)
      need_release
      step lima test/lima/test-e2e.sh --only partition,load,rolling,network,bench,multi-dc
      ;;
    package)
      need_release
      step package test/package.sh bin/warren
      ;;
    clone) step clone test/clone.sh ;;
    vm)
      need_release
      step vm test/vm/run.sh bin
      ;;
  esac
done
conclude
