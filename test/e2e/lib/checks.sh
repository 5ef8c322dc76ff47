# shellcheck shell=bash
# Counts expectations, reports the failed ones, and waits.
use assertions

passed=0 failed=0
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
    sed 's/^/        | /' "$MACHINE/check.out"
    if [ $failed = 1 ]; then evidence; fi
  fi
}

# eventually SECONDS COMMAND...: true as soon as the command is; at the end its last output is printed.
# After 2 s it pauses for twice as long as a try takes, from 0.1 to 0.5 s, so that waiting leaves the CPU to others.
# TEST_TIME_FACTOR multiplies the seconds, for an emulated machine.
eventually() {
  local poll_began try_began try_ended pause_ms
  poll_began=$(now_ms)
  local deadline=$((poll_began + $1 * 1000 * ${TEST_TIME_FACTOR:-1}))
  shift
  while try_began=$(now_ms) && ! "$@" >"$MACHINE/eventually.out" 2>&1; do
    try_ended=$(now_ms)
    if [ "$try_ended" -gt "$deadline" ]; then
      cat "$MACHINE/eventually.out"
      return 1
    fi
    pause_ms=$((try_ended - poll_began < 2000 ? 0 : 2 * (try_ended - try_began)))
    sleep "0.$((pause_ms < 100 ? 100 : pause_ms > 500 ? 500 : pause_ms))"
  done
}

evidence() {
  echo "        --- the daemon's last lines"
  tail -30 "$MACHINE/warren.log" | sed 's/^/        | /'
}
