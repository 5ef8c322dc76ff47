# shellcheck shell=bash disable=SC2016
# The harness itself: what a failure prints, overrides, downloads, and what a machine sees of its host.

# A second checkout with the real harness, and with the scenarios that `sample` writes.
checkout=$MACHINE/checkout
samples=test/e2e/scenarios/samples
mkdir -p "$checkout/$samples"
cp -r "$E2E"/{*.sh,lib,helpers} "$checkout/test/e2e"
ln -s "$E2E/../../scripts" "$checkout"

# sample LINE...: runs a scenario of these lines, and removes the directory that a failed one keeps.
sample() {
  local status=0 kept
  printf '%s\n' "$@" >"$checkout/$samples/sample.sh"
  QUEUE_WEB_IMAGE=$MACHINE/web.tar "$checkout/test/e2e/run.sh" "$WARREN" 1 sample >"$MACHINE/sample.out" 2>&1 || status=$?
  cat "$MACHINE/sample.out"
  kept=$(sed -n 's|^kept for inspection: \(/tmp/warren-e2e\.[[:alnum:]]*\) .*|\1|p' "$MACHINE/sample.out")
  [ -z "$kept" ] || rm -r "$kept"
  return $status
}
printed() { says "$1" cat "$MACHINE/sample.out"; }
did_not_print() { lacks "$1" cat "$MACHINE/sample.out"; }
lint_sample() { env -C "$checkout" "$E2E/lint.py" "$samples/sample.sh"; }

echo "  -- failures"
check "a failed check fails the scenario, which goes on" refuses 1 '1 passed, 2 failed' sample \
  'use fleet; mkdir -p "$log"; echo last words >"$log/h1.log"' \
  'helper() { check "inner" equal "a b" c; }' \
  'helper' \
  'check "long" false "$(seq 1000)"' \
  'check "later" true'
check "it names the helper's line" printed "at $samples/sample.sh:2"
check "and the scenario's" printed "at $samples/sample.sh:3"
check "and the command" printed "\$ equal 'a b' c"
check "a long command is cut" did_not_print '.\{600\}'
check "it names the logs" grep -E 'logs: /tmp/warren-e2e\..*/fleet/log$' "$MACHINE/sample.out"
check "and shows their end" printed 'last words'
check "a failed set-up ends the scenario" refuses 1 '0 passed, 1 failed' sample 'require "set-up" false' 'check "later" true'
check "a command that fails outside a check names its line" refuses 1 "at $samples/sample.sh:2" sample true false
check "so does a check that is interrupted" refuses 1 "at $samples/sample.sh:2" sample true 'check "hangs" kill $$'

echo "  -- libraries"
check "a silent override is an error" refuses 1 'on: readonly function' sample 'use fleet' 'on() { :; }'
check "which the linter finds" refuses 1 "declare 'override on'" lint_sample
check "so is a library that replaces a function" refuses 1 'on: readonly function' sample 'on() { :; }' 'use fleet'
check "a declared override holds in libraries, which load once" says '1 passed, 0 failed' sample \
  'override on' 'use fleet' 'on() { echo mine; }' 'use probes fleet' 'check "called" says mine w h1'
check "and passes the linter" lint_sample
check "downloads leave a test network" says '1 passed, 0 failed' sample \
  'inner=$(unshare --net bash -c "source $E2E/lib/use.sh; use programs; with_mirrors readlink /proc/self/ns/net")' \
  'check "network" equal "$inner" "$(readlink /proc/self/ns/net)"'

echo "  -- machines"
check "none is booted unasked" refuses 1 'not booted' sample 'test ! -e "$MACHINE/booted"' 'warren --version'
mkdir -p "$MACHINE/home/.config/warren" "$MACHINE/installed"
install /dev/stdin "$MACHINE/installed/warren" <<<'#!/bin/sh'
beside_installed_warren() {
  HOME=$MACHINE/home PATH=$MACHINE/installed:$PATH WARREN_CONTEXT=real XDG_CONFIG_HOME=$MACHINE/home/.config "$@"
}
check "one sees nothing of an installed Warren" says '3 passed, 0 failed' beside_installed_warren sample machine_boot \
  'check "variables" lacks "^WARREN_CONTEXT\|^XDG_CONFIG_HOME" in_machine env' \
  'check "contexts" equal "$(in_machine ls -A ~/.config)" ""' \
  'check "program" exits_with "126|127" in_machine env warren'
