#!/usr/bin/env bash
# The Swift compiler's frontend for debug-build.sh. It gives single modules their own flags, which SwiftPM cannot do
# for dependencies. In a plain debug build, these modules take most of the processor time of the tests.
set -euo pipefail

arguments=("$@")
module=''
[[ ! " $* " =~ \ -module-name\ ([^ ]+) ]] || module=${BASH_REMATCH[1]}

# compile_with_stable_interface FLAG...: the optimiser writes what it has learnt about function bodies into the
# .swiftmodule, so each edit would recompile all modules that import this one. Here a second job writes that file from
# the declarations alone, and the compiler leaves the file untouched if they have not changed.
compile_with_stable_interface() {
  local index outputs='' declarations=()
  for ((index = 0; index < ${#arguments[@]}; index++)); do
    case ${arguments[index]} in
      -supplementary-output-file-map) outputs=${arguments[++index]} ;;
      -o | -output-filelist | -num-threads) index=$((index + 1)) ;;
      -c) declarations+=(-emit-module -experimental-skip-non-inlinable-function-bodies-without-types) ;;
      *) declarations+=("${arguments[index]}") ;;
    esac
  done
  # Not a job that compiles a whole module.
  [ -n "$outputs" ] || exec swift "${arguments[@]}"
  local interface
  interface=$(sed -n 's/\\\//\//g; s/^ *"swiftmodule" : "\(.*\)".*/\1/p' "$outputs")
  sed -i 's/\.swiftmodule"/.optimised"/' "$outputs"
  swift "${arguments[@]}" "$@"
  exec swift "${declarations[@]}" -o "$interface"
}

case $module in
  NIOCore | NIOPosix | NIOHTTP2 | NIOHPACK | NIOSSL)
    # Their assertions stay on, because they catch a call from the wrong thread.
    arguments+=(-O -assert-config Debug)
    ;;
  ClusterModel | Orchestration | Raft | RaftSimulator | RolloutSimulator | SimulationEngine)
    # The simulators and the model of data run these pure modules for minutes. Package.swift says why a pass is off.
    compile_with_stable_interface -Osize -assert-config Debug -Xllvm -sil-disable-pass=loop-invariant-code-motion
    ;;
  ArgumentParser)
    # With DEBUG it validates the declarations of the options at each start. OptionDeclarationTests does that once.
    for index in "${!arguments[@]}"; do
      [ "${arguments[index]}" != DEBUG ] || arguments[index]=NOT_DEBUG
    done
    ;;
  *Tests)
    # The tests start once, so faster lookups of types do not repay the time that they take to compile.
    for index in "${!arguments[@]}"; do
      [ "${arguments[index]}" != -disable-concrete-type-metadata-mangled-name-accessors ] || unset 'arguments[index]'
    done
    ;;
esac
exec swift "${arguments[@]}"
