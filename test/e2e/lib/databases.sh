# shellcheck shell=bash disable=SC2154
# PostgreSQL on a node whose volumes are on a chosen file system, with backups to a directory.
use fleet probes programs

# node_with_backups ext4|xfs SIZE [OPTIONS OF "backup add"...]: makes $API a cluster of one node.
node_with_backups() {
  local disk=$FLEET/$API.img device
  truncate -s "$2" "$disk" && "mkfs.$1" -q "$disk" &&
    on "$API" mount -o loop,X-mount.mkdir "$disk" /var/lib/warren/volumes || return 1
  # Without direct I/O each page would be cached twice.
  device=$(on "$API" findmnt -no SOURCE /var/lib/warren/volumes)
  losetup --direct-io=on "$device" || true
  echo 'a password for tests' >"$FLEET/password"
  mkdir "$FLEET/$API.repository"
  starts "$API" cluster init --node-id "$API" && api image load "$(debian_image postgres)" --timeout 5m &&
    api backup add local "$FLEET/$API.repository" --password-file "$FLEET/password" "${@:3}"
}

# postgres SERVICE VOLUME [OPTIONS...]
postgres() {
  api service create "$1" --image postgres:debian --mount "$2:/var/lib/postgresql/data" --env POSTGRES_PASSWORD=test \
    --env PGDATABASE=postgres --update-monitor 100ms "${@:3}" && eventually 120 sql "$1" 'select 1'
}
run_in() { api service exec "$1" -- "${@:2}" </dev/null; }
sql() { run_in "$1" psql -U postgres -qAtc "$2"; }

# start_pgbench RATE: it runs until the node is powered off.
start_pgbench() {
  run_in db pgbench -U postgres --no-vacuum --client 4 --rate "$1" --time 86400 >"$log/pgbench.out" 2>&1 &
  disown
}

# backs_up VOLUME, then frozen_for: prints the freeze of that backup.
backs_up() { api backup run "$1" -o json >"$log/backup.json" || { cat "$log/backup.json" && return 1; }; }
frozen_for() { jq -r '.[0].result.frozenFor // "0s"' "$log/backup.json"; }
