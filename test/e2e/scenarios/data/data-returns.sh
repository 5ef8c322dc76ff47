# shellcheck shell=bash
# suite: test-all
# A service returns to data that it has left on another node, and each refusal's advice is followed.
use data
require "a cluster with two workers" data_cluster_up

# follow PATTERN COMMAND...: runs the warren command that the refusal of COMMAND quotes.
follow() {
  local words
  read -ra words < <("${@:2}" 2>&1 | grep -oP "'warren \K$1[^']*")
  api "${words[@]}"
}
has_no_data_warning() {
  { api status -o json || true; } | jq -en 'input | all(.conditions[]?; .kind != "data-left-behind")'
}

echo "  -- anonymous volumes on two nodes"
compose laptop:split "$(svc db /one)"
check "the first deploy" deploy laptop:split split
mark split_db /one first
away=$(other "$(node_of split_db)")
compose laptop:split "$(IMAGE=web:volume svc db '' "placement: {constraints: [node.id==$away]}")"
check "an image with a VOLUME runs on the other node" deploy laptop:split split
mark split_db /www second
check "a rollback" api stack rollback split
check "returns to the first volume" has split_db /one first
check "status does not miss the second" eventually 20 has_no_data_warning
compose laptop:split "$(IMAGE=web:volume svc db /one)"
check "a deploy that needs both names a move" follow 'volume move' deploy laptop:split split
check "and then succeeds" deploy laptop:split split
check "with the first volume" has split_db /one first
check "and the second" has split_db /www second

echo "  -- the file mounts only a part of a recorded directory"
put h2 part/data/db/marker old
put h3 part/data/db/marker new
compose h2:part "$(svc db ./data:/d)"
check "the first deploy" deploy h2:part part
compose h3:part "$(svc db ./data/db:/d)"
check "another checkout is advised" says 'deploy with --use-local ./data' deploy h3:part part
check "and keeps the data" has part_db /d old
check "the advice is accepted" tell deploy h3:part part --use-local ./data
check "names what it leaves" told '/srv/part/data/db on node h2 is left behind'
check "and uses the local files" has part_db /d new
check "the earlier ones stay" is_in old h2:path
compose h3:part "$(svc db ./data/db:/d)" "$(svc save ./data:/d)"
check "a mount of the whole directory is warned" says 'does not show the current ./data/db' deploy h3:part part

echo "  -- a service outside the file mounts the replaced path"
compose h2:pair "$(svc db ./data:/d)" "$(svc side './data:/d, own:/own')" 'volumes: {own: }'
check "the first deploy" deploy h2:pair pair
mark pair_side /own own
put h3 pair/data/marker local
compose h3:pair "$(svc db ./data:/d)"
check "--use-local says to stop it" follow 'service scale' deploy h3:pair pair --use-local ./data
check "and then succeeds" deploy h3:pair pair --use-local ./data
check "its volume moves" api volume move pair_own --to h3
check "it starts again" api service scale pair_side=1
check "with its volume" has pair_side /own own
check "and the new directory" has pair_side /d local
