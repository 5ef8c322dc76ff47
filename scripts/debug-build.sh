# shellcheck shell=bash disable=SC2034 # for the scripts that source this file
# The debug build that the demo and the tests share. Sourced in the root of the repository.

# Debug information and the index slow the build down. An empty BUILD_FLAGS keeps them, as plain "swift build" does.
read -ra build_flags <<<"${BUILD_FLAGS--debug-info-format none --disable-index-store}"
swift_build=(scripts/swift.sh build "${build_flags[@]}")
products=$PWD/.build/debug
