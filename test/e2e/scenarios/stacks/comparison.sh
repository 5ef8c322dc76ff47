# shellcheck shell=bash
# Compose files behave as they were recorded to behave under Docker Compose. See test/comparison/README.md.
use comparison-host
machine_boot
start_surroundings
# One case of each topic. "make test-all PARTS=compose" runs all of them.
cases=(
  cli-manuals cli-run depends-on dns-names docker-socket env-files health-timings health-wrong hooks limits mounts-bind
  networks-isolation ordinary-forms override ports-common restart-failure secrets-file signals update-order users
  volumes-filled
)
cases=("${cases[@]/#/$COMPARISON/cases/}")
compare_cases warren "${cases[@]/%/.txt}"
