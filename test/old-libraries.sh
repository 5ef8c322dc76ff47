#!/usr/bin/env bash
# old-libraries.sh BINARY: runs the scenario "service" with the oldest libraries that the amd64 package accepts. They
# come from conda-forge: glibc 2.34 with its loader, the libstdc++ of GCC 11, and the SQLite of Ubuntu 22.04.
set -euo pipefail
binary=$(realpath "$1")
cd "$(dirname "$0")/.."
prefix=$PWD/.build/programs/old-libraries
sysroot=$prefix/x86_64-conda-linux-gnu/sysroot
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# The resolver and the relay run as another user.
chmod 755 "$work"

[ -x "$prefix/bin/patchelf" ] || micromamba create -q -y -p "$prefix" -c conda-forge \
  sysroot_linux-64=2.34 libstdcxx-ng=11.4.0 libgcc-ng=11.4.0 sqlite=3.37.1 patchelf

# The daemon starts its own file again, so the copy has to name the loader itself.
loader=$sysroot/lib64/ld-linux-x86-64.so.2
"$prefix/bin/patchelf" --set-interpreter "$loader" --force-rpath --set-rpath "$sysroot/lib64:$prefix/lib" \
  --output "$work/warren" "$binary"
chmod 755 "$work/warren"
libraries=$("$loader" --list "$work/warren")
if grep ' => ' <<<"$libraries" | grep -vF " => $prefix/"; then
  echo "error: these libraries would come from this machine; add their packages to $0" >&2
  exit 1
fi
test/e2e/run.sh "$work/warren" '' service
