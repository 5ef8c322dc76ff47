# shellcheck shell=bash disable=SC2034,SC2154
# The ingress at a floating address serves a name with a certificate from an ACME server, also after a power cut.
use floating-address
# Debian has neither Traefik nor micromamba. CI must not pass without this scenario.
if [ -z "${CI:-}" ] && ! can_get_traefik; then
  echo "  SKIP  the ingress and the floating address are not tested: install micromamba, which gets Traefik"
  return
fi
lan_up h1 h2
if [ "${keepalived_version:-}" = current ]; then require "the current keepalived" use_current_keepalived h1 h2; fi
require "a cluster begins" starts h1 cluster init --node-id h1
require "h2 joins" joins h2
require "Traefik is loaded" load_traefik h1 h2
require "and the application" load_image h1 h2
check "a service has a name" service web --mode global --https app.example.com:80
check "the ingress is enabled" enable_ingress --address "$FLOATING"
serves() { says web-h fetch ca "$1" app.example.com; }
for target in "$FLOATING" h1 h2; do
  check "$target serves it with a trusted certificate" eventually 120 serves "$target"
done
check "the list has the certificate" ingress_host app.example.com '.service == "web" and .certificateExpiresAt'
check "HTTP redirects" \
  equal "$(on ca curl -s -o /dev/null -w '%{redirect_url}' -H 'Host: app.example.com' 'h1/a?b=c')" \
  'https://app.example.com/a?b=c'
# shellcheck disable=SC2016 # Traefik's quotes
check "the service gets Traefik's labels" api service update web --label-add traefik.enable=true \
  --label-add 'traefik.http.routers.web.rule=Host(`label.example.com`)'
check "and that name is served too" eventually 120 says web-h fetch ca "$FLOATING" label.example.com

has_holder_and_backup() {
  holder=$(holders)
  if [ "$holder" = h1 ]; then backup=h2; else backup=h1; fi
  reports "$holder" "$backup"
}
check "one node holds the address, and the other is its backup" eventually 60 has_holder_and_backup
fleet_cut "$holder"
fleet_power_off "$holder"
check "after a power cut the other holds it" eventually 60 is_on "$backup" 5
check "and serves the name" eventually 60 says "web-$backup" fetch ca "$FLOATING" app.example.com
check "each name was issued once" equal "$(issued)" 2
