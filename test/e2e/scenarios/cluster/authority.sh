# shellcheck shell=bash
# suite: test-all
# The cluster's authority is replaced while everything runs: docs/operations/replace-authority.md.
use fleet
fleet_up h1 h2 h3
require "a cluster begins" starts h1 cluster init --node-id m1 --manager-only --node-down 4s
worker_token=$(w h1 cluster join-token worker -q) manager_token=$(w h1 cluster join-token manager -q)
joins_manager() { starts h3 manager join --leader h1:8080 --token "$manager_token" --node-id m3 --manager-only; }
joins_worker() { starts h2 worker start --manager h3:8080 --token "$worker_token" --node-id w2 --cni-subnet 10.99.0.0/24; }
require "a manager joins" joins_manager
require "a worker joins" joins_worker
c h2 images import "$MACHINE/web.tar" >/dev/null
check "a service" w h1 service create web --image web:demo --replicas 2 --stop-timeout 1s --timeout 120s
before=$(runs h2)

check "the authority is replaced" w h1 cluster rotate-ca --timeout 200s
start=$(now_ms)
# Over a session that was opened with a certificate of the old one.
executes() { equal "$(w "$1" service exec web -- echo hello)" hello; }
for host in h1 h3; do check "the worker does what it is asked on $host" eventually 10 executes "$host"; done
echo "        after $(($(now_ms) - start)) ms"
# A connection keeps the certificate that opened it, so a later renewal would hide it from the revocation below.
has_one_root() { equal "$(on h3 cat /var/lib/warren/security/identity | jq '.roots | length')" 1; }
check "the other manager has renewed its certificate, and dropped the old root" eventually 20 has_one_root
for host in h2 h3; do ends TERM $host; done
check "the command that it joined with, token and all, resumes the worker" joins_worker
check "and the manager" joins_manager
check "all is as before" eventually 10 executes h3
check "down to the containers" equal "$(runs h2)" "$before"

echo "  -- a manager's key may have been copied"
check "there are three managers" w h1 node promote w2
serial=$(on h1 openssl s_client -connect h3:8080 </dev/null 2>/dev/null | openssl x509 -noout -serial | sed 's/.*=//' | tr A-F a-f)
check "its certificate is revoked" w h1 context revoke --serial "$serial"
is_cut() { w h1 cluster info | sed -n '/m3/,/^$/p' | grep "Status:"; }
check "its connections to the others are cut" eventually 10 is_cut
check "they go on" w h1 service scale web --replicas 1
check "and let it go" w h1 node remove m3
fleet_down
