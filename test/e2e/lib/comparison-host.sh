# shellcheck shell=bash
# Prepares a booted test host for Docker or Warren and runs cases on it.
use checks machine programs
COMPARISON=$(realpath "$E2E/../comparison")

# The caller's variables would reach Compose files, and could point a client at another daemon.
on_host() {
  in_machine env -i "PATH=$MACHINE/bin:/usr/sbin:/usr/bin:/sbin:/bin" "HOME=$MACHINE" "WARREN=${WARREN:-}" "$@"
}
# daemon LOG COMMAND...
daemon() {
  on_host setsid "${@:2}" </dev/null >>"$MACHINE/$1.log" 2>&1 &
  disown
}

# The host is 192.0.2.1 on a link that leads nowhere. Its DNS server knows outside.test, and its registry is empty.
start_surroundings() {
  printf 'nameserver 192.0.2.1\nsearch test\n' >"$MACHINE/resolv.conf"
  printf '127.0.0.1 localhost\n192.0.2.1 machine\n' >"$MACHINE/hosts"
  echo '{version: 0.1, storage: {inmemory: {}}, http: {addr: ":5000"}}' >"$MACHINE/registry.yaml"
  on_host sh -ec 'ip link add lan type veth peer name nowhere; ip address add 192.0.2.1/24 dev lan
    ip link set lan up; ip link set nowhere up; ip route add default dev lan
    mount --bind ~/resolv.conf /etc/resolv.conf; mount --bind ~/hosts /etc/hosts'
  daemon dns dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --bind-interfaces \
    --listen-address 192.0.2.1 --local=/#/ --host-record=outside.test,192.0.2.1
  daemon registry docker-registry serve "$MACHINE/registry.yaml"
  eventually 60 on_host curl -fsS outside.test:5000/v2/
}

unpack_docker() {
  local package root compose
  mkdir -p "$MACHINE"/{bin,.docker/cli-plugins}
  for package in docker.io docker-cli docker-buildx; do
    root=$(debian_package $package sid)
    find "$root/usr" -type f -executable -name 'docker*' -exec ln -st "$MACHINE/bin" {} +
  done
  compose=$(program docker-compose)
  ln -s "$compose" "$MACHINE/bin"
  ln -s /usr/bin/tini-static "$MACHINE/bin/docker-init"
  # Docker runs iptables several times for each port. With the nftables backend, 1,000 ports block it for minutes.
  ln -s /usr/sbin/iptables-legacy "$MACHINE/bin/iptables"
  mv "$MACHINE/bin/docker-buildx" "$MACHINE/.docker/cli-plugins"
  jq -n --arg store "${DOCKER_STORE:-containerd}" '{features: {"containerd-snapshotter": ($store == "containerd")}}' \
    >"$MACHINE/docker.json"
}
# As on a server, Docker uses the machine's containerd, and so does a Warren that starts later.
docker_start() {
  if ! on_host test -S /run/containerd/containerd.sock; then
    printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n' >"$MACHINE/containerd.toml"
    daemon containerd containerd --config "$MACHINE/containerd.toml"
    eventually 60 on_host ctr --connect-timeout 1s version || return 1
  fi
  daemon docker dockerd --config-file "$MACHINE/docker.json" --data-root "$MACHINE/disk/docker" \
    --containerd /run/containerd/containerd.sock
  eventually 60 on_host docker version
}
docker_load() {
  if [ "${DOCKER_STORE:-}" = classic ]; then with_docker_manifest "$1"; else cat "$1"; fi | on_host docker load
}
# with_docker_manifest ARCHIVE: prints the OCI archive with the manifest.json that Docker's classic store needs.
with_docker_manifest() {
  local directory image
  directory=$(mktemp -d -p "$MACHINE")
  tar -C "$directory" -xf "$1"
  image=$(jq '.manifests[0]' "$directory/index.json")
  jq --argjson image "$image" 'def path: "blobs/" + (.digest | sub(":"; "/"));
    [{Config: (.config | path), Layers: (.layers | map(path)), RepoTags: [$image.annotations["io.containerd.image.name"]]}]' \
    "$directory/blobs/$(jq -r '.digest | sub(":"; "/")' <<<"$image")" >"$directory/manifest.json"
  tar -C "$directory" -c .
}

warren_start() {
  daemon warren "$WARREN" cluster init
  eventually 60 on_host "$WARREN" image list
}
warren_load() { on_host "$WARREN" image load --timeout 2m "$1"; }

# load_images docker|warren|buildah
load_images() {
  local image
  [ -d "$MACHINE/images" ] || "$COMPARISON/images.sh" "$MACHINE/images"
  for image in "$MACHINE"/images/*.tar; do "$1_load" "$image" >/dev/null; done
}

case_passed() { cat "$1.log" && rm "$1.passed" 2>/dev/null; }

# run_cases MODE FILE...: most of a case is waiting, so several run at a time.
run_cases() {
  local file name
  mkdir -p "$MACHINE/projects"
  # shellcheck disable=SC2016 # for the inner shell
  printf '%s\0' "${@:2}" | on_host xargs -0 -n 1 -P 14 sh -c 'project=~/projects/$(basename "$2" .txt)
    if "$0" "$1" "$2" "$project" >"$project.log" 2>&1; then touch "$project.passed"; fi' "$COMPARISON/compare.py" "$1"
  for file in "${@:2}"; do
    name=$(basename "$file" .txt)
    check "$name: $(head -1 "$file")" case_passed "$MACHINE/projects/$name"
  done
}

# compare_cases docker|record|warren FILE...: after start_surroundings.
compare_cases() {
  local side=${1/record/docker} file together rebooting
  "${side}_start"
  load_images "$side"
  # The cases with the most deploys take longest, so they start first.
  mapfile -t together < <(grep -LZ '^alone: ' "${@:2}" | xargs -0r grep -Hcw up | sort -t: -k2nr | cut -d: -f1)
  [ ${#together[@]} = 0 ] || run_cases "$1" "${together[@]}"
  for file in "${@:2}"; do
    if grep -q '^alone: ' "$file"; then run_cases "$1" "$file"; fi
  done
  mapfile -t rebooting < <(grep -lxF '$ reboot' "${@:2}")
  [ ${#rebooting[@]} -gt 0 ] || return 0
  echo "  -- after a reboot"
  machine_power_off
  machine_boot
  start_surroundings
  "${side}_start"
  run_cases "$1" "${rebooting[@]}"
}
