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
