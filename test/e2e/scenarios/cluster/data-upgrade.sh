# shellcheck shell=bash disable=SC2016,SC2154
# suite: soak
# time limit: 3600
# What release 0.2.0 has deployed gets its records at the upgrade, and nothing moves. The first run builds that release.
use data
current=$WARREN
WARREN=$(released_binary 0.2.0)
require "a cluster of 0.2.0" data_cluster_up

mounts() { svc absolute /srv/db:/d && svc relative ./data:/d && svc anonymous /d; }
for checkout in h2:first laptop:first h3:second; do compose $checkout "$(mounts)"; done
check "a stack from a node" deploy h2:first old
compose laptop:copy "$(svc app ./data:/d)"
compose h3:copy "$(svc app ./data:/d)"
check "one from a laptop" deploy laptop:copy copy
compose laptop:one "$(svc one b_c:/d)" 'volumes: {b_c: }'
compose laptop:two "$(svc two c:/d)" 'volumes: {c: }'
check "stack a with the volume b_c" deploy laptop:one a
check "and stack a_b with the volume c" deploy laptop:two a_b
services=(old_absolute old_relative old_anonymous copy_app a_b_two)
for name in "${services[@]}"; do mark "$name" /d "$name"; done
home=$(node_of old_absolute)
declare -A before=([h2]=$(runs h2) [h3]=$(runs h3))

echo "  -- the upgrade"
WARREN=$current
for host in h1 h2 h3; do
  ends TERM $host
  check "$host is upgraded" starts $host start
done
check "the absolute path has a record" eventually 30 listed ".path == \"/srv/db\" and .nodeId == \"$home\""
check "and so has the relative one" eventually 30 listed '.path == "/srv/first/data" and .nodeId == "h2"'
for host in h2 h3; do check "the containers of $host run on" eventually 20 still_run $host "${before[$host]}"; done
check "stacks whose volumes have one name by chance are warned" says 'shares its data' deploy laptop:two a_b

echo "  -- from other machines"
check "the stacks are deleted" api stack delete old copy
check "one is deployed from the laptop" deploy laptop:first old
check "and the other from a node" deploy h3:copy copy
for name in "${services[@]}"; do check "$name has its data" has "$name" /d "$name"; done
check "a deploy from a fresh checkout" deploy h3:second old
check "keeps it" has old_relative /d old_relative
