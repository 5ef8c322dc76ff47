# shellcheck shell=bash disable=SC2016,SC2154
# Headless Chromium on a host of the fleet, over WebDriver (https://www.w3.org/TR/webdriver2/).
use fleet

# browser_up HOST: it ends with that host.
browser_up() {
  command -v chromedriver >/dev/null || { echo "error: no Chromium; run: scripts/dependencies.sh browser" >&2 && return 1; }
  browser_host=$1 browser_session=''
  on "$1" env HOME="$MACHINE/browser" TMPDIR="$MACHINE" chromedriver --port=9515 >"$log/chromedriver.log" 2>&1 &
  disown
  eventually 30 on "$1" curl -fsS 127.0.0.1:9515/status
  browser_session=/$(webdriver '' '{capabilities: {alwaysMatch: {acceptInsecureCerts: true, "goog:loggingPrefs": {browser: "ALL"},
    "goog:chromeOptions": {args: ["--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--hide-scrollbars"]}}}}' | jq -er .sessionId)
}

# webdriver PATH JQ-PROGRAM [JQ-OPTIONS...]: posts what the program makes, and prints the answer's value.
webdriver() {
  jq -n "${@:3}" "$2" | on "$browser_host" curl -sS -m 90 -d @- "127.0.0.1:9515/session$browser_session$1" |
    jq -c '.value | if type == "object" and has("error") then error(.message) else . end'
}
visit() { webdriver /url '{url: $url}' --arg url "$1" >/dev/null; }
evaluate() { webdriver /execute/sync '{script: "return \($code)", args: []}' --arg code "$1" | jq -r .; }
devtools() { webdriver /goog/cdp/execute "{cmd: \"$1\", params: $2}"; }
element() { webdriver /element '{using: "css selector", value: $css}' --arg css "$1" | jq -er '.[]'; }
click() { webdriver "/element/$(element "$1")/click" '{}' >/dev/null; }
# press CSS KEYS: the keys are a JSON string's content; \uE007 is Enter.
press() { webdriver "/element/$(element "$1")/value" "{text: \"$2\"}" >/dev/null; }
# page_text CSS
page_text() { evaluate "[...document.querySelectorAll('$1')].map((e) => e.textContent).join('\\n')"; }
# page_has CSS TEXT
page_has() { page_text "$1" | tee /dev/stderr | grep -F -- "$2" >/dev/null; }

# screen WIDTH HEIGHT light|dark
screen() {
  devtools Emulation.setDeviceMetricsOverride "{width: $1, height: $2, deviceScaleFactor: 1, mobile: false}" >/dev/null
  devtools Emulation.setEmulatedMedia "{features: [{name: \"prefers-color-scheme\", value: \"$3\"}]}" >/dev/null
}
# screenshot NAME: to .build/screenshots.
screenshot() {
  mkdir -p "$E2E/../../.build/screenshots"
  devtools Page.captureScreenshot '{}' | jq -r .data | base64 -d >"$E2E/../../.build/screenshots/$1.png"
}
