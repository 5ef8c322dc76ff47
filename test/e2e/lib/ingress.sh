# shellcheck shell=bash disable=SC2154
# The ingress with the real Traefik, and Pebble and a DNS server on one of the test's hosts.
# The functions that ask a manager need `api` of probes.sh.
#
#   load_traefik h1 h2             under the name of the default image
#   acme_up ca h1 [LIFETIME]       on the host ca, where every name resolves to h1
#   enable_ingress [OPTIONS...]
#   fetch ca h2 app.example.com [PATH [CURL-OPTIONS...]]
use fleet programs

# address_of HOST: an address is printed as it is.
address_of() { cat "$FLEET/$FABRIC-$1/address" 2>/dev/null || echo "$1"; }

ipv6_of() { address_of "$1" | sed 's/.*\./fd00:250::/'; }
# add_ipv6 HOST...: until they reboot.
add_ipv6() {
  local host
  for host in "$@"; do on "$host" ip address add "$(ipv6_of "$host")/64" dev eth0 nodad; done
}

# load_traefik HOST...: straight into containerd, since a debug build is slow to pass on 100 MB.
load_traefik() {
  local host image
  image=$(traefik_image) || return 1
  for host in "$@"; do c "$host" images import "$image" || return 1; done
}

# acme_up HOST TARGET [SECONDS]: Pebble logs to $log/pebble.log, and issues certificates of that lifetime.
# The DNS server is $ACME_DNS. Both end with their host.
acme_up() {
  local address pebble
  address=$(address_of "$1")
  pebble=$(program pebble) || return 1
  ACME_HOST=$1
  ACME_SERVER=https://$address:14000/dir
  ACME_DNS=$address:53
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pebble -addext "subjectAltName=IP:$address" \
    -keyout "$MACHINE/pebble.key" -out "$MACHINE/pebble.crt" 2>/dev/null
  jq -n --arg at "$MACHINE/pebble" --argjson lifetime "${3:-7776000}" '{pebble: {listenAddress: ":14000",
    managementListenAddress: ":15000", certificate: "\($at).crt", privateKey: "\($at).key", httpPort: 80, tlsPort: 443,
    certificateValidityPeriod: $lifetime}}' >"$MACHINE/pebble.json"
  on "$1" "$pebble-challtestsrv" -dns01 "$ACME_DNS" -management "$address:8055" -http01 '' -https01 '' -tlsalpn01 '' \
    -defaultIPv4 "$(address_of "$2")" -defaultIPv6 '' >"$log/dns.log" 2>&1 &
  disown
  on "$1" env PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0 "$pebble" \
    -config "$MACHINE/pebble.json" -dnsserver "$ACME_DNS" >"$log/pebble.log" 2>&1 &
  disown
  eventually 60 on "$1" curl -fsS --cacert "$MACHINE/pebble.crt" "https://$address:15000/roots/0" -o "$MACHINE/root.pem"
}

# dns_control PATH JSON: a call of the DNS server's management API.
dns_control() { on "$ACME_HOST" curl -fsS -d "$2" "http://$(address_of "$ACME_HOST"):8055/$1"; }

# dns_points NAME TARGET
dns_points() {
  dns_control clear-a "{\"host\": \"$1\"}" &&
    dns_control add-a "{\"host\": \"$1\", \"addresses\": [\"$(address_of "$2")\"]}"
}

# The number of certificates that Pebble has issued.
issued() { grep -c 'Issued certificate' "$log/pebble.log" || true; }

enable_ingress() {
  api ingress enable --email admin@example.com --acme-server "${ACME_SERVER:?call acme_up first}" \
    --acme-ca "$MACHINE/pebble.crt" "$@"
}

# trust_cluster_ca: from now on `fetch` trusts the cluster's authority for private names, in place of Pebble.
trust_cluster_ca() { api certificate ca >"$MACHINE/root.pem"; }

# fetch FROM TARGET NAME [PATH [CURL-OPTIONS...]]: over HTTPS, trusting only Pebble.
fetch() {
  on "$1" curl -fsS -m 15 --cacert "$MACHINE/root.pem" --resolve "$3:443:$(address_of "$2")" \
    "https://$3${4:-/cgi-bin/whoami}" "${@:5}"
}

# proxy_health FROM TARGET
proxy_health() { on "$1" curl -fsS -m 5 "http://$(address_of "$2")/.well-known/warren/health"; }
proxy_is_healthy() { equal "$(proxy_health "$@")" OK; }

# ingress_host NAME FILTER: the jq filter holds for that row of `ingress list`.
ingress_host() {
  api ingress list -o json | tee /dev/stderr | jq -e --arg name "$1" "any(.[]; .name == \$name and ($2))" >/dev/null
}

# echo_service NAME OPTIONS...: echo-server.sh on port 8000. It does not end its requests when it is stopped.
echo_service() {
  service "$1" --stop-timeout 0s --readiness tcp://:8000 --readiness-start-period 60s "${@:2}" -- \
    nc -ll -p 8000 -e sh -c "$(cat "$E2E/helpers/echo-server.sh")"
}

# start_requests FETCH-ARGUMENTS..., once or more, then stop_requests: there were some, and none failed.
request_pids=()
start_requests() {
  [ ${#request_pids[@]} -gt 0 ] || rm -f "$log"/{requests,stop-requests}
  until [ -e "$log/stop-requests" ] || [ ! -d "$log" ]; do
    fetch "$@" || echo "FAILED at $(date +%T): $*"
    sleep 0.1
  done >>"$log/requests" 2>&1 &
  request_pids+=($!)
}
stop_requests() {
  touch "$log/stop-requests"
  wait "${request_pids[@]}"
  request_pids=()
  [ -s "$log/requests" ] && ! grep -B1 FAILED "$log/requests"
}
