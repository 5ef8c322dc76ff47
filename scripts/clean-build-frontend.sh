#!/usr/bin/env bash
# The Swift compiler's frontend for clean-build.sh. It gives single dependencies their own flags, which SwiftPM cannot
# do. In a plain debug build, these take half of the processor time of the end-to-end scenarios.
set -euo pipefail

arguments=("$@")
module=''
[[ ! " $* " =~ \ -module-name\ ([^ ]+) ]] || module=${BASH_REMATCH[1]}

case $module in
  NIOCore | NIOPosix | NIOHTTP2 | NIOHPACK | NIOSSL)
    # Their assertions stay on, because they catch a call from the wrong thread.
    arguments+=(-O -assert-config Debug)
    ;;
  ArgumentParser)
    # With DEBUG it validates the declarations of the options at each start. OptionDeclarationTests does that once.
    for index in "${!arguments[@]}"; do
      [ "${arguments[index]}" != DEBUG ] || arguments[index]=NOT_DEBUG
    done
    ;;
esac
exec swift "${arguments[@]}"
