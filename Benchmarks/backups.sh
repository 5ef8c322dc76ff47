#!/usr/bin/env bash
# backups.sh WARREN [SCALE [RATE]]: backups of PostgreSQL under pgbench, on loop-mounted ext4 and XFS. Prints the
# freeze, and the time of each later backup beside restic alone on the live files. Scale 68 is 1 GiB of tables.
# Needs root, restic, xfsprogs and mmdebstrap.
set -euo pipefail
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "$1")
scale=${2:-68} rate=${3:-300}
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE
for library in machine lib fleet probes databases; do
  # shellcheck source=/dev/null
  source "$E2E/$library.sh"
done
trap 'fleet_down; rm -rf "$MACHINE"' EXIT

quietly() { "$@" >"$MACHINE/out" 2>&1 || { cat "$MACHINE/out" >&2 && return 1; }; }
milliseconds() {
  local began
  began=$(now_ms)
  quietly "$@" && echo $(($(now_ms) - began))
}
# Status 3 means that a file vanished, as WAL segments do.
restic_alone() {
  on "$API" restic --repo "$FLEET/$API.plain" --password-file "$FLEET/password" --cache-dir "$FLEET/cache" "$@" ||
    [ $? = 3 ]
}

fleet_up ext4 xfs
for API in ext4 xfs; do
  quietly node_with_backups $API $((scale / 8 + 2))G --max-freeze 30s
  quietly postgres db data
  quietly run_in db pgbench -U postgres --initialize --scale "$scale"
  sql db checkpoint
  data=/var/lib/warren/volumes/$(volume data .dataId)/data
  quietly restic_alone init
  start_pgbench "$rate"
  echo "$API, $(on $API du -sm "$data" | cut -f1) MiB, $rate transactions a second"
  for round in 1 2 3 4; do
    sleep 5
    ours=$(milliseconds backs_up data)
    sleep 5
    plain=$(milliseconds restic_alone backup "$data")
    echo "  backup $round: frozen $(frozen_for), $ours ms, restic alone $plain ms," \
      "× $(awk "BEGIN { printf \"%.2f\", $ours / $plain }")"
  done
  fleet_power_off $API
done
