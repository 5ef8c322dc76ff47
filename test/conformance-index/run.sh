#!/usr/bin/env bash
# Whether the index of conformances answers as this toolchain's runtime does. A program of its own, since the index works only where the runtime
# is linked in, which it is not in the package's tests.
set -euo pipefail
cd "$(dirname "$0")"
index=../../Sources/CConformanceIndex
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

clang -O2 -fPIC -Wall -Werror -I "$index" -I "$index/include" -c compare.c -o "$scratch/compare.o"
for runtime in static-stdlib no-static-stdlib; do
  swiftc "-$runtime" -use-ld=lld -import-objc-header compare.h main.swift "$scratch/compare.o" -o "$scratch/compare" \
    -Xclang-linker -Wl,--wrap=swift_conformsToProtocol,--wrap=swift_conformsToProtocolCommon,--wrap=swift_conformsToProtocolWithExecutionContext
  "$scratch/compare" "$runtime"
done
