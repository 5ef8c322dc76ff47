#!/usr/bin/env bash
# size.sh [COMMIT]: prints the hand-written lines and bytes of each target in Sources/, of the work tree or of a commit.
set -euo pipefail
cd "$(dirname "$0")/.."
if [ $# -gt 0 ]; then
  tree=$(mktemp -d)
  trap 'rm -rf "$tree"' EXIT
  git archive "$1" Sources | tar -x -C "$tree"
  cd "$tree"
fi

# row NAME DIRECTORY
row() {
  local lines bytes
  read -r lines bytes < <(find "$2" -type f ! -path '*/Generated/*' -exec cat {} + | wc -lc)
  printf '%-18s %7d %9d\n' "$1" "$lines" "$bytes"
}

printf '%-18s %7s %9s\n' TARGET LINES BYTES
# Releases up to 0.4.0 have no groups.
if [ -d Sources/Model ]; then targets=(Sources/*/*); else targets=(Sources/*); fi
for target in "${targets[@]}"; do row "${target##*/}" "$target"; done
row total Sources
