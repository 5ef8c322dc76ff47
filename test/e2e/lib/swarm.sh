# shellcheck shell=bash disable=SC2016,SC2154
# A real Docker Swarm on servers (servers.sh), with an insecure registry on the laptop.
# The test machine's kernel has no IPVS, so services need "endpoint_mode: dnsrr", and ports "mode: host".
use servers programs

# docker_server HOST: a server with Debian's Docker, which uses a containerd of its own.
docker_server() {
  local daemon client
  daemon=$(debian_package docker.io sid) && client=$(debian_package docker-cli sid) && server "$1" || return 1
  on "$1" bash -es "$daemon" "$client" <<'END' || return 1
rm -f /usr/local/bin/docker
find "$1/usr" "$2/usr" -type f -executable -name 'docker*' -exec ln -sft /usr/bin {} +
mkdir -p /etc/docker
echo '{"data-root": "/var/lib/containers/docker", "insecure-registries": ["laptop:5000"]}' >/etc/docker/daemon.json
END
  docker_up "$1"
}
docker_up() {
  on "$1" setsid dockerd </dev/null >>"$log/$1.docker" 2>&1 &
  disown
  eventually 60 on "$1" docker version
}
# docker_down HOST: stops the daemon and its containers.
docker_down() {
  on "$1" sh -c 'kill "$(cat /run/docker.pid)"' && eventually 60 on "$1" test ! -e /run/docker.pid
}

# swarm_up MANAGER WORKER...
swarm_up() {
  local host
  SWARM_MANAGER=$1
  for host in "$@"; do docker_server "$host" || return 1; done
  swarm swarm init --advertise-addr eth0 || return 1
  for host in "${@:2}"; do
    on "$host" docker swarm join --token "$(swarm swarm join-token -q worker)" "$1:2377" || return 1
  done
}
swarm() { on "$SWARM_MANAGER" docker "$@"; }
# swarm_runs SERVICE COUNT
swarm_runs() { equal "$(swarm service ps "$1" --format '{{.CurrentState}}' | grep -c ^Running)" "$2"; }
swarm_node_of() { swarm service ps "$1" --filter desired-state=running --format '{{.Node}}' | head -1; }
# in_task SERVICE COMMAND...: runs it in the service's first task.
in_task() {
  local host
  host=$(swarm_node_of "$1")
  on "$host" docker exec "$(on "$host" docker ps -qf "label=com.docker.swarm.service.name=$1" | head -1)" "${@:2}"
}
# swarm_specs: those of all services, as Swarm stores them.
swarm_specs() {
  on "$SWARM_MANAGER" curl -fsS --noproxy '*' --unix-socket /run/docker.sock http://docker/services |
    jq -S 'map(.Spec) | sort_by(.Name)'
}

swarm_registry_up() {
  echo "{version: 0.1, storage: {filesystem: {rootdirectory: $FLEET/registry}}, http: {addr: ':5000'}}" \
    >"$FLEET/registry.yaml"
  on laptop setsid docker-registry serve "$FLEET/registry.yaml" </dev/null >>"$log/registry.out" 2>&1 &
  disown
  eventually 30 on laptop curl -fsS --noproxy '*' 127.0.0.1:5000/v2/
}
# push ARCHIVE NAME TAG [FILTER]: it becomes laptop:5000/NAME:TAG. The jq filter changes the image's settings.
push() { on laptop env "CONFIG=${4:-}" "$E2E/helpers/push-image.sh" "${@:1:3}"; }

# The laptop's directory with the stacks' files.
STACKS=$MACHINE/stacks
mkdir -p "$STACKS"
# owner ARGUMENT...: Warren on the laptop, in that directory.
owner() { on laptop env -C "$STACKS" "PATH=$MACHINE/laptop/bin:$PATH" "HOME=$MACHINE/laptop" "$WARREN" "$@"; }
# swarm_deploy STACK: from STACK.yml.
swarm_deploy() { on "$SWARM_MANAGER" env -C "$STACKS" docker stack deploy --detach -c "$1.yml" "$1"; }

# interrupt_at TEXT SIGNAL ARGUMENT...: sends the signal to that command's process group once it has printed the text.
interrupt_at() {
  : >"$MACHINE/takeover.log"
  # Without job control, a command in the background would ignore SIGINT.
  on laptop env -C "$STACKS" --default-signal=INT "PATH=$MACHINE/laptop/bin:$PATH" "HOME=$MACHINE/laptop" \
    setsid -w sh -c 'echo $$ >~/pid; exec "$@"' sh "$WARREN" "${@:3}" >"$MACHINE/takeover.log" 2>&1 &
  eventually 300 grep -F "$1" "$MACHINE/takeover.log" && on laptop kill "-$2" -- "-$(<"$MACHINE/laptop/pid")"
  local status=$?
  wait $! || true
  cat "$MACHINE/takeover.log"
  return $status
}
