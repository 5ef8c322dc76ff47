# shellcheck shell=bash disable=SC2016,SC2034,SC2094,SC2154
# suite: test-all
# Large logs, dumps and copies arrive whole, on the manager's node and through another one.
use fleet probes
API=h1
fleet_up h1 h2
require "a cluster begins" starts h1 cluster init --node-id h1
require "a worker joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
head -c 20M /dev/urandom >"$MACHINE/dump"
seq -f 'request %.0f' 50000 >"$MACHINE/lines"

in_service() { api service exec "$host" -- "$@"; }
echoes_dump() { api service exec -i "$host" -- cat <"$MACHINE/dump" | cmp - "$MACHINE/dump"; }
copies_dump() {
  api service cp "$MACHINE/dump" "$host:/dump" && api service cp "$host:/dump" "$MACHINE/copy" &&
    cmp "$MACHINE/dump" "$MACHINE/copy"
}
has_all_lines() { api service logs "$host" --no-prefix | cmp - "$MACHINE/lines"; }
# The writer has more to write than all buffers hold, and records when it is done.
slow_reader_holds_writer() {
  in_service sh -c 'busybox head -c 60000000 /dev/zero && echo >/done' </dev/null | {
    head -c 1 >/dev/null
    sleep 2
    in_service sh -c 'test ! -e /done' </dev/null && cat >/dev/null
  }
}
# The command answers only after a large piece and a line, and its input stays open until it has.
answers_at_once() {
  local answer
  coproc api service exec -i "$host" -- sh -c 'busybox grep -m 1 question; cat'
  local input=${COPROC[1]}
  { cat "$MACHINE/lines" && echo question; } >&"$input"
  read -r -t 60 answer <&"${COPROC[0]}"
  exec {input}>&-
  wait $! && equal "$answer" question
}

for host in h1 h2; do
  echo "  -- on $host"
  load_image $host >/dev/null
  require "a service runs" api service create $host --image web:demo --constraint node.id==$host --stop-timeout 0s -- sleep 600
  check "a dump goes into a command and out of it" echoes_dump
  check "and through cp" copies_dump
  check "a line after much input is answered at once" answers_at_once
  require "it writes a log" api service exec -i $host -- sh -c 'cat >/proc/1/fd/1' <"$MACHINE/lines"
  check "all of its lines are read, in order" eventually 20 has_all_lines
done
check "a slow reader slows the writer" slow_reader_holds_writer
