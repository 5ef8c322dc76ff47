# shellcheck shell=bash
# Measures a figure beside a reference. Needs $MACHINE.
TRIALS=${TRIALS:-5}

median() { sort -g | awk '{ values[NR] = $1 } END { print values[int((NR + 1) / 2)] }'; }
report() {
  awk -v what="$1" -v ours="$2" -v other="$3" \
    'BEGIN { printf "%s: %g against %g, × %.2f\n", what, ours, other, ours / other }'
}
# compare WHAT FUNCTION REFERENCE: medians of trials in turns.
compare() {
  local ours other
  for _ in $(seq "$TRIALS"); do
    ours=$($2)
    other=$($3)
    echo "$ours $other"
  done >"$MACHINE/trials"
  report "$1" "$(cut -d' ' -f1 "$MACHINE/trials" | median)" "$(cut -d' ' -f2 "$MACHINE/trials" | median)"
}
