# shellcheck shell=bash
# The commands of a case that are the same on both sides.

# eventually COMMAND...: repeats it until it succeeds, and prints that run's output. Giving up fails the case.
eventually() {
  local output deadline=$((SECONDS + 90))
  until output=$("$@" 2>"$PWD.stderr"); do
    if ((SECONDS > deadline)); then
      cat - "$PWD.stderr" <<<"$output" >&2
      exit 124
    fi
    sleep 0.5
  done
  [ -z "$output" ] || echo "$output"
}

# shows PATTERN COMMAND...: prints the command's output, and succeeds if a whole line of it matches.
shows() {
  local output
  output=$("${@:2}") && echo "$output" && grep -qx -- "$1" <<<"$output"
}

# has_lines COUNT FILE: at least that many.
has_lines() { [ -f "$2" ] && [ "$(wc -l <"$2")" -ge "$1" ]; }

get() { curl -fsS -m 10 "$1" || return 1; }

compose() { "${COMPOSE[@]}" "$@"; }
states() { compose ps --all --format '{{.Service}} {{.State}}' | sort; }

# replaced COMMAND...: runs it, and prints the service of each container that is new afterwards.
replaced() {
  local before
  before=$(compose ps --all --format '{{.Service}} {{.ID}}' | sort) && "$@" &&
    compose ps --all --format '{{.Service}} {{.ID}}' | sort | comm -13 <(echo "$before") - | cut -d' ' -f1
}

push_image() { "$(dirname "${BASH_SOURCE[0]}")/../../e2e/helpers/push-image.sh" "$@"; }

# scene YAML: makes this the file of a second project, ${PROJECT}x, which is removed when the step ends.
scene() {
  mkdir -p "${PROJECT}x" && cd "${PROJECT}x" && echo "$1" >compose.yaml
  trap 'compose --profile "*" down -v -t 0 --remove-orphans >&2' EXIT
}
without_file() { (cd / && compose -p "${PROJECT}x" "$@"); }

# counts FIRST LAST COMMAND...: reads slowly. The command must print each number once, or say that some are missing.
counts() {
  "${@:3}" 2>notes | { sleep 3 && grep --line-buffered -x '[0-9][0-9]*'; } >numbers
  seq "$1" "$2" | cmp -s - numbers || { sort -nuc numbers && grep 'may be missing' notes >&2; }
}

# The commands below are for containers that run the program `witness`, with PROJECT and WHO set. See witnesses.py.
witnesses() { "$(dirname "${BASH_SOURCE[0]}")/witnesses.py" "$@"; }
observe() { witnesses observe "${DOCKER[@]}"; }
# signal WHO SIGNAL: from outside, as when the program crashes or ends by itself.
signal() { witnesses signal "$@"; }

# has_ended_or_runs PID WHO...
has_ended_or_runs() { if kill -0 "$1" 2>/dev/null; then witnesses run "${@:2}"; fi; }

# in_terminal WHO ARGUMENT...: runs that docker command as in another terminal, until WHO runs or the command has ended.
in_terminal() {
  witnesses run "$1" && return
  setsid "${DOCKER[@]}" "${@:2}" >out/terminal 2>&1 &
  eventually has_ended_or_runs $! "$1"
  kill -0 $! 2>/dev/null || wait $!
}

# interrupt 'WHO...' ARGUMENT...: runs that compose command, and presses Ctrl-C once these run and it has been silent.
interrupt() {
  local who size=0
  read -ra who <<<"$1"
  # Without job control, a command in the background ignores SIGINT.
  set -m
  "${COMPOSE[@]}" "${@:2}" >out/terminal 2>&1 &
  set +m
  eventually has_ended_or_runs $! "${who[@]}"
  eventually test -s out/terminal
  until [ "$size" = "$(wc -c <out/terminal)" ]; do size=$(wc -c <out/terminal) && sleep 2; done
  cat out/terminal >&2
  kill -INT $! 2>/dev/null
  wait $!
}
