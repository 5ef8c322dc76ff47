# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# What the scenarios about shared file systems share: the manager h1, and workers that see the directory $EXPORT at
# /srv/shared through bindfs, as they would see a GlusterFS volume.
use data failovers

EXPORT=$FLEET/export

# shared_cluster_up WORKER...
shared_cluster_up() {
  local host
  fleet_up h1 "$@"
  mkdir -p "$EXPORT"
  mount_srv h1
  starts h1 cluster init --node-id h1 --manager-only --node-down 5s || return 1
  for host in "$@"; do mount_srv "$host" && mount_export "$host" && shared_worker "$host" || return 1; done
}
shared_worker() { joins "$1" && c "$1" images import "$MACHINE/web.tar"; }
# mount_export HOST [DIRECTORY [MOUNT-POINT]]
mount_export() {
  local point=${3:-/srv/shared}
  on "$1" mkdir -p "$point" &&
    on "$1" bindfs -o subtype=glusterfs,fsname=localhost:gv0,attr_timeout=0,entry_timeout=0 "${2:-$EXPORT}" "$point"
}
# boots_worker HOST: after a power cut, with its mount.
boots_worker() { boot "$1" && mount_export "$1" && starts "$1" start; }

# writer NAME MOUNTS [DEPLOY-KEYS [KEYS]]: a service that adds an id of its container to /data/NAME.log ten times a
# second. It goes on for a second after SIGTERM, as a database that is shutting down does.
writer() {
  local script='read id </proc/sys/kernel/random/uuid; trap "left=10" TERM; left=-1; '
  script+="while [ \$left != 0 ]; do echo \$id >>/data/$1.log; [ \$left -lt 0 ] || left=\$((left - 1)); sleep 0.1; done"
  GRACE=20s svc "$1" "$2" "${3:-}" "command: [sh, -c, '${script//\$/\$\$}']${4:+, $4}"
}
deploy_stack() { api stack deploy -c "/srv/$1/compose.yaml" "$@" --timeout 90s; }

# writers_of LOG: its writers in order, each time that they have changed.
writers_of() { uniq "$EXPORT/$1"; }
# has_had_writers LOG COUNT: so many, one after the other, and the last one still writes.
has_had_writers() {
  local before
  before=$(wc -l <"$EXPORT/$1") && sleep 0.5 && [ "$(wc -l <"$EXPORT/$1")" -gt "$before" ] &&
    equal "$(writers_of "$1" | wc -l) $(sort -u "$EXPORT/$1" | wc -l)" "$2 $2"
}
has_no_token() { equal "$(find "$EXPORT" "$FLEET"/other* -name '.warren*' 2>/dev/null)" ""; }
# verdict_is NODE SERVICE FILTER
verdict_is() {
  { api node losses "$1" -o json || true; } | tee /dev/stderr |
    jq -en --arg name "$2" "input | .[0].effects[] | select(.name == \$name) | $3"
}
