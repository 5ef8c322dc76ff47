# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# The ingress commands, https and labels, with the real Traefik.
use fleet probes ingress
fleet_up h1 h2 ca
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "h2 joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
load_image h1 h2 >/dev/null
require "Traefik is loaded" load_traefik h1 h2
require "Pebble runs" acme_up ca h2
deploy() { cat >"$MACHINE/$1.yaml" && api stack deploy -c "$MACHINE/$1.yaml" "$1"; }
tasks() { running "$1" '[.[] | "\(.id).\(.status.attempt)"] | sort | join(" ")'; }
# has_status CODE NAME [PATH]: whatever its certificate.
has_status() { equal "$(fetch ca h1 "$2" "${3:-/}" -k -o /dev/null -w '%{http_code}')" "$1"; }

echo "  -- enabling"
check "https warns while the ingress is off" says 'the ingress is off' deploy shop <<END
services:
  web:
    image: web:demo
    stop_grace_period: 0s
    networks: [back]
    deploy: {placement: {constraints: [node.id==h2]}}
    x-warren: {https: [Shop.Example.com, '*.shop.example.com']}
  db: {image: 'web:demo', stop_grace_period: 0s, networks: [back]}
networks: {back: {internal: true}}
END
shop=$(tasks shop_web)
check "the email address is required" refuses 2 --email api ingress enable --acme-server "$ACME_SERVER"
check "a service has port 80" service old --publish 80:80 --constraint node.id==h2
check "enable names it" refuses 4 'service old publishes on h2' enable_ingress
check "enable works on the other node" enable_ingress --constraint node.id==h1
check "the service is deleted" api service delete old
on h2 busybox httpd -f -p 443 -h "$log" &
disown
eventually 10 on h2 bash -c ': </dev/tcp/127.0.0.1/443'
check "the constraint is removed" api ingress enable --no-constraints --detach
check "list names a program that has port 443" eventually 90 says 'in use by busybox' api ingress list
on h2 kill "$(on h2 ss -Hltnp 'sport = 443' | sed 's/.*pid=\([0-9]*\).*/\1/')"
check "without it, enable succeeds" eventually 90 api ingress enable
check "and has kept the other settings" \
  equal "$(api ingress config -o json | jq -r .settings.acmeServer)" "$ACME_SERVER"
for host in h1 h2; do check "$host answers the health path" eventually 60 proxy_is_healthy ca $host; done
proxies=$(tasks warren-ingress_proxy)
check "the printed stack is the one that runs" says 'Service unchanged' deploy warren-ingress < <(api ingress config)
check "the proxy has no privileges" equal "$(on h1 sh -c 'grep -E "^(Uid|CapEff)" /proc/$(pidof -s traefik)/status' |
  awk '{ print $2 }' | xargs)" '65532 0000000000000000'

echo "  -- https"
check "a service with --https" echo_service app --https app.example.com:8000 --replicas 2
for host in h1 h2; do
  check "$host serves it, with the client's address" \
    eventually 120 says " $(address_of ca) " fetch ca $host app.example.com
done
check "list has its certificate" \
  ingress_host app.example.com '.service == "app" and .certificateExpiresAt and (.problem // "") == ""'
check "an internal network is reached, on the image's port" eventually 30 has_status 200 shop.example.com
check "a wildcard takes one label" has_status 200 a.shop.example.com
check "and not two" has_status 404 a.b.shop.example.com
check "the stack reaches its own database" reaches h2 shop_web db
check "the proxy does not" cannot_connect reaches h1 warren-ingress_proxy "$(addresses shop_db)"
check "two published services do not reach each other" cannot_connect reaches h2 app "$(addresses shop_web)"
check "a published service reaches the outside" inside h2 app bash -c ": </dev/tcp/$(address_of ca)/8055"
check "unless it is internal" cannot_open_tcp inside h2 shop_web timeout 5 bash -c ": </dev/tcp/$(address_of ca)/8055"
check "a second claim is refused" refuses 4 'service app has it' service thief --https APP.example.com
check "also in an update" refuses 4 'service app has it' api service update shop_db --https-add app.example.com
check "a service with the host's network" \
  echo_service agent --network host --constraint node.id==h2 --https agent.example.com:8000
for host in h1 h2; do check "is served by $host" eventually 60 fetch ca $host agent.example.com; done
check "a service whose port is not known yet" service idle --replicas 0 --https idle.example.com
check "answers 503" eventually 30 has_status 503 idle.example.com
check "and list says why" ingress_host idle.example.com '.problem | test("no ready task")'

