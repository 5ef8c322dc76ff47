# shellcheck shell=bash disable=SC2154,SC2016
# suite: test-all
# A real application from one Compose file, on five hosts: nginx, two web replicas, a migration, PostgreSQL and Redis.
use fleet probes
fleet_up h1 h2 h3 h4 h5
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
token=$(api cluster join-token manager -q)
for host in h2 h3; do require "$host joins" starts $host manager join --leader h1:8080 --node-id $host --token "$token" --manager-only; done
token=$(api cluster join-token worker -q)
for host in h4 h5; do require "$host joins" starts $host worker start --manager h1:8080 --node-id $host --token "$token"; done
for image in nginx app postgres redis; do
  require "$image is loaded on one node only" api image load "$(debian_image $image)" --node h4 --timeout 5m
done

deploy() { on "$API" env DB_PASSWORD=s3cret "VERSION=$1" "$WARREN" stack deploy -c "$E2E/../compose/shop/compose.yaml" --timeout 5m; }
order() { on h1 curl -fsS -m 10 "http://$1/order"; }
# keep_ordering: until it is stopped, through both workers. Each answer is a line of $log/orders.
keep_ordering() {
  while [ ! -e "$log/stop" ]; do
    for host in h4 h5; do order $host || echo failed; done
    sleep 0.2
  done >>"$log/orders" 2>&1
}
has_every_order() { equal "$(order h4)" "$1 $(($(wc -l <"$log/orders") + 1))"; }

check "the file deploys" deploy 1
check "and serves" equal "$(order h5 | tee "$log/orders")" "1 1"
check "on both workers" equal "$(running shop_web '[.[].nodeId] | sort | join(" ")')" "h4 h5"
check "the proxy cannot reach the database" resolves h4 shop_proxy "" db
keep_ordering &
customer=$!
check "a new version migrates first, then rolls" deploy 2
leader=$(api cluster info -o json | jq -r .leaderId)
ends KILL "$leader"
if [ "$leader" = h1 ]; then API=h2; fi
check "without the leader a third version deploys" deploy 3
touch "$log/stop"
wait $customer
check "no order failed" finds_nothing grep -B 1 failed "$log/orders"
check "and none is lost" has_every_order 3
echo "        $(wc -l <"$log/orders") orders"
check "the stack is deleted" says "volume shop_data on node" api stack rm shop
check "and deployed again" deploy 3
echo >>"$log/orders"
check "with its data" has_every_order 3
