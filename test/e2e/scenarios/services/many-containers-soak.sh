# shellcheck shell=bash disable=SC2034
# suite: soak
# time limit: 7200
container_count=500
# shellcheck source=/dev/null
source "$E2E/scenarios/services/many-containers.sh"