echo "  -- labels"
check "a stack with labels for another Traefik" deploy blog <<'END'
services:
  web:
    image: web:demo
    hostname: blog
    stop_grace_period: 0s
    labels:
      - traefik.enable=true
      - traefik.docker.network=proxy
      - traefik.http.routers.plain.rule=Host(`blog.example.com`)
      - traefik.http.routers.plain.entrypoints=http
      - traefik.http.routers.plain.middlewares=redirect@file
      - traefik.http.routers.blog.rule=Host(`blog.example.com`, `www.example.com`)
      - traefik.http.routers.blog.entryPoints=https
      - traefik.http.routers.blog.tls.certResolver=letsencrypt
      - traefik.http.routers.part.rule=Host(`app.example.com`) && PathPrefix(`/blog`)
      - traefik.http.routers.part.middlewares=strip@docker,mark
      - traefik.http.routers.admin.rule=Host(`admin.example.com`)
      - traefik.http.routers.admin.entrypoints=private
      - traefik.http.middlewares.strip.stripprefix.prefixes=/blog
  middleware:
    image: web:demo
    deploy: {replicas: 0}
    labels: [traefik.enable=true, 'traefik.http.middlewares.mark.headers.customResponseHeaders.X-Mark={{ text }}']
END
for name in blog www; do
  check "$name is served with a certificate" eventually 120 says blog fetch ca h1 $name.example.com
done
check "a router takes a path of another service's name" equal "$(fetch ca h1 app.example.com /blog/cgi-bin/whoami)" blog
check "with another service's middleware" says '{{ text }}' fetch ca h1 app.example.com /blog/ -i
check "a private entry point stays private" has_status 404 admin.example.com
check "and list says so" ingress_host admin.example.com '.problem | test("entry point")'
check "no service is served under its own name" has_status 404 blog-middleware
check "a service gets a label that Traefik rejects" api service update shop_db --label-add traefik.enable=true \
  --label-add traefik.http.routers.bad.nonsense=1
check "a name is removed" api service update agent --https-rm agent.example.com
check "and is no longer served" eventually 30 has_status 404 agent.example.com
check "the others still are" fetch ca h1 blog.example.com
router=traefik.http.routers.locked
check "https takes a middleware, without a rule or traefik.enable" service locked --https locked.example.com:80 \
  --label $router.middlewares=lock --label traefik.http.middlewares.lock.basicauth.users=user:none
check "which guards the name" eventually 30 has_status 401 locked.example.com
check "the router gets a path" \
  api service update locked --label-add $router'.rule=Host(`locked.example.com`) && PathPrefix(`/cgi-bin`)'
check "the rest is open" eventually 30 has_status 200 locked.example.com
check "and the path is not" has_status 401 locked.example.com /cgi-bin/whoami
check "a misspelt label is reported" says spelling api service update locked --label-add $router.middleware=x
check "and does not open the path" eventually 30 has_status 404 locked.example.com /cgi-bin/whoami
check "no proxy or service was restarted" equal "$(tasks warren-ingress_proxy) $(tasks shop_web)" "$proxies $shop"

check "a redirection of the health path is refused" refuses 2 'health check' deploy warren-ingress \
  < <(api ingress config | sed '/command:/a\      - --entrypoints.web.http.redirections.entrypoint.to=websecure')
port='{target: 443, published: 443, protocol: udp, mode: host}'
check "the proxy gets a port" deploy warren-ingress < <(api ingress config | sed "/ports:/a\\      - $port")
check "which its printed stack keeps" says 'Service unchanged' deploy warren-ingress < <(api ingress config)

echo "  -- disabling"
check "the proxy cannot be deleted alone" refuses 1 'ingress disable' api service delete warren-ingress_proxy
serial() { fetch ca h1 app.example.com / -o /dev/null -w '%{certs}' | grep -m1 Serial; }
before=$(serial)
check "disable" api ingress disable
check "closes the ports" cannot_connect proxy_health ca h2
check "and takes the keys from the nodes" \
  eventually 10 finds_nothing on h2 grep -rl 'PRIVATE KEY' /run/warren/warren0.ingress
check "enable again" enable_ingress
check "serves the same certificate at once" equal "$(serial)" "${before:-none}"
check "deleting the stack" api stack delete warren-ingress
check "disables the ingress" ingress_host app.example.com '.problem | test("ingress is off")'
