# shellcheck shell=bash disable=SC2154
# suite: test-all
# Pulls from a stand-in for Docker Hub that fail: what they say, what a retry costs, and what they leave behind.
use bad-line probes
export API=h1
bad_line_up
require "a cluster begins" starts h1 cluster init --node-id h1

hub_publish private/app:1 one
check "a wrong name fails" refuses 7 "Check the image's name" api image pull nothing
check "without a retry" lacks retrying echo "$last_output"
api registry login --username me --password-stdin <<<wrong >/dev/null
check "so does a wrong login" refuses 7 'incorrect username or password' api image pull private/app:1
check "without a retry" lacks retrying echo "$last_output"
api registry logout docker.io >/dev/null

hub_publish library/large:1 one 1 4
hub_forget
touch "$HUB/blocked"
api service create failing --image large:1 --detach >/dev/null
was_tried() { [ "$(grep -c '^HEAD .* 200$' "$HUB/requests")" -ge "$1" ]; }
check "a task is retried while the CDN refuses" eventually 60 was_tried 3
check "which costs no further GET" equal "$(hub_manifest_gets)" 2
api service delete failing >/dev/null 2>&1
check "the error names the CDN" refuses 7 'cdn.docker.test (used by the registry registry-1.docker.io) answered 403' \
  api image pull large:1
rm "$HUB/blocked"
echo 3000000 >"$HUB/cut"
check "a pull fails in its last large layer" refuses 7 403 api image pull large:1
ends KILL h1
require "the daemon starts again" starts h1 start
rm "$HUB/cut"
# Count anew: what was in flight when a connection broke has been sent, but never arrived.
hub_forget
check "the next pull succeeds" eventually 30 api image pull large:1
check "and fetches no manifest again" equal "$(hub_manifest_gets)" 0
check "and only the rest of that layer" equal "$(hub_bytes)" $(($(hub_largest_layer library/large:1) - 3000000))

hub_publish library/large:2 two 1 4
echo 3000000 >"$HUB/cut"
api image prune >/dev/null
stored() { on h1 du -sm /var/lib/warren/containerd/root/io.containerd.content.v1.content | cut -f1; }
before=$(stored)
check "another pull fails" refuses 7 403 api image pull large:2
check "and leaves its layers" test "$(stored)" -ge $((before + 3))
check "until a prune" api docker image prune --all --force
check "removes them" equal "$(stored)" "$before"
rm "$HUB/cut"
