#!/usr/bin/env bash
# soak.sh [PART...]: the long random and repeated runs, "make soak". See docs/testing/gate.md.
# With PART names it runs only those. Each part builds what it needs.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/test-steps.sh
source scripts/test-steps.sh

all="data leases chaos faults e2e systems arm64"
read -ra parts <<<"$(tr , ' ' <<<"${*:-$all}")"
# The part e2e includes year.
check_names part "$all year" "${parts[@]}"
seed=$(commit_seed)

# Builds the releases that the scenarios name, which would otherwise wait for each other within their time limits.
build_earlier_releases() {
  grep -rhoP 'released_binary \K[0-9.]+' test/e2e/scenarios | sort -uV |
    xargs -n 1 test/compatibility/released-binary.sh
}

begin soak
purposes=(build run test lima)
if [[ " ${parts[*]} " =~ \ (e2e|year|systems)\  ]]; then purposes+=(conda); fi
if [[ " ${parts[*]} " =~ \ (systems|arm64)\  ]]; then purposes+=(vm); fi
required dependencies scripts/dependencies.sh "${purposes[@]}"
for part in "${parts[@]}"; do
  case $part in
    data)
      need_tests
      for profile in everyday everything shared; do
        step "data-$profile" env WARREN_DATA_PROFILE=$profile WARREN_DATA_SEEDS="$seed-$((seed + 1999))" \
          "$products/warrenPackageTests.xctest" --testing-library swift-testing \
          --filter DataModelTests/randomCommandsBreakNoDataRule
      done
      step standby-model env WARREN_STANDBY_SEEDS=16 "$products/warrenPackageTests.xctest" \
        --testing-library swift-testing --filter StandbyModelTests
      ;;
    leases) step leases scripts/sim.sh leases --runs 50000 ;;
    chaos)
      need_debug
      for schedule in 1 "$seed"; do
        step "chaos-$schedule" lima_with_debug_binary --only chaos --seed "$schedule" --duration 300
      done
      ;;
    faults)
      need_faults
      step faults test/faults/run.sh "$products" 60 1 2 3 "$seed" $((seed + 1)) $((seed + 2))
      ;;
    year)
      need_debug
      step year test/e2e/run.sh "$staged/warren" "$seed" year
      ;;
    e2e)
      need_debug
      required build-earlier build_earlier_releases
      step e2e test/e2e/run.sh --soak "$staged/warren"
      ;;
    systems)
      required build-release make --no-print-directory build
      # "make test-all" covers Debian 12.
      for system in debian-12-minimal debian-13 debian-unstable; do
        step "$system" test/vm/run.sh --system $system bin
      done
      ;;
    arm64)
      required build-release make --no-print-directory build
      required build-arm64 make --no-print-directory package ARCH=arm64
      step debian-13-arm64 test/vm/run.sh --system debian-13-arm64 bin
      ;;
  esac
done
conclude
