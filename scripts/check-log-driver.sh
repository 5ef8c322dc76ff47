#!/usr/bin/env bash
# Fails if the log driver's objects have a writable global, or a constant that holds a pointer. The driver discards the
# pages that hold such data: see Sources/Worker/CLogDriver/ReleaseMemory.c.
set -euo pipefail
cd "$(dirname "$0")/.."
targets=(Sources/Worker/CLogDriver Sources/Support/CLogWriter)
object=$(mktemp)
trap 'rm -f "$object"' EXIT
status=0

includes=()
for target in "${targets[@]}"; do includes+=(-I "$target/include"); done

while IFS= read -r file; do
  # Both levels, because the optimiser removes some such data, and may create more, such as a table for a switch.
  for level in -O0 -O2; do
    clang -c "$level" -fPIC -fdata-sections "${includes[@]}" "$file" -o "$object"
    # Both kinds of data are in sections with the flag W. The loader reads .init_array before the driver starts.
    sections=$(readelf --section-headers --wide "$object" | sed -n 's/^ *\[ *[0-9]*\] //p' |
      awk '$7 ~ /W/ && $2 != "INIT_ARRAY" && $5 !~ /^0+$/ { print $1 }' | xargs)
    [ -n "$sections" ] || continue
    echo "error: $file has a writable global or a constant with a pointer ($level: $sections), which the log driver" \
      "cannot use; pass the data as an argument, or use arrays of characters instead of pointers" >&2
    status=1
  done
done < <(find "${targets[@]}" -name '*.c')
exit $status
