#!/usr/bin/env bash
# history.sh WARREN: on a server with 40 stacks, the time until the dashboard's default views have their events and charts,
# with a day of history and with a month. The history is generated, and has a job that runs every five minutes. Needs root.
set -euo pipefail
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "$1")
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE API=h1
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
use fleet probes
trap 'fleet_down; rm -rf "$MACHINE"' EXIT

fleet_up h1
starts h1 cluster init --node-id h1
echo 'services: {web: &none {image: web, scale: 0}, db: *none, cache: *none}' >"$MACHINE/compose.yaml"
for stack in s{1..40}; do api stack deploy -c "$MACHINE/compose.yaml" "$stack" --detach >/dev/null 2>&1; done
api dashboard >"$MACHINE/url" 2>/dev/null &
eventually 30 grep -q http "$MACHINE/url"

# job_events DAYS
job_events() {
  local at action
  for ((at = EPOCHSECONDS - $1 * 86400; at < EPOCHSECONDS - 600; at += 300)); do
    for action in created assigned running complete; do
      TZ=UTC printf '%(%FT%T)T.000000000Z stdout F {"at":"%(%FT%T)TZ","kind":"OBJECT_KIND_TASK","action":"%s","id":"t","name":"job.1"}\n' \
        $at $at $action
    done
  done
}
# median FEED EVENT: of five waits, in milliseconds.
median() {
  local began
  for _ in 1 2 3 4 5; do
    began=$(now_ms)
    grep -q "^event: $2\$" < <(on h1 curl -sN -m 20 "$(cat "$MACHINE/url")feeds/$1" 2>/dev/null)
    echo $(($(now_ms) - began))
    on h1 pkill -x curl || true
  done | sort -n | sed -n 3p
}

declare -A first_day
for days in 1 30; do
  "$E2E/helpers/sample-history.py" $days 0 s{1..40}_{web,db,cache} | on h1 install -D /dev/stdin /var/lib/warren/usage/container.log.1
  job_events $days | on h1 install -D /dev/stdin /var/lib/warren/events/container.log.1
  while read -r feed event; do
    time=$(median "$feed" "$event")
    awk -v view="$feed" -v days=$days -v time="$time" -v first="${first_day[$feed]:=$time}" \
      'BEGIN { printf "%s, %d days: %d ms, × %.1f\n", view, days, time, time / first }'
  done <<END
overview events
stack?name=s1 events
stack-history-1?name=s1 history
node-history-1?name=h1 history
END
done
