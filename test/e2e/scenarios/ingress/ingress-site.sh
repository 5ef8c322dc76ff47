# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# A site without internet: private names, plain HTTP, gRPC, IPv6, and a proxy in front. The client is the host laptop.
use fleet probes ingress
if [ -z "${CI:-}" ] && ! can_get_traefik; then
  echo "  SKIP  the ingress is not tested: install micromamba, which gets Traefik"
  return
fi
fleet_up h1 laptop
API=h1
add_ipv6 h1 laptop
require "a cluster begins" starts h1 cluster init --node-id h1
require "Traefik is loaded" load_traefik h1
require "and the application" load_image h1
# Traefik serves HTTP/2 without TLS too, and logs the protocol of each request.
check "a service speaks gRPC's protocol" api service create rpc --image "$(traefik_name)" --https rpc.lan:8080 \
  --grpc true --detach -- --accesslog --entrypoints.rpc.address=:8080
check "a service has private names and a port" \
  echo_service web --https nas.lan:8000 --https nas:8000 --http plain.lan:8000 --publish 8088:8000
check "the ingress is enabled" api ingress enable --email admin@example.com --trusted-proxy 10.250.0.12 \
  --trusted-proxy 127.0.0.1 --acme-server https://127.0.0.1:1/dir
check "the cluster has an authority" eventually 30 trust_cluster_ca
for name in nas.lan nas; do
  check "a client that trusts it gets https://$name" eventually 30 says 10.250.0.12 fetch laptop h1 $name
done
check "status has no complaint about them" eventually 30 api status
get() { on "$1" curl -gsS --noproxy '*' -m 10 "${@:2}"; }
check "a name is served over plain HTTP" says '10.250.0.12 /a' get laptop -H 'Host: plain.lan' http://h1/a
check "the dashboard gets a name" api dashboard enable --host warren.lan
check "which leads to its port" eventually 30 says https://warren.lan:24780/ fetch laptop h1 warren.lan / -w '%{redirect_url}'
speaks_http2() { fetch laptop h1 rpc.lan /call || true && says '/call HTTP/2.0' api service logs rpc; }
check "gRPC reaches its service over HTTP/2" eventually 30 speaks_http2

hash=$(openssl passwd -apr1 sesame)
check "a name gets a redirect from www and a password" api service update web --https-add www.nas.lan:8000 \
  --http-rm plain.lan --label-add traefik.http.routers.site.middlewares=bare,login \
  --label-add 'traefik.http.middlewares.bare.redirectregex.regex=^https?://www\.(.*)' \
  --label-add 'traefik.http.middlewares.bare.redirectregex.replacement=https://${1}' \
  --label-add "traefik.http.middlewares.login.basicauth.users=alice:$hash"
check "www redirects" eventually 20 says https://nas.lan/e fetch laptop h1 www.nas.lan /e -w '%{redirect_url}'
check "also behind a trusted proxy" says https://nas.lan/e \
  get laptop -H 'Host: www.nas.lan' -H 'X-Forwarded-Proto: https' -w '%{redirect_url}' http://h1/e
check "a request without the password is refused" refuses 22 401 fetch laptop h1 nas.lan
check "one with it is served" says /f fetch laptop h1 nas.lan /f -u alice:sesame
check "the password is removed" api service update web --label-rm traefik.http.routers.site.middlewares
check "and no longer asked for" eventually 20 fetch laptop h1 nas.lan

echo "  -- behind a proxy"
forwarded=(-H 'Host: nas.lan' -H 'X-Forwarded-Proto: https' -H 'X-Forwarded-For: 192.168.2.7' -w '%{http_code}')
check "a trusted one is served on port 80, and names the client" \
  eventually 20 says 192.168.2.7 get laptop "${forwarded[@]}" http://h1/
for address in 127.0.0.1 '[::1]'; do
  check "so is a tunnel on the node, at $address" says 192.168.2.7 get h1 "${forwarded[@]}" "http://$address/"
done
check "any other is redirected" says 301 get laptop "${forwarded[@]}" "http://[$(ipv6_of h1)]/"
check "a public client behind it gets no private name" says private-client \
  get laptop -H 'X-Forwarded-For: 10.0.0.1, 192.0.2.7' "${forwarded[@]:0:4}" http://h1/
on laptop ip address add 203.0.113.9/32 dev eth0
on h1 ip route add 203.0.113.9 dev eth0
check "nor does one that comes directly" refuses 22 403 fetch laptop h1 nas.lan / --interface 203.0.113.9
check "the challenge is served on port 443" says 'no such challenge' \
  get laptop -k https://h1/.well-known/acme-challenge/.

echo "  -- IPv6"
check "the ingress sees the client's address" says "$(ipv6_of laptop) " fetch laptop "[$(ipv6_of h1)]" nas.lan
check "a published port answers" says /b get laptop "http://[$(ipv6_of h1)]:8088/b"
check "to a client that is not private" eval 'on h1 conntrack -L -p tcp --dport 8088 | grep " dst=240\."'
on h1 iptables -A FORWARD ! -s 192.0.2.7 -p tcp -m conntrack --ctorigdstport 8088 --ctdir ORIGINAL -j REJECT
check "a forward rule for some clients only holds" gets_no_answer get laptop "http://[$(ipv6_of h1)]:8088/b"
check "the port answers at ::1" says /c get h1 'http://[::1]:8088/c'
on h1 iptables -F FORWARD
head -c 20M /dev/urandom >"$MACHINE/upload"
check "an upload arrives whole" says 20971520 \
  fetch laptop "[$(ipv6_of h1)]" nas.lan /up --data-binary "@$MACHINE/upload" -H Expect:
check "an address that the node lacks is named" refuses 6 'does not have that address' \
  service lost --publish '[fd00:999::1]:8089:80' --timeout 10s
api service delete lost >/dev/null
check "the daemon stops" ends TERM h1
check "and IPv6 is still served" says /d fetch laptop "[$(ipv6_of h1)]" nas.lan /d
check "it starts again" starts h1 start
check "a port moves to one IPv4 address" api service update web --publish-rm 8088:8000 \
  --publish-add 127.0.0.1:8088:8000
check "and closes on IPv6" eventually 10 refuses 7 connect get laptop "http://[$(ipv6_of h1)]:8088/"
ends TERM h1
check "reset" w h1 reset --yes
check "ends the relay" eventually 10 finds_nothing on h1 pgrep -f 'warren.* relay '
