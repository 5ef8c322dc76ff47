# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# examples/runner: a job runs in the Docker beside the runner, sees the runner's files, and has the mesh's MTU. The images
# are stand-ins: Debian's Docker, and its command line in place of the runner.
use fleet probes programs
fleet_up h1
export API=h1
root=$MACHINE/root
mkdir -p "$root"/{bin,etc,run,tmp,var}
ln -s ../run "$root/var/run"
programs=(/usr/bin/{containerd,containerd-shim-runc-v2} /usr/sbin/{runc,xtables-legacy-multi} "$(command -v busybox)")
mapfile -tO ${#programs[@]} programs < <(
  find "$(debian_package docker.io sid)/usr" "$(debian_package docker-cli sid)/usr" -type f -executable -name 'docker*')
cp "${programs[@]}" "$root/bin"
{ ldd "${programs[@]}" 2>/dev/null || true; } | grep -o '/lib[^ ]*' | sort -u | xargs cp -L --parents -t "$root"
cp -r --parents /usr/lib/*/xtables "$root"
for applet in sh cat env echo grep mkdir mount sleep tar; do ln -s busybox "$root/bin/$applet"; done
for name in iptables ip6tables; do ln -s xtables-legacy-multi "$root/bin/$name"; done
echo 'root:x:0:0::/:/bin/sh' >"$root/etc/passwd"
echo 'root:x:0:' >"$root/etc/group"
example=$E2E/../../examples/runner/compose.yaml
require "a cluster begins" starts h1 cluster init --node-id h1
while read -r name; do
  [[ $name != */* ]] || name=docker.io/$name
  "$E2E/../../scripts/oci-image.sh" "$root" "$MACHINE/image.tar" "$name" '{"Env": ["PATH=/bin"], "Cmd": ["sleep", "3600"]}'
  require "it has $name" api image load "$MACHINE/image.tar" --timeout 5m
done < <(sed -n 's/^ *image: //p' "$example")

require "the example deploys" api stack deploy -c "$example" ci --timeout 3m
runner() { api service exec ci_runner -- sh -ec "$1" </dev/null; }
require "the runner gives Docker an image" runner 'tar -C / -c bin/busybox | docker import - job:1'
check "a job sees the runner's checkout" says checkout \
  runner 'echo checkout >/builds/file; docker run --rm -v /builds:/builds job:1 /bin/busybox cat /builds/file'
require "a job gets a network of its own" runner 'docker network create job'
for network in bridge job; do
  check "the network $network has an MTU that fits the mesh" \
    equal "$(runner "docker run --rm --network $network job:1 /bin/busybox cat /sys/class/net/eth0/mtu")" 1280
done
