#!/usr/bin/env bash
# cgroup-v2-files.sh BINARY TESTS DIRECTORY: collects in DIRECTORY what the step cgroup-v2 needs in a VM that builds
# nothing and reaches no mirror. TESTS is the program of the Swift tests.
set -euo pipefail
binary=$(realpath "$1") tests=$(realpath "$2") files=$(realpath -m "$3")
cd "$(dirname "$0")/../.."
E2E=$PWD/test/e2e
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
use programs
rm -rf "$files"
mkdir -p "$files"/{bin,lib,checkout/.build/{debug,images}}

cp -R --parents Makefile examples/counter scripts test/demo.sh test/e2e "$files/checkout"
cp "$binary" "$files/checkout/.build/debug/warren"
cp "$tests" "$files/checkout/.build/debug/warrenPackageTests.xctest"
redis=$(debian_image redis)
cp "$redis" "$files/checkout/.build/images"

# They stay off the base disk, where the other steps show that a node does not need them.
for program in busybox make pigz wireguard-go; do cp "$(command -v $program)" "$files/bin"; done
ldd "$binary" "$tests" | awk '$3 ~ "/swift/linux/" { print $3 }' | sort -u | xargs -r cp -t "$files/lib"
