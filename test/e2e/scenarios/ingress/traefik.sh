# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# The examples of docs/guides/own-traefik.md with the real Traefik and an ACME server; Traefik's other providers;
# Prometheus; the Docker CLI.
use fleet probes
fleet_up h1 h2 h3
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
token=$(api cluster join-token worker -q)
for host in h2 h3; do require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"; done
load_image h2 h3 >/dev/null
for version in 2 3; do
  image=$(pack_traefik traefik$version traefik:v$version '["/traefik","--global.checkNewVersion=false"]')
  require "Traefik $version is loaded" api image load "$image" --node h2 --timeout 5m
done
address_of() { on h1 getent ahostsv4 "$1" | awk '{ print $1; exit }'; }
h1=$(address_of h1) h2=$(address_of h2) h3=$(address_of h3)

echo "  -- the guide"
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pebble -addext "subjectAltName=IP:$h1" -keyout "$MACHINE/pebble.key" \
  -out "$MACHINE/pebble.crt" 2>/dev/null
jq -n --arg at "$MACHINE/pebble" '{pebble: {listenAddress: ":14000", managementListenAddress: ":15000", certificate: "\($at).crt",
  privateKey: "\($at).key", httpPort: 80, tlsPort: 443}}' >"$MACHINE/pebble.json"
pebble=$(program pebble)
on h1 "$pebble-challtestsrv" -dns01 127.0.0.1:8053 -management 127.0.0.1:8055 -http01 '' -https01 '' -tlsalpn01 '' \
  -defaultIPv4 "$h3" -defaultIPv6 '' >"$log/dns.log" 2>&1 &
on h1 env PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 "$pebble" -config "$MACHINE/pebble.json" -dnsserver 127.0.0.1:8053 \
  >"$log/pebble.log" 2>&1 &
disown -a
eventually 20 on h1 curl -fsS --cacert "$MACHINE/pebble.crt" "https://$h1:15000/roots/0" -o "$MACHINE/root.pem"
cat >"$MACHINE/test.yaml" <<END
services:
  traefik:
    environment: {LEGO_CA_CERTIFICATES: /pebble.crt}
    configs: [pebble.crt]
    deploy: {placement: {constraints: [node.id==h2]}}
configs: {pebble.crt: {file: $MACHINE/pebble.crt}}
END
examples=$E2E/../../examples
proxy() {
  on h1 env ACME_EMAIL=a@example.com "ACME_SERVER=https://$h1:14000/dir" "$WARREN" stack deploy -c "$examples/traefik/compose.yaml" -c "$MACHINE/test.yaml"
}
https() { on h1 curl -fsS -m 5 --cacert "$MACHINE/root.pem" --resolve "app.example.com:443:$h2" https://app.example.com/cgi-bin/whoami; }
# reaches_both COMMAND...
reaches_both() { equal "$(for _ in 1 2 3 4 5 6; do "$@"; done | sort -u | wc -l)" 2; }
# loses_nothing SERVICE COMMAND...: it succeeds all through a rolling update.
loses_nothing() {
  local updater requests=0 lost=0
  api service update "$1" --force --update-monitor 1s >/dev/null 2>&1 &
  updater=$!
  while kill -0 $updater 2>/dev/null; do
    requests=$((requests + 1))
    "${@:2}" >/dev/null || lost=$((lost + 1))
  done
  wait $updater && [ $requests -gt 20 ] && equal "$lost of $requests" "0 of $requests"
}
orders() { grep -c 'Issued certificate' "$log/pebble.log"; }

check "the proxy deploys" proxy
check "the application deploys" on h1 env IMAGE=web:demo "$WARREN" stack deploy -c "$examples/app/compose.yaml"
check "it is served with a certificate from the ACME server" eventually 90 https
check "by replicas on both nodes" eventually 10 reaches_both https
api service update app_web --stop-timeout 0s --detach >/dev/null
api service update app_web >/dev/null 2>&1
check "a rolling update loses no request" loses_nothing app_web https
check "the proxy is deleted and deployed again" api stack rm traefik
proxy >/dev/null 2>&1
check "it serves" eventually 30 https
check "with the certificate from its volume" equal "$(orders)" 1

echo "  -- other providers, without retries"
check "a service with labels" service plain --network proxy --replicas 2 --stop-timeout 0s --readiness tcp://:80 --label traefik.enable=true \
  --label 'traefik.http.routers.plain.rule=Host(`plain.test`)' --label traefik.http.services.plain.loadbalancer.server.port=80
# Without a default certificate Traefik makes an RSA key at each change, which takes up to 4 s on a busy machine.
jq -n --rawfile certFile "$MACHINE/pebble.crt" --rawfile keyFile "$MACHINE/pebble.key" \
  '{tls: {stores: {default: {defaultCertificate: {$certFile, $keyFile}}}}}' >"$MACHINE/tls.yaml"
check "a default certificate" api config create tls "$MACHINE/tls.yaml"
port=8000
http() { on h1 curl -fsS -m 5 -H 'Host: plain.test' "http://h2:$port/cgi-bin/whoami"; }
for provider in 'v3 swarm.refreshSeconds=1' 'v3 docker' 'v2 docker.swarmMode --providers.docker.swarmModeRefreshSeconds=1' 'v2 docker'; do
  port=$((port + 1))
  # shellcheck disable=SC2086 # the provider is several words
  api service create other --image "traefik:${provider%% *}" --docker-api --network proxy --constraint node.id==h2 --publish $port:80 \
    --stop-timeout 0s --config tls,target=/tls.yaml -- --entrypoints.web.address=:80 \
    --providers.file.filename=/tls.yaml --providers.providersThrottleDuration=500ms \
    --providers.${provider#* } >/dev/null 2>&1
  check "$provider reaches both replicas" eventually 30 reaches_both http
  check "and loses no request in an update" loses_nothing plain http
  api service delete other >/dev/null 2>&1
done

echo "  -- the administrators' socket"
docker_cli=$(program docker)
docker() { on h1 "$docker_cli" -H unix:///run/warren/docker.sock "$@"; }
check "docker service ls" grep -E 'app_web +replicated +2/2 +web:demo' <(docker service ls)
check "docker service ps" grep -E 'app_web.2 +web:demo +h[23] +Running +Running' <(docker service ps app_web)
check "docker node ls" grep -E 'h1 \* +h1 +Ready +Drain +Reachable' <(docker node ls)
check "docker stack ls" grep -E '^app +1' <(docker stack ls)
check "docker ps" grep -E 'traefik:v3.*Up.*443->443/tcp.*traefik_traefik.1' <(docker ps)
check "a write says why it is refused" refuses 1 'read-only' docker service rm plain
jq -n '{scrape_configs: [("tasks", "services", "nodes") |
  {job_name: ., scrape_interval: "1h", dockerswarm_sd_configs: [{host: "unix:///run/warren/docker.sock", role: .}]}]}' >"$MACHINE/prometheus.yml"
prometheus=$(program prometheus)
on h1 "$prometheus" --config.file "$MACHINE/prometheus.yml" --storage.tsdb.path "$MACHINE/tsdb" \
  --web.listen-address 127.0.0.1:9099 >"$log/prometheus.log" 2>&1 &
disown
has_targets() {
  on h1 curl -fsS 127.0.0.1:9099/api/v1/targets | jq -r '.data.activeTargets[].discoveredLabels.__address__' >"$log/targets"
  for address in $(addresses app_web) "$(virtual_ip app_web)" "$h3"; do grep "^$address:" "$log/targets" || return 1; done
}
check "Prometheus finds tasks, services and nodes" eventually 30 has_targets
