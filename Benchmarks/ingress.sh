#!/usr/bin/env bash
# ingress.sh WARREN: the ingress on one machine made of namespaces, each figure beside a reference from the same run.
# Needs root, micromamba and "dependencies.sh bench".
# shellcheck disable=SC2016 # Traefik's quotes
set -euo pipefail
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "$1")
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE API=h1
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
use fleet probes programs ingress
# shellcheck source=/dev/null
source "$E2E/../../Benchmarks/compare.sh"
trap 'fleet_down; rm -rf "$MACHINE"' EXIT
"$E2E/../../scripts/web-image.sh" "$MACHINE/web.tar"

# The application is Traefik's own ping. The reference is a Traefik with its default keep-alive, set up by hand.
cluster_up() {
  fleet_up h1 client
  starts h1 cluster init --node-id h1
  load_traefik h1
  load_image h1
  api service create app --image "$(traefik_name)" --http app.lan:8080 -- --ping
  echo_service sink --https sink.lan:8000
  printf '{"http": {"routers": {"app": {"rule": "PathPrefix(`/`)", "service": "app"},
      "sink": {"rule": "PathPrefix(`/`)", "service": "sink", "tls": {}}},
    "services": {"app": {"loadBalancer": {"servers": [{"url": "http://%s:8080"}]}},
      "sink": {"loadBalancer": {"servers": [{"url": "http://%s:8000"}]}}}}}' \
    "$(addresses app)" "$(addresses sink)" >"$MACHINE/hand.yaml"
  api config create hand "$MACHINE/hand.yaml"
  api service create hand --image "$(traefik_name)" --publish 81:80 --config hand,target=/hand.yaml -- \
    --providers.file.filename=/hand.yaml
  api ingress enable --email admin@example.com --acme-server https://127.0.0.1:1/dir
}

requests() {
  on client curl -fsS -H 'Host: app.lan' "http://h1:$1/ping" >/dev/null
  on client ab -q -k -c 8 -n 10000 -H 'Host: app.lan' "http://h1:$1/ping" | awk '/^Requests per second/ { print $4 }'
}
ingress_requests() { requests 80; }
hand_requests() { requests 81; }
# upload PROTOCOL PORT: prints seconds. curl 7.88 would spin while HTTP/2's window is full, and so take a core from the
# proxy and the application.
upload() {
  local microseconds
  rm -f "$MACHINE/upload.log"
  on client h2load --npn-list "$1" --data "$MACHINE/upload" --log-file "$MACHINE/upload.log" \
    --connect-to "$(address_of h1):$2" https://sink.lan/up >/dev/null
  microseconds=$(awk '$2 == 200 { print $3 }' "$MACHINE/upload.log" | grep .) &&
    awk "BEGIN { print $microseconds / 1e6 }"
}
http2_upload() { upload h2 443; }
http1_upload() { upload http/1.1 443; }
hand_upload() { upload h2 81; }

cluster_up >/dev/null
head -c 200M /dev/zero >"$MACHINE/upload"
compare "requests a second, against a Traefik with keep-alive" ingress_requests hand_requests
compare "seconds to upload 200 MB over HTTP/2, against HTTP/1.1" http2_upload http1_upload
compare "the same over HTTP/2, against a Traefik set up by hand" http2_upload hand_upload
