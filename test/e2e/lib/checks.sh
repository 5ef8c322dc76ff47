# shellcheck shell=bash
# Counts expectations, reports the failed ones, and waits.
use assertions

passed=0 failed=0 set_up_failed=''
now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }

# check WHAT COMMAND...: counts one expectation. One that takes 5 s or more shows its time.
check() {
  local what=$1 check_began=$SECONDS
  shift
  if "$@" >"$MACHINE/check.out" 2>&1; then
    passed=$((passed + 1))
    ((SECONDS - check_began < 5)) || what+=" [$((SECONDS - check_began)) s]"
    printf '  ok    %s\n' "$what"
  else
    failed=$((failed + 1))
    printf '  FAIL  %s\n' "$what"
    print_callers
    print_command "$@"
    sed 's/^/        | /' "$MACHINE/check.out"
    echo "        logs: $(logs_directory)"
    if [ $failed = 1 ]; then evidence; fi
  fi
}

# require WHAT COMMAND...: a check of the set-up. Its failure ends the script, because later checks would fail with it.
require() {
  local failed_before_set_up=$failed
  check "$@"
  [ "$failed" = "$failed_before_set_up" ] && return
  # shellcheck disable=SC2034 # run.sh reports it
  set_up_failed=yes
  exit 1
}

# eventually SECONDS COMMAND...: true as soon as the command is; at the end its last output is printed.
# After 2 s it pauses for twice as long as a try takes, from 0.1 to 0.5 s, so that waiting leaves the CPU to others.
# TEST_TIME_FACTOR multiplies the seconds, for an emulated machine.
eventually() {
  # In microseconds, and not from now_ms, which would fork for each reading.
  local poll_began=${EPOCHREALTIME/[.,]/} try_began try_ended pause_ms
  local deadline=$((poll_began + $1 * 1000000 * ${TEST_TIME_FACTOR:-1}))
  shift
  while try_began=${EPOCHREALTIME/[.,]/} && ! "$@" >"$MACHINE/eventually.out" 2>&1; do
    try_ended=${EPOCHREALTIME/[.,]/}
    if [ "$try_ended" -gt "$deadline" ]; then
      cat "$MACHINE/eventually.out"
      return 1
    fi
    pause_ms=$((try_ended - poll_began < 2000000 ? 0 : 2 * (try_ended - try_began) / 1000))
    sleep "0.$((pause_ms < 100 ? 100 : pause_ms > 500 ? 500 : pause_ms))"
  done
}

# throughout SECONDS COMMAND...
throughout() {
  local end=$((SECONDS + $1))
  while [ $SECONDS -lt $end ]; do "${@:2}" && sleep 0.5 || return 1; done
}

# print_callers: the file and line of each call that led here, innermost first, without those of the harness.
print_callers() {
  local frame file
  for ((frame = 1; frame < ${#BASH_SOURCE[@]}; frame++)); do
    file=${BASH_SOURCE[frame]}
    [[ $file == "$E2E"/lib/@(checks|use).sh || $file -ef $E2E/run.sh ]] ||
      echo "        at ${file#"${E2E%test/e2e}"}:${BASH_LINENO[frame - 1]}"
  done
}

# print_command WORD...: on one line, quoted for a shell. An argument can be a whole file, so the line is cut.
print_command() {
  local word line='' limit=500
  for word in "$@"; do
    if [[ $word =~ ^[[:alnum:]_./:=,@%+-]+$ ]]; then line+=" $word"; else line+=" ${word@Q}"; fi
  done
  [ ${#line} -le $limit ] || line="${line:0:limit}..."
  echo "        \$$line"
}

logs_directory() { if [ -d "$MACHINE/fleet/log" ]; then echo "$MACHINE/fleet/log"; else echo "$MACHINE"; fi; }

# evidence: the last lines of each log. `check` prints them at the first failure, before later steps add to them.
evidence() {
  local file
  for file in "$(logs_directory)"/*.log; do
    [ -s "$file" ] || continue
    echo "        --- the end of ${file##*/}"
    tail -n 15 "$file" | cut -c 1-300 | sed 's/^/        > /'
  done
}
