#!/usr/bin/env bash
# test-all.sh [PART...]: the gate and the slow tests, "make test-all". See docs/testing/gate.md.
# With PART names it runs only those. Each part builds what it needs.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/test-steps.sh
source scripts/test-steps.sh

all="test generated mutants release vm standin faults containerd e2e upgrade lima package clone compose"
read -ra parts <<<"$(tr , ' ' <<<"${*:-$all}")"
check_names part "$all" "${parts[@]}"
seed=$(commit_seed)

# wants 'PART|PART...': whether any of them is to run.
wants() { [[ " ${parts[*]} " =~ \ ($1)\  ]]; }

# need_build NAME: waits for a build that runs in the background.
need_build() {
  await "$1"
  stop_if_failed
}
need_release() { need_build build-release; }

generated_checksums() {
  find Sources \( -name '*.pb.swift' -o -name '*.grpc.swift' \) -print0 | sort -z | xargs -0r sha256sum
}
check_generated_code() {
  local before
  before=$(generated_checksums)
  api/generate.sh
  diff <(echo "$before") <(generated_checksums) && return
  echo "error: the generated code was out of date and has been regenerated; commit the result" >&2
  return 1
}

begin test-all
purposes=(build run test lima buildah)
# Checked before the first part, so that a run does not fail for it hours later.
if wants 'e2e|compose|package|upgrade|vm'; then purposes+=(conda); fi
if wants vm; then purposes+=(vm); fi
required dependencies scripts/dependencies.sh "${purposes[@]}"
# The parts before "release" need neither build, and leave processor time unused.
if wants 'release|e2e|compose|upgrade|lima|package|clone|vm'; then
  start_idle build-release make --no-print-directory build
fi
if wants 'e2e|upgrade'; then
  start_idle build-earlier test/compatibility/released-binary.sh \
    "$(basename -a test/compatibility/releases/* | sort -V | tail -n 1)"
fi
# In the order of $all. The long parts run in the background, beside those that mostly wait.
for part in $all; do
  wants "$part" || continue
  case $part in
    test) step test scripts/test.sh ;;
    generated) step generated check_generated_code ;;
    mutants)
      # The simulators use virtual time, so load cannot change their result.
      start_idle mutants bash -ec \
        'scripts/sim.sh mutants 2000; scripts/sim.sh rollout-mutants 2000; scripts/sim.sh lease-mutants 10000'
      ;;
    standin)
      step standin-conformance test/lima/standin/conformance.sh
      step standin-leaves-nothing test/lima/standin/leaves-nothing.sh "$seed"
      step standin-setup-builds test/lima/standin/setup-builds.sh
      ;;
    e2e)
      need_release
      required browser scripts/dependencies.sh browser api
      need_build build-earlier
      # An emulated machine misses its deadlines beside the scenarios.
      await vm
      start e2e env E2E_RUNNERS="${E2E_RUNNERS:-4}" test/e2e/run.sh --test-all bin/warren
      ;;
    compose)
      need_release
      step compose-docker test/comparison/run.sh docker
      step compose-warren test/comparison/run.sh bin/warren
      step compose-seeds test/comparison/seeds.sh bin/warren "$seed" $((seed + 1))
      for store in containerd classic; do
        step "compose-builds-$store" env BUILDER=docker DOCKER_STORE=$store \
          test/comparison/run.sh bin/warren test/comparison/builds/*
      done
      ;;
    faults)
      need_faults
      step faults test/faults/run.sh "$products" 60 "$seed"
      ;;
    containerd)
      need_tests
      # The gate covers the machine's own containerd.
      for version in 1.7 2 crun; do step "containerd-$version" scripts/test-containerd-versions.sh "$version"; done
      ;;
    upgrade)
      need_release
      for release in test/compatibility/releases/*; do
        step "compatibility-${release##*/}" test/compatibility/run.sh bin/warren "${release##*/}"
      done
      need_build build-earlier
      step upgrade test/compatibility/upgrade.sh bin/warren
      ;;
    release)
      need_release
      step demo test/demo.sh
      # These show faults that only optimised code has.
      step release-e2e test/e2e/run.sh bin/warren "$seed" host operator
      ;;
    lima)
      need_release
      step lima test/lima/test-e2e.sh --seed "$seed" --only failover,partition,chaos,load,rolling,network,bench,multi-dc
      ;;
    package)
      need_release
      step package test/package.sh bin/warren
      ;;
    clone)
      need_release
      step clone test/clone.sh bin/warren
      ;;
    vm)
      need_release
      need_tests
      start vm test/vm/run.sh bin
      ;;
  esac
done
await vm
await e2e
await mutants
conclude
