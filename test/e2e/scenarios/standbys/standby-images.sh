# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# A standby's node pulls the image beforehand, so a failover needs no registry. The standby follows replaced data.
use data
fleet_up h1 h2
has_image() { api image list --node h1 -o json | jq -e 'any(.reference | test("5000/app"))'; }
# Each host serves the same storage on its own loopback.
cat >"$FLEET/registry.yml" <<END
version: 0.1
storage: {filesystem: {rootdirectory: $FLEET/registry}}
http: {addr: "127.0.0.1:5000"}
END
for host in h1 h2; do
  on $host setsid docker-registry serve "$FLEET/registry.yml" </dev/null >/dev/null 2>&1 &
  disown
done
require "a manager" starts h1 cluster init --node-id h1 --node-down 5s
require "a worker" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
check "a registry" eventually 20 on h1 "$E2E/helpers/push-image.sh" "$MACHINE/web.tar" app
api volume create rows --node h2 >/dev/null
check "a volume without data may ask for a standby" api volume update rows --standby --every 2s
export IMAGE=127.0.0.1:5000/app
check "its first service" create app --mount rows:/d
check "brings the standby" eventually 90 standby_is rows '.state == "ok"'
check "whose node pulls the image" eventually 90 has_image
echo imported >"$FLEET/marker"
tar -C "$FLEET" -cf "$FLEET/rows.tar" marker
check "the data is replaced" api volume import rows "$FLEET/rows.tar" --replace
check "and copied anew" eventually 90 standby_is rows '.state == "ok"'
rm -r "$FLEET/registry"
fleet_power_off h2
check "the node is down" eventually 60 node_is h2 DOWN
check "a failover" api volume failover rows --yes --machine-is-off --timeout 90s
check "starts the service without the registry" has app /d imported
check "no node is left for a standby" eventually 30 standby_is rows '.state == "missing" and (.reason | test("h2 is down"))'
fleet_boot h2
check "the node returns" starts h2 start
check "and gets the new standby" eventually 120 standby_is rows '.state == "ok" and .nodeId == "h2"'
fleet_down
