# shellcheck shell=bash disable=SC2034
# suite: soak
# The same with a dump that is larger than all buffers on its way.
dump_megabytes=100
# shellcheck source=/dev/null
source "$E2E/scenarios/services/containers.sh"
