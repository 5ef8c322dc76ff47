#!/usr/bin/env bash
# debug-build.sh ARGUMENT...: "swift build" with the flags that the demo and the tests share. They compile whole
# modules, which is fastest from a clean clone. BUILD_FLAGS replaces them. See docs/testing/gate.md.
set -euo pipefail
cd "$(dirname "$0")/.."
if [ -n "${BUILD_FLAGS+set}" ]; then
  read -ra flags <<<"$BUILD_FLAGS"
  exec scripts/swift.sh build "${flags[@]}" "$@"
fi

resources=$(swift -print-target-info | sed -n 's/.*"runtimeResourcePath": "\(.*\)".*/\1/p')
swift_flags=(
  -whole-module-optimization -disable-batch-mode -no-emit-module-separately-wmo -num-threads 2
  # These two check the compiler, not the code.
  -Xfrontend -disable-llvm-verify -Xfrontend -sil-verify-none
  # As in the release build. Each lookup of a type by name scans all conformances, in each of thousands of commands.
  -Xfrontend -disable-concrete-type-metadata-mangled-name-accessors
  -use-ld=lld
  # The driver would look for the runtime beside this frontend.
  -driver-use-frontend-path "$PWD/scripts/debug-build-frontend.sh" -resource-dir "$resources"
)
flags=(-debug-info-format none --disable-index-store)
for flag in "${swift_flags[@]}"; do flags+=(-Xswiftc "$flag"); done

# Two dependencies each bring BoringSSL, whose 500 files spend half of their time in the standard library's headers.
header=$PWD/.build/standard
mkdir -p .build
[ -s "$header.hpp" ] || printf '#include <%s>\n' \
  algorithm array atomic functional memory optional string string_view utility variant vector >"$header.hpp"
"$resources/../../bin/clang" -std=c++17 -fPIC -fblocks -fpch-instantiate-templates "$header.hpp" -o "$header.$$.pch"
# It changes with the compiler or the library. Replacing it would otherwise compile BoringSSL again for nothing.
if cmp -s "$header.$$.pch" "$header.pch"; then rm "$header.$$.pch"; else mv "$header.$$.pch" "$header.pch"; fi
flags+=(-Xcxx -include-pch -Xcxx "$header.pch")

exec scripts/swift.sh build "${flags[@]}" "$@"
