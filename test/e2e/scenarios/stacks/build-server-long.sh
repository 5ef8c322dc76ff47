# shellcheck shell=bash
# suite: test-all
# The builder's store levels off over twenty builds.
: "${BUILDS:=20}"
# shellcheck source=/dev/null
source "$E2E/scenarios/stacks/build-server.sh"
