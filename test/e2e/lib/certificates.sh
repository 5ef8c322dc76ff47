# shellcheck shell=bash disable=SC2034,SC2154
# What the scenarios about certificates share.
use fleet probes programs ingress

# site_up LIFETIME h1 [HOST...]: managers with the ingress, and the service web on h1 as app.example.com.
# Pebble and the clients are on the host ca.
site_up() {
  local host
  fleet_up "${@:2}" ca
  API=h1
  require "a cluster begins" starts h1 cluster init --node-id h1
  for host in "${@:3}"; do
    require "$host joins" starts "$host" manager join --leader h1:8080 --node-id "$host" \
      --token "$(api cluster join-token manager -q)"
  done
  load_image h1 >/dev/null
  require "Traefik is loaded" load_traefik "${@:2}"
  require "Pebble runs" acme_up ca h1 "$1"
  check "a service has a name" service web --https app.example.com:80 --constraint node.id==h1
  check "the ingress is enabled" enable_ingress
  check "the name gets a certificate" eventually 120 fetch ca h1 app.example.com
}

# certificate NAME FILTER: the jq filter holds for that row of `certificate list`.
certificate() {
  local list
  list=$(api certificate list -o json) && echo "$list" &&
    jq -e --arg name "$1" "any(.[]; .name == \$name and ($2))" <<<"$list"
}

# condition NAME WORDS: `status` has a condition of that certificate with these words.
condition() {
  local status
  status=$(api status -o json) || true
  echo "$status"
  jq -en --arg name "$1" --arg words "$2" \
    'input | any(.conditions[]?; .subject.name == $name and (.summary | contains($words)))' <<<"$status"
}

# serial HOST NAME: of the certificate that the proxy presents.
serial() {
  on ca openssl s_client -connect "$1:443" -servername "$2" </dev/null 2>/dev/null | openssl x509 -noout -serial
}
# presents HOST NAME SERIAL
presents() { equal "$(serial "$1" "$2")" "$3"; }
# is_trusted HOST NAME: whether or not the name has a route.
is_trusted() { fetch ca "$1" "$2" / --no-fail -o /dev/null; }
# lego_order HOST: the pid of a lego that has an order.
lego_order() { on "$1" pgrep -f '^/usr/bin/lego .*--domains'; }
