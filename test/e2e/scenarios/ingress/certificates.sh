# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# Orders through any node, a leader that is killed during an order, and a restore.
use certificates
site_up 7776000 h1 h2 h3
first=$(serial h1 app.example.com)
for host in h2 h3; do
  check "$host has the same certificate" eventually 60 presents $host app.example.com "$first"
  dns_points $host.example.com $host
  check "a challenge may arrive at $host" api certificate add $host.example.com
done
check "each name was issued once" equal "$(issued)" 3
check "no order was made too early" finds_nothing grep certificate.not-issued "$log"/h?.log
check "only a token is echoed" refuses 22 404 on ca curl -fsS 'h2/.well-known/acme-challenge/%3Cb%3E'

echo "  -- the leader is killed during an order"
leader=$(api cluster info -o json | jq -r .leaderId)
[ "$leader" != h1 ] || API=h2
dns_points late.example.com "$API"
# Pebble then waits in the validation.
resolver=$(on ca pidof pebble-challtestsrv)
on ca kill -STOP "$resolver"
check "a name is added" api certificate add late.example.com --detach
check "the order reaches its validation" eventually 90 grep -q 'validate.*late.example.com' "$log/pebble.log"
# It must not finish before the leader is killed.
lego=$(lego_order "$leader")
on "$leader" kill -STOP "$lego"
check "lego has no privileges" equal "$(on "$leader" stat -c %u "/proc/$lego")" 65533
check "and background priority" equal "$(on "$leader" cat "/proc/$lego/oom_score_adj")" 1000
check "the leader is killed" ends KILL "$leader"
check "lego ends with it" eventually 20 finds_nothing lego_order "$leader"
on ca kill -CONT "$resolver"
check "the next leader gets the certificate" eventually 180 is_trusted "$API" late.example.com
check "once" equal "$(issued)" 4
check "the old leader returns" starts "$leader" start
check "and has removed the order's files" equal "$(on "$leader" ls /run/warren/lego)" ""
check "its proxy gets the certificate" eventually 90 is_trusted "$leader" late.example.com
dns_points late.example.com "$leader"
check "and answers challenges again" api certificate renew late.example.com

echo "  -- a restore"
check "a backup is made" api cluster backup "$log/backup"
for host in h1 h2 h3; do fleet_power_off $host; done
fleet_boot h3
on h3 find /var/lib/warren -mindepth 1 -delete
API=h3
check "it is restored on an empty host" api cluster restore "$log/backup" --node-id new
check "which starts" starts h3 start
check "and gets Traefik" eventually 60 load_traefik h3
check "the same certificate is served" eventually 180 presents h3 app.example.com "$first"
check "nothing was ordered" equal "$(issued)" 5
check "a renewal works" api certificate renew h3.example.com
check "there was one account all along" equal "$(grep -c 'accounts in memory' "$log/pebble.log")" 1
fleet_down
