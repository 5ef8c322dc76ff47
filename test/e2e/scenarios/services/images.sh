# shellcheck shell=bash
# Tags that move, registries that fail, and a disk that fills.
machine_boot
disk=/var/lib/warren/containerd
in_machine sh -c "mkdir -p $disk && mount -t tmpfs -o size=200m tmpfs $disk"
require "a cluster begins" start_warren
mkdir -p "$MACHINE/registry"
cat >"$MACHINE/registry/config.yml" <<EOF
version: 0.1
storage: { filesystem: { rootdirectory: $MACHINE/registry/data } }
http: { addr: "127.0.0.1:5000" }
EOF
in_machine setsid docker-registry serve "$MACHINE/registry/config.yml" </dev/null >"$MACHINE/registry/log" 2>&1 &
disown

# Two images with different digests, in a containerd namespace that Warren does not see.
source_ctr() { in_machine ctr --address "$(socket)" --namespace source "$@"; }
"$E2E/../../scripts/web-image.sh" "$MACHINE/one.tar" one:1
"$E2E/../../scripts/web-image.sh" "$MACHINE/two.tar" two:1 '{"Test":["NONE"]}'
for name in one two; do source_ctr images import --no-unpack "$MACHINE/$name.tar" >/dev/null; done
digest_of() { source_ctr images list "name==docker.io/library/$1:1" | awk 'NR == 2 { print $3 }'; }
one=$(digest_of one) two=$(digest_of two) tag=127.0.0.1:5000/app:latest
push() { source_ctr images push --plain-http "$2" "docker.io/library/$1:1"; }
runs_only() {
  equal "$(warren service ps web -o json | jq -r '[.[] | select(.status.state == "TASK_STATE_RUNNING") | .status.imageDigest] | unique[]')" "$1"
}
check "the images differ" test "$one" != "$two"

echo "  -- a tag moves"
check "the registry has the first" eventually 20 push one $tag
check "a service runs it" warren service create web --image $tag --stop-timeout 0s --update-monitor 100ms --rollback-monitor 100ms
check "the tag moves" push two $tag
check "and the node pulls it" warren image pull $tag
warren service scale web --replicas 2 >/dev/null 2>&1
check "a new replica runs the first image too" runs_only "$one"
warren service update web --env-add A=b >/dev/null 2>&1
check "so does an update of something else" runs_only "$one"
warren service update web --image $tag >/dev/null 2>&1
check "--image resolves the tag again" runs_only "$two"
warren service rollback web >/dev/null 2>&1
check "a rollback returns to the first" runs_only "$one"
warren service update web --force >/dev/null 2>&1
check "--force resolves it again" runs_only "$two"
check "with HEAD, which registries do not count" eventually 10 \
  grep -q '"HEAD /v2/app/manifests/latest .*"warren"' "$MACHINE/registry/log"

echo "  -- a registry that limits its rate"
in_machine setsid python3 -c '
import http.server
class Limited(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(429)
        self.send_header("Retry-After", "50")
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", 5001), Limited).serve_forever()' </dev/null >/dev/null 2>&1 &
disown
eventually 20 in_machine curl -s http://127.0.0.1:5001/
warren service create limited --image 127.0.0.1:5001/app --detach >/dev/null
tells() { warren service ps limited -o json | jq -e '.[0].status | .state == "TASK_STATE_PREPARING" and (.message | contains("429"))'; }
check "the task says so while it retries" eventually 20 tells
warren service delete limited >/dev/null

echo "  -- the disk fills"
push one 127.0.0.1:5000/unused:1 >/dev/null
warren image pull 127.0.0.1:5000/unused:1 >/dev/null 2>&1
warren image load "$MACHINE/web.tar" >/dev/null
in_machine fallocate -l "$(($(in_machine df --output=avail -m $disk | tail -1) - 10))m" $disk/filler
pressure() { equal "$(warren node list | grep -c 'disk pressure')" "$1"; }
check "node list reports the pressure" eventually 40 pressure 1
check "the images in use, for a rollback and from an archive stay; the unused one went" \
  equal "$(warren image list -o json | jq -r '.[].reference' | xargs)" "$tag $tag@$one docker.io/library/web:demo"
in_machine rm $disk/filler
check "with room again it is over" eventually 40 pressure 0
