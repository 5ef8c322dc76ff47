# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# What a failed order reports, its limits, and a DNS provider with Debian's lego and a newer one.
use certificates
site_up 7776000 h1
dns_control set-servfail '{"host": "bad.example.com"}'
check "DNS is named as the cause" refuses 1 'DNS has no usable address' api certificate add bad.example.com
check "also in a condition" condition bad.example.com 'DNS has no usable address'
dns_control clear-servfail '{"host": "bad.example.com"}'
check "renew does not wait for the backoff" api certificate renew bad.example.com
check "the condition ends" status_holds 'all(.conditions[]?; .subject.name != "bad.example.com")'
dns_points closed.example.com ca
check "port 80 is named as the cause" refuses 1 "port 80 of $(address_of ca)" api certificate add closed.example.com
on ca busybox httpd -h "$log"
check "so is another web server" refuses 1 'another web server' api certificate renew closed.example.com
check "retries end at the limit" eventually 120 refuses 1 'exceed the rate' api certificate renew closed.example.com
check "which is five" certificate closed.example.com '.failures == 5'
check "it is deleted" api certificate delete closed.example.com
check "which does not reset the limit" refuses 1 'rate limits' api certificate add closed.example.com

# points NAME HOST: for Pebble and for the leader. The hosts have the file mounted, so it must keep its inode.
points() {
  local hosts
  hosts=$(grep -v "$1" "$FLEET/hosts")
  printf '%s\n' "$hosts" "$(address_of "$2") $1" >"$FLEET/hosts"
  dns_points "$@"
}
points late.example.com ca
check "a failure says where the name points" refuses 1 "points at $(address_of ca)" api certificate add late.example.com
check "the next attempt is minutes away" refuses 1 'another web server' api certificate renew late.example.com
points late.example.com h1
check "a change in DNS starts it" eventually 60 is_trusted h1 late.example.com

on ca kill -STOP "$(on ca pidof pebble)"
check "a name is added while the server hangs" api certificate add gone.example.com --detach
check "lego waits" eventually 60 lego_order h1
on h1 kill -STOP "$(lego_order h1)"
check "the certificate is deleted" api certificate delete gone.example.com
check "which ends its lego" eventually 30 finds_nothing lego_order h1
on ca kill -CONT "$(on ca pidof pebble)"

on h1 mount --bind /dev/null /usr/bin/lego
check "a missing lego is named" refuses 1 'lego is not installed' api certificate add later.example.com
on h1 umount /usr/bin/lego
check "the order follows its installation" eventually 60 is_trusted h1 later.example.com

echo "  -- a DNS provider"
on ca python3 "$E2E/helpers/dns_provider.py" 8056 "http://$(address_of ca):8055" RIGHTSECRET >"$log/provider.log" 2>&1 &
disown
eventually 30 on ca bash -c ': </dev/tcp/127.0.0.1/8056'
variables() { printf 'HTTPREQ_%s\n' ENDPOINT=http://ca:8056 USERNAME=me "PASSWORD=$1 # a comment"; }
add() { api certificate add --secret dns --dns-resolver "$ACME_DNS" --skip-propagation-check "$@"; }
check "a wildcard needs one" refuses 2 --dns api certificate add '*.lan.example.com'
check "and its secret" refuses 3 'does not exist' add '*.lan.example.com' --dns httpreq
check "the secret is created" api secret create dns - < <(variables WRONGSECRET)
check "an unknown provider is named" refuses 1 'unrecognized DNS provider' add '*.lan.example.com' --dns nothing
check "a wrong password is reported without it" \
  refuses 1 'HTTPREQ_PASSWORD is wrong' add '*.lan.example.com' lan.example.com --dns httpreq
check "the secret is corrected" api secret update dns - < <(variables RIGHTSECRET)
check "the wildcard is served" eventually 90 is_trusted h1 any.lan.example.com
check "the secret cannot be deleted" refuses 1 'needed to renew' api secret delete dns
check "a service takes a name under it" service inner --https inner.lan.example.com:80
check "and uses the wildcard" certificate '*.lan.example.com' '.hosts == ["inner.lan.example.com"]'
check "which is then not deleted" refuses 1 'in use for inner' api certificate delete '*.lan.example.com'
check "no credential is in the log or on disk" \
  finds_nothing on h1 grep -rl -D skip -e RIGHTSECRET -e WRONGSECRET /var/lib/warren/raft /run/warren/lego "$log/h1.log"

echo "  -- a newer lego"
lego=${WARREN_TEST_LEGO:-$(debian_package lego sid)/usr/bin/lego}
check "$("$lego" --version) is installed" on h1 mount --bind "$lego" /usr/bin/lego
check "it renews through DNS" api certificate renew '*.lan.example.com'
check "with the same account" equal "$(grep -c 'accounts in memory' "$log/pebble.log")" 1
check "the email address changes" api ingress enable --email other@example.com --acme-server "$ACME_SERVER"
check "it renews through HTTP" api certificate renew app.example.com
check "with a new account" equal "$(grep -c 'accounts in memory' "$log/pebble.log")" 2
dns_points other.example.com ca
check "its errors are understood" refuses 1 'another web server' api certificate add other.example.com
fleet_down
