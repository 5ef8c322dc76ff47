# shellcheck shell=bash disable=SC2034,SC2154
# A relative path is a directory of the checkout on a node, and a copy when it is deployed from a laptop. Either way it
# keeps its data.
use data
require "a cluster with two workers" data_cluster_up

echo "  -- a relative path on a node"
for checkout in h2:site laptop:site; do compose $checkout "$(svc db ./data:/d)"; done
check "it is deployed" deploy h2:site site
mark site_db /d rows
check "the service writes to the checkout" equal "$(on h2 cat /srv/site/data/marker)" rows
check "the list has the path" listed '.path == "/srv/site/data" and .nodeId == "h2"'
check "the stack is deleted" api stack delete site
check "and deployed from the laptop" deploy laptop:site site
check "with the same data" has site_db /d rows

echo "  -- a relative path from a laptop"
compose laptop:code "$(svc app .:/code)"
put laptop code/marker first
put laptop code/settings first
check "the first deploy" deploy laptop:code code
check "sends a copy" has code_app /code first
run code_app 'echo cluster >/code/upload'
put laptop code/marker second
check "a deploy after an edit" deploy laptop:code code
check "sends it" has code_app /code second
check "and keeps what the service wrote" prints code_app 'cat /code/upload' cluster
run code_app 'echo cluster >/code/settings'
put laptop code/settings laptop
check "a deploy after both changed a file" tell deploy laptop:code code
check "warns, with the command that resolves it" told '^warning: .*settings' '--use-local'
check "and keeps the cluster's" prints code_app 'cat /code/settings' cluster
check "--use-local" deploy laptop:code code --use-local .
check "takes the laptop's" eventually 30 prints code_app 'cat /code/settings' laptop
