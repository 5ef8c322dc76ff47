# shellcheck shell=bash
# Compose files behave as they were recorded to behave under Docker Compose. See test/comparison/README.md.
# shellcheck source=/dev/null
source "$E2E/../comparison/host.sh"
start_surroundings
compare warren "$COMPARISON"/cases/*.txt
