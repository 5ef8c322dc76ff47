# shellcheck shell=bash
# Compose files behave as they were recorded to behave under Docker Compose. See test/comparison/README.md.
use comparison-host
machine_boot
start_surroundings
# One case of each topic that no other scenario of the gate has. "make test-all PARTS=compose" runs all cases.
cases=(
  cli-manuals cli-run depends-on env-files health-timings hooks limits mounts-bind networks-isolation ordinary-forms
  override ports-common restart-failure signals users volumes-filled
)
cases=("${cases[@]/#/$COMPARISON/cases/}")
compare_cases warren "${cases[@]/%/.txt}"
