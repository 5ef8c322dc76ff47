#!/usr/bin/env bash
# The Swift compiler's frontend for debug-build.sh. It gives single modules their own flags, which SwiftPM cannot do
# for dependencies. In a plain debug build, these modules take most of the processor time of the tests.
set -euo pipefail

arguments=("$@")
module=''
[[ ! " $* " =~ \ -module-name\ ([^ ]+) ]] || module=${BASH_REMATCH[1]}

case $module in
  NIOCore | NIOPosix | NIOHTTP2 | NIOHPACK | NIOSSL)
    # Their assertions stay on, because they catch a call from the wrong thread.
    arguments+=(-O -assert-config Debug)
    ;;
  ClusterModel | Orchestration | Raft | RaftSimulator | RolloutSimulator | SimulationEngine)
    # The simulators and the model of data run these pure modules for minutes. Package.swift says why a pass is off.
    arguments+=(-Osize -assert-config Debug -Xllvm -sil-disable-pass=loop-invariant-code-motion)
    ;;
  ArgumentParser)
    # With DEBUG it validates the declarations of the options at each start. OptionDeclarationTests does that once.
    for index in "${!arguments[@]}"; do
      [ "${arguments[index]}" != DEBUG ] || arguments[index]=NOT_DEBUG
    done
    ;;
esac
exec swift "${arguments[@]}"
