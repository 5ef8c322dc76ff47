#!/usr/bin/env bash
# ingress.sh WARREN: the ingress on one machine made of namespaces, each figure beside a reference from the same run.
# Needs root, micromamba and "dependencies.sh bench".
# shellcheck disable=SC2016 # Traefik's quotes
set -euo pipefail
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "$1")
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE API=h1
for library in machine lib fleet probes programs ingress; do
  # shellcheck source=/dev/null
  source "$E2E/$library.sh"
done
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
  printf '{"http": {"routers": {"app": {"rule": "PathPrefix(`/`)", "service": "app"}},
    "services": {"app": {"loadBalancer": {"servers": [{"url": "http://%s:8080"}]}}}}}' \
    "$(addresses app)" >"$MACHINE/hand.yaml"
  api config create hand "$MACHINE/hand.yaml"
  api service create hand --image "$(traefik_name)" --publish 81:80 --config hand,target=/hand.yaml -- \
    --providers.file.filename=/hand.yaml
  echo_service sink --https sink.lan:8000
  api ingress enable --email admin@example.com --acme-server https://127.0.0.1:1/dir
}

requests() {
  on client curl -fsS -H 'Host: app.lan' "http://h1:$1/ping" >/dev/null
  on client ab -q -k -c 8 -n 10000 -H 'Host: app.lan' "http://h1:$1/ping" | awk '/^Requests per second/ { print $4 }'
}
ingress_requests() { requests 80; }
hand_requests() { requests 81; }
upload() {
  on client curl -kfsS -o /dev/null -w '%{time_total}' --resolve "sink.lan:443:$(address_of h1)" -H Expect: \
    -T "$MACHINE/upload" "$1" https://sink.lan/up
}
http2_upload() { upload --http2; }
http1_upload() { upload --http1.1; }

cluster_up >/dev/null
head -c 200M /dev/zero >"$MACHINE/upload"
compare "requests a second, against a Traefik with keep-alive" ingress_requests hand_requests
compare "seconds to upload 200 MB over HTTP/2, against HTTP/1.1" http2_upload http1_upload
