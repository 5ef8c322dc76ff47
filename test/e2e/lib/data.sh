# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# What the scenarios about data share: the manager h1, the workers h2 and h3, and a laptop. Each has a /srv of its own
# and a context. The image web:volume declares /www as a volume.
use fleet probes
API=h1

data_cluster_up() {
  local host
  VOLUME=/www "$E2E/../../scripts/web-image.sh" "$MACHINE/volume.tar" web:volume
  fleet_up h1 h2 h3 laptop
  for host in h1 h2 h3 laptop; do mount_srv $host; done
  starts h1 cluster init --node-id h1 --manager-only --node-down 5s || return 1
  join h2 h2 && join h3 h3 && api context export "$FLEET/context" &&
    on laptop env "XDG_CONFIG_HOME=$FLEET/config" "$WARREN" context import test "$FLEET/context"
}
# join HOST NODE
join() {
  starts "$1" worker start --manager h1:8080 --node-id "$2" --token "$(api cluster join-token worker -q)" &&
    c "$1" images import "$MACHINE/web.tar" && c "$1" images import "$MACHINE/volume.tar"
}
# disk HOST: where its files are, also while it is off.
disk() { echo "$FLEET/$FABRIC-$1/disk"; }
mount_srv() { mkdir -p "$(disk "$1")/srv" && on "$1" mount --bind "$(disk "$1")/srv" /srv; }
boot() { fleet_boot "$1" && mount_srv "$1"; }
node_is() { equal "$(api node inspect "$1" -o json | jq -r .state)" "NODE_STATE_$2"; }
# answers NODE: it has a session. After a restore its state is still that of the backup.
answers() { node_is "$1" READY && api image list --node "$1"; }

# restore BACKUP NODE: h1 loses its state, and becomes that manager.
restore() {
  ends KILL h1 && on h1 find /var/lib/warren -mindepth 1 -delete &&
    api cluster restore "$1" --node-id "$2" --manager-only --node-down 5s && starts h1 start
}

# from HOST ARGUMENTS...: the CLI there, with the context.
from() { on "$1" env "XDG_CONFIG_HOME=$FLEET/config" WARREN_CONTEXT=test "$WARREN" "${@:2}"; }

# compose HOST:DIRECTORY LINE...: writes the Compose file of a checkout below /srv. Lines that `svc` made come first.
compose() {
  local directory
  directory=$(disk "${1%%:*}")/srv/${1#*:}
  mkdir -p "$directory"
  printf '%s\n' services: "${@:2}" >"$directory/compose.yaml"
}
# svc NAME MOUNTS [DEPLOY-KEYS [KEYS]]
svc() {
  echo "  $1: {image: '${IMAGE:-web:demo}', stop_grace_period: ${GRACE:-0s}, volumes: [$2],"
  echo "    deploy: {update_config: {monitor: 0s}, restart_policy: {delay: 200ms}${3:+, $3}}${4:+, $4}}"
}
# deploy HOST:DIRECTORY STACK [OPTIONS...]
deploy() { from "${1%%:*}" stack deploy -c "/srv/${1#*:}/compose.yaml" "${@:2}" --timeout 40s; }
create() {
  api service create "$1" --image "${IMAGE:-web:demo}" --stop-timeout 0s --update-monitor 0s --restart-delay 200ms \
    --timeout 40s "${@:2}"
}
# put HOST FILE TEXT: writes a file below /srv.
put() { install -D -m 644 /dev/stdin "$(disk "$1")/srv/$2" <<<"$3"; }

# mark SERVICE DIRECTORY MARKER
mark() { run "$1" "echo $3 >$2/marker"; }
# has SERVICE DIRECTORY MARKER: "none" stands for a directory without a marker.
has() { eventually 30 prints "$1" "cd $2 && { cat marker 2>/dev/null || echo none; }" "$3"; }
# copies MARKER: where the disks have it, as words like h2:volume, h2:trash and h2:path.
copies() {
  local host
  for host in h2 h3; do
    grep -rlsx --include marker --exclude-dir "*.copy" -- "$1" "$(disk $host)"/{srv,warren/volumes} |
      sed -E "s|.*\.trash/data/.*|$host:trash|; s|.*/disk/warren/.*|$host:volume|; s|.*/disk/srv/.*|$host:path|" || true
  done | sort | xargs
}
is_in() { equal "$(copies "$1")" "$2"; }

# told PATTERN...: the output of the previous `tell` has a line for each.
told() {
  local pattern
  cat "$log/told"
  for pattern in "$@"; do grep -qE -- "$pattern" "$log/told" || { echo "no line matches: $pattern" && return 1; }; done
}
tell() { "$@" >"$log/told" 2>&1 || { cat "$log/told" && return 1; }; }

# waits SERVICE PATTERN: none of its tasks runs, and one says that.
waits() {
  api service ps "$1" -o json | jq -c '[.[] | select(.desiredState == "DESIRED_STATE_RUNNING").status]' |
    tee /dev/stderr |
    jq -e --arg pattern "$2" 'all(.state != "TASK_STATE_RUNNING") and any(.message // "" | test($pattern))'
}
# listed FILTER [OPTIONS...]: `volume list` has such an entry.
listed() { api volume list -o json "${@:2}" | tee /dev/stderr | jq -e "any($1)"; }
is_unlisted() { api volume list -o json | tee /dev/stderr | jq -en "input | any($1) | not"; }
