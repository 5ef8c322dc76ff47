#!/usr/bin/env bash
# library-floor.sh BINARY: fails if an amd64 program needs newer libraries than RHEL 9 has: glibc 2.34, and the
# libstdc++ and libgcc of GCC 11. packaging/debian/control names the same versions.
set -euo pipefail
binary=$1
export LC_ALL=C
header=$(readelf --file-header "$binary")
[[ $header == *X86-64* ]] || exit 0

# The symbol versions of GCC 11: https://gcc.gnu.org/onlinedocs/libstdc++/manual/abi.html
declare -A newest=([GLIBC]=2.34 [GLIBCXX]=3.4.29 [CXXABI]=1.3.13 [GCC]=7.0.0)

too_new() {
  local symbol library version
  readelf --wide --dyn-syms "$binary" | sed -En 's/.* UND (\S+)@([A-Z]+)_([0-9.]+).*/\1 \2 \3/p' |
    while read -r symbol library version; do
      [ -n "${newest[$library]:-}" ] || continue
      printf '%s\n' "$version" "${newest[$library]}" | sort -CV || echo "  $symbol needs ${library}_$version"
    done
  if [[ $(readelf --dynamic "$binary") == *'(RELR)'* ]]; then echo "  packed relocations need GLIBC_2.36"; fi
}

found=$(too_new)
[ -n "$found" ] || exit 0
cat >&2 <<END
error: $binary would not start with glibc ${newest[GLIBC]} and the libraries of GCC 11, as the package promises:
$found
Build it on Debian 12. If you did, bind these symbols to older versions in Sources/Support/CLinux/OldSymbols.c.
END
exit 1
