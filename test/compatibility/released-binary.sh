#!/usr/bin/env bash
# released-binary.sh VERSION: prints the path of that release's binary, and builds it the first time.
# WARREN_RELEASED_BINARY_0_2_0 (and so on) names an existing binary instead. WARREN_RELEASED_BINARY is the default.
set -euo pipefail
version=${1:?usage: released-binary.sh VERSION}
variable=WARREN_RELEASED_BINARY_${version//[^0-9A-Za-z]/_}
binary=${!variable:-${WARREN_RELEASED_BINARY:-}}
if [ -n "$binary" ]; then
  [ -x "$binary" ] || { echo "error: $binary is not an executable" >&2 && exit 1; }
  if [ "$("$binary" --version)" != "warren $version" ]; then
    echo "error: $binary is not release $version; set $variable to a binary of that release" >&2
    exit 1
  fi
  exec readlink -f "$binary"
fi
cd "$(dirname "$0")/../.."
commit=$(cat "test/compatibility/releases/$version/commit")
cache=$PWD/.build-release-${commit:0:7}
# All releases are built here, one at a time, so that their dependencies are compiled once.
package=$PWD/.build-releases

if [ ! -x "$cache/warren" ]; then
  mkdir -p "$package"
  exec 9<"$package"
  flock 9
fi
if [ ! -x "$cache/warren" ]; then
  if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
    echo "error: this clone lacks commit $commit; run 'git fetch --unshallow', or set WARREN_RELEASED_BINARY" >&2
    exit 1
  fi
  echo "Building release $1 in $cache" >&2
  # An interrupted build resumes: `git archive` gives the files the same times again.
  find "$package" -mindepth 1 -maxdepth 1 ! -name .build -exec rm -rf {} +
  git archive "$commit" | tar -x -C "$package"
  env -u WARREN_STRICT scripts/swift.sh build --package-path "$package" -debug-info-format none \
    --disable-index-store --product warren >&2
  mkdir -p "$cache"
  mv "$package/.build/debug/warren" "$cache/warren"
fi
echo "$cache/warren"
