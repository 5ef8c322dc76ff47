#!/usr/bin/env bash
# clone.sh BINARY: installs from a clone of the last commit, and runs services with what was installed. Needs root.
# BINARY is the release build of that commit, which the clone then need not repeat.
set -euo pipefail
repository=$(cd "$(dirname "$0")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
if git -C "$repository" ls-files --others -- Sources | grep .; then
  echo "error: the binary was built with these files, which a clone lacks; commit or remove them" >&2
  exit 1
fi
git clone -q "file://$repository" "$work/clone"
install -D "${1:?usage: clone.sh BINARY}" "$work/clone/bin/warren"
make --no-print-directory -C "$work/clone" install DESTDIR="$work/root"
"$repository/test/e2e/run.sh" "$work/root/usr/local/bin/warren" 1 service
