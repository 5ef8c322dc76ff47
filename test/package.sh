#!/usr/bin/env bash
# package.sh BINARY: checks the packages and the workflow that releases them. The VM test installs the Debian package.
set -euo pipefail
binary=$(realpath "$1")
cd "$(dirname "$0")/.."
E2E=$PWD/test/e2e
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
use programs
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
scripts/dependencies.sh package

scripts/library-floor.sh "$binary"
scripts/package.sh "$binary" "$work"
(cd "$work" && sha256sum --check ./*.sha256)
lintian --fail-on error "$work"/*.deb
tar -C "$work" -xf "$work"/*.tar.gz
"$work/bin/warren" version
grep -qx 'ExecStart=/usr/local/bin/warren start' "$work/lib/systemd/system/warren.service"
dpkg-deb --extract "$work"/*.deb "$work/deb"
grep -oh 'examples/[a-z]*/compose.yaml' docs/guides/{own-traefik,high-availability}.md | while read -r example; do
  cmp "$example" "$work/share/warren/$example"
  cmp "$example" "$work/deb/usr/share/warren/$example"
done
for name in buildah keepalived lego restic rsync; do dpkg-deb --field "$work"/*.deb Recommends | grep -w "$name"; done
"$(program actionlint)"
[ "$(uname -m)" != x86_64 ] || test/old-libraries.sh "$work/deb/usr/bin/warren"
