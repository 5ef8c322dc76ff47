# shellcheck shell=bash disable=SC2154
# The arm64 VM joins the cluster of an amd64 host, which is made of namespaces. Each stored format crosses between them.
E2E=$root/test/e2e MACHINE=$work/warren-amd64-$$
# shellcheck source=test/e2e/lib/machine.sh
source "$E2E/lib/machine.sh"
# shellcheck source=test/e2e/lib/assertions.sh
source "$E2E/lib/assertions.sh"
amd() { in_machine "$warren" "$@"; }
soon() {
  local deadline=$((SECONDS + 300))
  until "$@"; do [ $SECONDS -lt $deadline ] && sleep 2 || return 1; done
}
background() { in_machine setsid "${@:2}" </dev/null >>"$work/$1.log" 2>&1 & disown; }

boot_amd64_host() {
  machine_boot && ip link add amd up master lan type veth peer name lan netns "$MACHINE_PID" &&
    in_machine sh -ec 'ip address add 192.168.78.3/24 dev lan; ip link set lan up'
}
restore_on_amd64() {
  in_machine "$warren" cluster restore "$work/state" --manager-only --node-id restored --data-dir "$MACHINE/restored" \
    --advertise-addr 192.168.78.3 </dev/null || return 1
  in_machine "$warren" start --data-dir "$MACHINE/restored" </dev/null >"$work/restored.log" 2>&1 &
  soon says web amd service list && in_machine pkill -f 'start --data-dir' && wait $!
}
start_amd64_cluster() {
  echo '{version: 0.1, storage: {inmemory: {}}, http: {addr: ":5000"}}' >"$MACHINE/registry.yaml"
  background registry docker-registry serve "$MACHINE/registry.yaml"
  # An emulated node answers late.
  background amd64 "$warren" cluster init --node-id x86 --advertise-addr 192.168.78.3 --node-down 10m --raft-profile wan
  soon amd image list
}

# Both nodes know the registry as $image's host. It has the tags amd64 and arm64, and the index "both".
image=127.0.0.1:5000/web
push_images() {
  local type=application/vnd.oci.image.index.v1+json
  "$root/scripts/web-image.sh" "$MACHINE/web.tar" && in_machine "$E2E/helpers/push-image.sh" "$MACHINE/web.tar" web amd64 &&
    in_machine "$E2E/helpers/push-image.sh" "$work/files/web.tar" web arm64 || return 1
  for archive in "$MACHINE/web.tar" "$work/files/web.tar"; do tar -xOf "$archive" index.json; done |
    jq -s "{schemaVersion: 2, mediaType: \"$type\", manifests: map(.manifests[0])}" |
    in_machine curl -fsS --noproxy '*' -X PUT -H "Content-Type: $type" --data-binary @- \
      127.0.0.1:5000/v2/web/manifests/both &&
    vm sh -c 'echo server = \"http://192.168.78.3:5000\" |
      install -D /dev/stdin /etc/containerd/certs.d/127.0.0.1:5000/hosts.toml'
}
create() { amd service create "$1" --image "$image:$2" --stop-timeout 0s "${@:3}"; }
# tasks_are SERVICE NODES: of all its tasks, also those that have failed.
tasks_are() { equal "$(amd service ps "$1" --all -o json | jq -r '[.[].nodeId] | sort | join(" ")')" "$2"; }
in_db() { amd service exec db -- sh -c "$1" </dev/null; }
db_has() { equal "$(in_db 'busybox uname -m; cat /data/rows' | xargs)" "$1"; }

check "the VM has pages of 16 KiB" says 16384 vm getconf PAGESIZE
require "it backs up its own cluster" vm warren cluster backup /tmp/state
vm cat /tmp/state >"$work/state"
require "and leaves it" vm warren reset --yes --volumes
require "an amd64 host boots" boot_amd64_host
require "and restores the snapshot of arm64" restore_on_amd64
require "it begins a new cluster" start_amd64_cluster
require "a registry has images for both" push_images
require "a service keeps data on amd64" create db both --mount rows:/data
in_db 'echo one >/data/rows'
require "the VM joins as a manager" vm warren manager join --leader 192.168.78.3:8080 --advertise-addr "$address" \
  --token "$(amd cluster join-token manager -q)" --detach
check "its own copy of the store has that service" soon says db vm warren service list --stale

check "a service of both platforms" create web both --mode global --publish 8088:80
check "has a replica on each node" tasks_are web 'vm x86'
check "and that on arm64 answers" port_answers
for platform in amd64:x86 arm64:vm; do
  name=${platform%:*}
  check "a service for only $name" create "$name" "$name" --replicas 2 --mount "$name-{{.Task.Slot}}:/data"
  check "tries no other node" tasks_are "$name" "${platform#*:} ${platform#*:}"
done
check "its volume gets no standby elsewhere" refuses 1 'not for the platform' amd volume update amd64-1 --standby

# The VM's own SFTP server is the destination, since both nodes reach it.
echo 'a password for tests' >"$MACHINE/password"
ssh-keyscan -T 120 "$address" >"$MACHINE/known_hosts" 2>/dev/null
require "a destination" amd backup add nas "sftp:root@$address:/var/backups/warren" --timeout 10m \
  --password-file "$MACHINE/password" --ssh-key "$base/key" --known-hosts "$MACHINE/known_hosts"
check "amd64 backs the volume up" amd backup run rows
in_db 'echo two >>/data/rows'
check "the volume moves to arm64" amd volume move rows --to vm
check "with its data" soon db_has 'aarch64 one two'
check "arm64 restores the backup" amd backup restore rows --yes
check "with the earlier data" soon db_has 'aarch64 one'
check "the volume moves back" amd volume move rows --to x86
check "with that data" soon db_has 'x86_64 one'
