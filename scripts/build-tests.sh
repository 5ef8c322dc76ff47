#!/usr/bin/env bash
# Builds the tests and the programs that they run. It names each product, because "swift build --build-tests" also
# compiles protoc for a plugin that Warren does not use, which takes minutes.
set -euo pipefail
cd "$(dirname "$0")/.."

# SwiftPM needs the index store to generate the test entry point. Swift Testing finds its tests at run time, so a fixed
# entry point can replace it. The file is temporary because it makes "swift test" ignore its arguments.
trap 'rm -f Tests/XCTMain.swift' EXIT
# With a new time, the file would be compiled and the tests linked again.
cp --preserve=timestamps scripts/test-entry-point.swift Tests/XCTMain.swift
# A build plan that was cached without that file would still generate the entry point.
options=()
grep -qsF Tests/XCTMain.swift .build/debug.yaml || options=(--disable-build-manifest-caching)
scripts/debug-build.sh --product warrenPackageTests "${options[@]}"
for product in warren warren-bench; do scripts/debug-build.sh --product "$product"; done
