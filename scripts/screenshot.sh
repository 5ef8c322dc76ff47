#!/usr/bin/env bash
# screenshot.sh: writes docs/images/dashboard.png, the dashboard's overview of the running demo, "make screenshot".
# It drives Chromium over WebDriver, because "chromium --screenshot" does not wait for the page's event streams.
set -euo pipefail
cd "$(dirname "$0")/.."

socket=${WARREN_DEMO_RUN:-/run/warren-demo}/warren.sock
if [ ! -S "$socket" ]; then
  echo "error: there is no $socket; run 'make demo' first, and this as root" >&2
  exit 1
fi
scripts/dependencies.sh browser

work=$(mktemp -d) pids=() session=''
clean_up() {
  [ -z "$session" ] || curl -s -m 30 -X DELETE "$driver$session" >/dev/null || true
  kill "${pids[@]}" 2>/dev/null || true
  wait
  rm -rf "$work"
}
trap clean_up EXIT

# await WHAT COMMAND...: repeats the command until it succeeds, for about a minute.
await() {
  for _ in $(seq 120); do
    if "${@:2}"; then return; fi
    sleep 0.5
  done
  tail "$work"/*.log >&2
  echo "error: gave up waiting for $1; the logs are above" >&2
  exit 1
}
# webdriver PATH JSON: posts to the session, and prints the answer's value.
webdriver() {
  curl -sS -m 90 -d "$2" "$driver$session$1" |
    jq -c '.value | if type == "object" and has("error") then error(.message) else . end'
}
devtools() { webdriver /goog/cdp/execute "{\"cmd\": \"$1\", \"params\": $2}"; }
# The CPU figures come last, since each takes two samples.
is_drawn() {
  local text
  text=$(webdriver /execute/sync '{"script": "return document.body.innerText", "args": []}') || exit 1
  [[ $text == *Stacks*deployed*Nodes*%*free* && $text != *Loading* ]]
}

.build/demo/warren dashboard --socket "$socket" >"$work/dashboard.log" 2>&1 &
pids+=($!)
HOME=$work TMPDIR=$work chromedriver --port=0 >"$work/driver.log" 2>&1 &
pids+=($!)
# The URL has the dashboard's token in it, so there is no login.
url=$(await "the dashboard's URL" grep -so '^http://.*' "$work/dashboard.log")
port=$(await "chromedriver's port" grep -soP 'successfully on port \K\d+' "$work/driver.log")
driver=127.0.0.1:$port/session

session=/$(webdriver '' '{"capabilities": {"alwaysMatch": {"goog:chromeOptions": {"args":
  ["--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--hide-scrollbars"]}}}}' | jq -er .sessionId)
devtools Emulation.setDeviceMetricsOverride '{"width": 1200, "height": 700, "deviceScaleFactor": 1, "mobile": false}' >/dev/null
webdriver /url "{\"url\": \"$url\"}" >/dev/null
await "the overview with its CPU figures" is_drawn
devtools Page.captureScreenshot '{"captureBeyondViewport": true}' | jq -er .data | base64 -d >"$work/dashboard.png"
cp "$work/dashboard.png" docs/images/dashboard.png
echo "Wrote docs/images/dashboard.png"
