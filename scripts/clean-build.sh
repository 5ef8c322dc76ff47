# shellcheck shell=bash
# Adds flags to the build of debug-build.sh that make the gate faster from a clean clone. They rule out incremental
# builds, so only .ci/run uses them. Sourced in the root of the repository, once the toolchain is installed.

resources=$(swift -print-target-info | jq -r .paths.runtimeResourcePath)
swift_flags=(
  -whole-module-optimization -disable-batch-mode -no-emit-module-separately-wmo -num-threads 2
  # These two check the compiler, not the code.
  -Xfrontend -disable-llvm-verify -Xfrontend -sil-verify-none
  -use-ld=lld
  # The driver would look for the runtime beside this frontend.
  -driver-use-frontend-path "$PWD/scripts/clean-build-frontend.sh" -resource-dir "$resources"
)
for flag in "${swift_flags[@]}"; do build_flags+=(-Xswiftc "$flag"); done

# Two dependencies each bring BoringSSL, whose 500 files spend half of their time in the standard library's headers.
printf '#include <%s>\n' algorithm array atomic functional memory optional string string_view utility variant vector \
  >.build/standard.hpp
"$resources/../../bin/clang" -std=c++17 -fPIC -fblocks -fpch-instantiate-templates .build/standard.hpp \
  -o .build/standard.pch
build_flags+=(-Xcxx -include-pch -Xcxx "$PWD/.build/standard.pch")

# shellcheck disable=SC2034 # for the script that sources this file
swift_build=(scripts/swift.sh build "${build_flags[@]}")
