#!/usr/bin/env bash
# shellcheck disable=SC2317 # commands.txt calls the functions
# run.sh: runs each line of commands.txt with the `docker` in PATH, and prints its standard output and its exit status.
# The scenario swarm-commands compares what Swarm and Warren print.
cd "$(dirname "$0")" || exit

# await TEXT COMMAND...: repeats it until it prints the text, or for two minutes, and prints its last output.
await() {
  local output deadline=$((SECONDS + 120))
  until output=$("${@:2}") && [ "$output" = "$1" ] || ((SECONDS > deadline)); do sleep 1; done
  echo "$output"
}
# in_task SERVICE SCRIPT
in_task() { docker exec "$(docker ps -qf "name=shop_$1.1" | head -1)" sh -c "$2"; }
# The scenario pushes another image under the tag once this file exists, and then removes the file.
move_tag() { touch "$TAG_REQUEST" && await '' find "${TAG_REQUEST%/*}" -maxdepth 1 -name "${TAG_REQUEST##*/}"; }

while read -r line; do
  echo "\$ $line" | tee /dev/stderr
  (eval "$line") </dev/null
  echo "[exit $?]"
done <commands.txt
