# shellcheck shell=bash disable=SC2034,SC2154
# suite: test-all
# time limit: 3600
# A node of the previous release has 120 containers, and its daemon hangs. The upgrade recovers it, and touches none of
# them. The first run builds that release.
use fleet probes
fleet_up h1
API=h1
current=$WARREN
WARREN=$(previous_binary)
# still_has CONTAINERS: each runs, with the same process.
still_has() { equal "$(comm -23 <(echo "$1") <(runs h1))" ''; }

require "a cluster of the previous release" starts h1 cluster init --node-id h1
require "with an image" load_image h1
check "gets 120 replicas" service many --replicas 120 --detach
check "which start" eventually 600 replicas_are h1 many 120/120
before=$(runs h1)
signals STOP h1
is_stuck() { exits_with '1|5|6|124' on h1 timeout 5 "$WARREN" service exec many -- echo </dev/null; }
check "its daemon hangs, and enters no container" is_stuck

check "it is killed" ends KILL h1
WARREN=$current
check "the new one starts" starts h1 start
check "all replicas run" eventually 600 replicas_are h1 many 120/120
check "those that ran were not touched" still_has "$before"
check "a container is entered" prints many 'echo entered' entered
check "and the service scales down" api service scale many --replicas 1
check "to one container" eventually 300 runs_containers h1 1
