# shellcheck shell=bash disable=SC2154 # record.sh and run.sh set release, and fleet.sh sets log
# The server: the third cluster in the fixtures of 0.5.0 and later, for record-server.sh and check-server.sh.
# h2 is its only node, `home`. It has a registry on its loopback address, and in /srv its projects (files/server),
# Docker's files and a backup repository. h1 is a spare machine.
#
# The fixtures have the real images, because the store names their digests. To stay small, an image has only the file
# /version and the variable VERSION, and its container mounts busybox from /srv/bin.
use registry cdi backup-servers

has_server() { [ -d "$release/files/server" ]; }

home() { warren_on h2 "$@"; }
# shellcheck disable=SC2034 # for record-server.sh and check-server.sh
registry=127.0.0.1:5000
# shellcheck disable=SC2034 # the same
lost_photo='the only copy'

home_up() {
  local host
  fleet_up h1 h2
  for host in h1 h2; do mount_srv "$host" && install_programs "$host"; done
  cdi_file 1 | on h2 sh -ec "$INSTALL_GPU"
  backup_password
}

# publish NAME:TAG VERSION [SCRIPT]: pushes an image to the registry. A label gives each name its own digests.
publish() {
  local settings
  settings=$(jq -cn --arg name "$1" --arg version "$2" --arg script "${3:-exec sleep 1000000}" \
    '{Env: ["PATH=/bin", "VERSION=\($version)"], Cmd: ["sh", "-c", $script], Labels: {$name}}')
  install -D -m 644 /dev/stdin "$MACHINE/image/version" <<<"$2" &&
    "$E2E/../../scripts/oci-image.sh" "$MACHINE/image" "$MACHINE/image.tar" "$1" "$settings" &&
    on h2 "$E2E/helpers/push-image.sh" "$MACHINE/image.tar" "${1%:*}" "${1#*:}"
}

# has_image SERVICE VERSION: its container has both the files and the variables of that image.
has_image() {
  # shellcheck disable=SC2016 # the container's shell expands it
  equal "$(home service exec "$1" -- sh -c 'echo "$(cat /version) $VERSION"' </dev/null)" "$2 $2"
}

# server_prints SERVICE SCRIPT OUTPUT
server_prints() { equal "$(home service exec "$1" -- sh -ec "$2" </dev/null | xargs)" "$3"; }

# image_check SERVICE FILTER: the filter is true for the stored check of that service of the stack `feed`.
image_check() { holds ".imageChecks[] | select(.service == \"$1\") | $2" home stack inspect feed; }

# The time of the damaged backup of `photos`.
first_backup_time() { home backup snapshots gallery_photos -o json | jq -er 'map(.time) | min'; }

# shellcheck disable=SC2034 # for record-server.sh and check-server.sh
server_views=(specs digests image_checks history updates backups)

view_digests() { view_services "$1" | jq 'map_values({revision, imageDigests} | del(.[] | nulls))'; }
view_history() { warren_on "$1" stack history feed -o json; }
view_updates() {
  warren_on "$1" operation list -o json | jq 'map(select(.update or .restore.partial or .restore.rollback) | del(.meta))
    | INDEX(.id)'
}
view_backups() {
  warren_on "$1" backup list -o json |
    jq '.[0].entries | INDEX(.name) | map_values(.record | select(.succeededAt) | del(.meta))'
}
view_loaded_images() {
  warren_on "$1" image list -o json |
    jq 'map(select(.recordedAt) | {reference, digest, recordedAt}) | INDEX(.reference)'
}
view_server_conditions() { view_conditions "$1" 'update-failed|backup-empty|backup-damaged'; }

# Without what the leader's next check changes, which comes within a minute.
view_image_checks() {
  warren_on "$1" stack inspect feed -o json |
    jq '.imageChecks | map(del(.state, .checkedAt, .scheduledAt, .note)) | INDEX(.service)'
}
