# shellcheck shell=bash
# Assertions for `check`. None is a plain negation, which a crash or a mistyped command would satisfy as well.
# checks.sh loads this file, and test/vm copies it into the VM.

equal() { [ "$1" = "$2" ] || { echo "expected '$2', got '$1'" && return 1; }; }

# exits_with CODE COMMAND...: CODE may list alternatives, as in '7|28'. The command runs in this shell, so it may be
# `wait`.
exits_with() {
  local exit_code=0
  "${@:2}" || exit_code=$?
  [[ $exit_code =~ ^($1)$ ]] || { echo "expected exit code $1, got $exit_code" && return 1; }
}

# captures CODE COMMAND...: like exits_with, and keeps both output streams in $last_output for later checks.
captures() {
  local exit_code=0
  last_output=$("${@:2}" 2>&1) || exit_code=$?
  echo "$last_output"
  [[ $exit_code =~ ^($1)$ ]] || { echo "expected exit code $1, got $exit_code" && return 1; }
}

# refuses CODE TEXT COMMAND...: the command exits with that code, and prints the text.
refuses() { captures "$1" "${@:3}" && grep -qF -- "$2" <<<"$last_output"; }
# refuses_matching CODE PATTERN COMMAND...: the same with a basic regular expression.
refuses_matching() { captures "$1" "${@:3}" && grep -q -- "$2" <<<"$last_output"; }
# says TEXT COMMAND...: the command succeeds, and prints the text.
says() { refuses 0 "$@"; }

# lacks PATTERN COMMAND...: the command succeeds, and no line that it prints matches.
lacks() {
  local listing
  listing=$("${@:2}" 2>&1) || { echo "exit code $?: $listing" && return 1; }
  finds_nothing grep -a -e "$1" <<<"$listing"
}

# finds_nothing SEARCH...: grep or pgrep exits with 1, and prints nothing. nsenter fails with 1 too, but says why.
finds_nothing() {
  local exit_code found
  # A running daemon may delete a file that `grep -r` has just listed, so that error gets two more tries.
  for _ in 1 2 3; do
    exit_code=0
    found=$("$@" 2>&1) || exit_code=$?
    if [ $exit_code != 2 ] || grep -qv 'No such file or directory$' <<<"$found"; then break; fi
  done
  equal "$found" '' && equal $exit_code 1
}

# cannot_connect CURL...: the connection is refused (7), or times out (28).
cannot_connect() { exits_with '7|28' "$@"; }
# gets_no_answer CURL...: the same, or a relay accepts the connection and then closes it (52) or resets it (55, 56).
gets_no_answer() { exits_with '7|28|52|55|56' "$@"; }
# cannot_open_tcp COMMAND...: for `timeout SECONDS bash -c ': </dev/tcp/HOST/PORT'`.
cannot_open_tcp() { captures 124 "$@" || grep -q '^bash: connect: ' <<<"$last_output"; }
