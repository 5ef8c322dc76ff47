# shellcheck shell=bash
# The scenario queue of run.sh, which sets E2E, WARREN and SEED. Each scenario runs in its own process.

# scenarios_of test|test-all|soak: prints the names of the scenarios in that suite.
scenarios_of() {
  local file suite
  for file in "$E2E"/scenarios/*/*.sh; do
    suite=$(sed -n 's/^# suite: //p' "$file")
    [ "${suite:-test}" != "$1" ] || basename "$file" .sh
  done
}

# longest_first NAME...: sorts by durations.txt. Unlisted scenarios may be long, so they come first.
longest_first() {
  printf '%s\n' "$@" | awk '
    NR == FNR { if ($1 !~ /^#/) seconds[$1] = $2; next }
    NF && !seen[$1]++ { print ($1 in seconds ? seconds[$1] : 1000000), $1 }
  ' "$E2E/durations.txt" - | sort -k1,1nr -k2,2 | cut -d' ' -f2
}

# collect PID: prints the output of a scenario that has ended and adds its counts to the totals.
collect() {
  local name=${running[$1]} status=0 its_passed=0 its_failed=0 counts='^([0-9]+) passed, ([0-9]+) failed$'
  local output=$outputs/$name.log
  wait "$1" || status=$?
  unset "running[$1]"
  read -r its_passed its_failed < <(sed -En "s/$counts/\1 \2/p" "$output" | tail -1 | grep . || echo 0 0)
  if [ "$status" = 124 ]; then
    echo "  FAIL  the scenario exceeded its time limit" >>"$output"
  elif [ "$status" != 0 ] && [ "$its_failed" = 0 ]; then
    echo "  FAIL  the scenario exited with status $status" >>"$output"
  fi
  [ "$status" = 0 ] || [ "$its_failed" != 0 ] || its_failed=1
  sed -E "/$counts/d" "$output"
  passed=$((passed + its_passed)) failed=$((failed + its_failed))
  [ "$its_failed" = 0 ] || failures+=("$name")
  printf '%-25s %4d\n' "$name" $((SECONDS - started[$name])) >>"$outputs/durations"
}

# Stops the scenarios that still run and waits until they have removed their machines.
stop_queue() {
  trap '' INT TERM
  [ ${#running[@]} = 0 ] || kill "${!running[@]}" 2>/dev/null || true
  wait
  rm -rf "$outputs"
}

# run_queue RUNNERS TIME_LIMIT NAME...: runs all of them, also after a failure, and fails if any did.
run_queue() {
  local runners=$1 time_limit=$2 queue name limit pid
  mapfile -t queue < <(longest_first "${@:3}")
  declare -gA running=() started=()
  outputs=$(mktemp -d) passed=0 failed=0 failures=()
  : >"$outputs/durations"
  trap stop_queue EXIT
  trap 'exit 130' INT TERM
  # Built once for all scenarios.
  export QUEUE_WEB_IMAGE=$outputs/web.tar
  "$E2E/../../scripts/web-image.sh" "$QUEUE_WEB_IMAGE"

  echo "${#queue[@]} scenarios, $runners at a time, seed $SEED"
  while [ $((${#queue[@]} + ${#running[@]})) -gt 0 ]; do
    while [ ${#queue[@]} -gt 0 ] && [ ${#running[@]} -lt "$runners" ]; do
      name=${queue[0]} queue=("${queue[@]:1}")
      limit=$(sed -n 's/^# time limit: //p' "$(scenario_file "$name")")
      timeout --kill-after 60 "${limit:-$time_limit}" "$E2E/run.sh" "$WARREN" "$SEED" "$name" \
        </dev/null >"$outputs/$name.log" 2>&1 &
      running[$!]=$name started[$name]=$SECONDS
    done
    sleep 0.5
    for pid in "${!running[@]}"; do kill -0 "$pid" 2>/dev/null || collect "$pid"; done
  done

  printf '\n-- seconds per scenario\n'
  sort -k2,2nr "$outputs/durations"
  for name in "${failures[@]}"; do
    printf '\n-- %s failed; repeat it with: test/e2e/run.sh %s %s %s\n' "$name" "$WARREN" "$SEED" "$name"
    grep -E '^(  FAIL |  STOP | {8}(at|\$|\||logs:) |kept for inspection)' "$outputs/$name.log" || true
  done
  printf '\n%s passed, %s failed\n' "$passed" "$failed"
  [ "$failed" = 0 ]
}
