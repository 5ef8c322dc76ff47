#!/usr/bin/env bash
# test-unit.sh [FILTER]: "make test-unit". With a FILTER that names a module, a suite or a test, it builds only the test
# modules that have the name. See docs/testing/gate.md.
#
# SwiftPM links only one test program, of all test modules. A manifest that left some out would need another
# environment, for which SwiftPM compiles all manifests again. So this script has SwiftPM compile the chosen modules,
# in the build that the gate uses, and links them itself.
set -euo pipefail
cd "$(dirname "$0")/.."
filter=${1:-}

# declares DIRECTORY WORD...: whether each word is part of the name of the module, or of one of its files, types or
# functions. The ID of a test, which Swift Testing matches against the filter, consists of these names.
declares() {
  local word
  for word in "${@:2}"; do
    [[ ${1##*/} == *"$word"* || -n $(find "$1" -name "*$word*.swift") ]] ||
      grep -rqE --include '*.swift' "\b(struct|class|enum|actor|extension|func) .*$word" "$1" || return 1
  done
}

# objects MODULE...: prints the object files that SwiftPM's build plan makes for the modules and their dependencies.
# A search of the build directory would also find those of deleted sources.
objects() {
  awk -v modules="$*" '
    function visit(node,    command, count, nodes, i) {
      if (!(node in maker) || (command = maker[node]) in seen) return
      seen[command]
      count = split(outputs[command], nodes, "\",\"")
      for (i = 1; i <= count; i++) if (nodes[i] ~ /\.o$/) print "\"" nodes[i] "\""
      count = split(inputs[command], nodes, "\",\"")
      for (i = 1; i <= count; i++) visit(nodes[i])
    }
    function list() { return substr($0, index($0, "[") + 2, length($0) - index($0, "[") - 3) }
    /^  "/ { commands++ }
    /^    inputs: / { inputs[commands] = list() }
    /^    outputs: / {
      total = split(outputs[commands] = list(), made, "\",\"")
      for (n = 1; n <= total; n++) maker[made[n]] = commands
    }
    END {
      total = split(modules, names, " ")
      for (file in maker) for (n = 1; n <= total; n++) if (file ~ "/" names[n] "\\.swiftmodule$") visit(file)
    }
  ' .build/debug.yaml
}

# Names, joined by "." or "/" as in an ID, with "|" between alternatives. Any other pattern may match in any module.
names=${filter//\\./.}
names=${names//()/}
name='[A-Za-z_][A-Za-z0-9_ ./,-]*'
if [[ ! $names =~ ^$name(\|$name)*$ ]]; then
  scripts/build-tests.sh
  exec scripts/swift-tests.sh unit ${filter:+--filter "$filter"}
fi

declare -A directories=()
IFS='|' read -ra alternatives <<<"$names"
for alternative in "${alternatives[@]}"; do
  IFS=' ./,-' read -ra words <<<"$alternative"
  found=''
  # A module's name means only that module, even if the name of a suite elsewhere ends with it.
  candidates=(Tests/*/"${words[0]}")
  [[ -d ${candidates[0]} && ${words[0]} == *Tests ]] || candidates=(Tests/*/*Tests)
  for directory in "${candidates[@]}"; do
    declares "$directory" "${words[@]}" || continue
    directories[${directory##*/}]=$directory
    found=yes
  done
  if [ -z "$found" ]; then
    echo "error: no module, suite or test under Tests/ is named '$alternative'; check FILTER, and its case" >&2
    exit 2
  fi
done

echo "Building ${!directories[*]}"
for module in "${!directories[@]}"; do scripts/debug-build.sh --target "$module"; done

# The tests look for programs beside their own. Only those built here are in this directory, so none is stale.
output=$PWD/.build/filtered-tests
rm -rf "$output"
mkdir "$output"
for product in warren warren-bench; do
  grep -rqF "BuiltProgram.path(\"$product\")" "${directories[@]}" || continue
  scripts/debug-build.sh --product $product
  ln .build/debug/$product "$output"
done

objects "${!directories[@]}" >"$output/objects"
# The cached modules are valid only under the path that SwiftPM has used.
swiftc -parse-as-library scripts/test-entry-point.swift "@$output/objects" -module-name AllTests \
  -module-cache-path "$(realpath .build/debug)/ModuleCache" -use-ld=lld -lstdc++ -lz -lm -o "$output/tests"
TEST_PROGRAM=$output/tests exec scripts/swift-tests.sh unit --filter "$filter"
