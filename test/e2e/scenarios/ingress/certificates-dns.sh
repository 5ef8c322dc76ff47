# shellcheck shell=bash disable=SC2034,SC2154
# A wildcard certificate is ordered through a DNS provider and renewed, and another is imported. It needs no Traefik.
use certificates
fleet_up h1 ca
API=h1
require "Pebble runs" acme_up ca h1
on ca python3 "$E2E/helpers/dns_provider.py" 8056 "http://$(address_of ca):8055" s3cret >"$log/provider.log" 2>&1 &
disown
require "a cluster begins" starts h1 cluster init --node-id h1
check "the ingress is enabled, with no image for its proxy" enable_ingress --image localhost/absent:1 --detach
check "a DNS provider listens" eventually 30 on ca bash -c ': </dev/tcp/127.0.0.1/8056'
check "a secret has its login" \
  api secret create dns - < <(printf 'HTTPREQ_%s\n' ENDPOINT=http://ca:8056 USERNAME=me PASSWORD=s3cret)
check "a wildcard is ordered" \
  api certificate add '*.example.com' --dns httpreq --secret dns --dns-resolver "$ACME_DNS" --skip-propagation-check
check "it is valid" certificate '*.example.com' '.state == "valid"'
check "it is renewed" api certificate renew '*.example.com'
check "with a second order" equal "$(issued)" 2

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=own \
  -addext subjectAltName=DNS:own.test -keyout "$log/own.key" -out "$log/own.crt" 2>/dev/null
check "a certificate is imported" api certificate import --cert "$log/own.crt" --key "$log/own.key"
check "it is valid" certificate own.test '.state == "valid"'
