#!/usr/bin/env bash
# backups.sh WARREN [SCALE [RATE]]: backups beside restic alone. PARTS chooses among:
#   database  PostgreSQL under pgbench, on loop-mounted ext4 and XFS. Prints the freeze, and the time of each later
#             backup beside restic alone on the live files. Scale 68 is 1 GiB of tables.
#   small     SERVICES services (40) with two small volumes and a path each, and DAYS snapshots (30) of each. Prints the
#             host's CPU for a backup with no change, beside one `restic backup` for each volume and path.
# Needs root and restic, and for `database` also xfsprogs and mmdebstrap.
# shellcheck disable=SC2016 # programs for other shells
set -euo pipefail
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "$1")
scale=${2:-68} rate=${3:-300}
PARTS=${PARTS:-database small} SERVICES=${SERVICES:-40} DAYS=${DAYS:-30}
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
use fleet probes databases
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

measure_database() {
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
}

# cpu_of COMMAND...: runs it on $API, and prints the milliseconds of CPU that all processes of that host used meanwhile.
cpu_of() {
  on "$API" bash -ec 'ticks() {
      cat /proc/[0-9]*/stat 2>/dev/null | sed "s/.*) //" | awk "{ sum += \$12 + \$13 + \$14 + \$15 } END { print sum }"
    }
    before=$(ticks)
    "$@" >&2
    echo $((($(ticks) - before) * 1000 / $(getconf CLK_TCK)))' cpu_of "$@" 2>"$MACHINE/out" ||
    { cat "$MACHINE/out" >&2 && return 1; }
}
# Counts the runs of restic in $FLEET/runs.
count_restic() {
  printf '#!/bin/sh\necho "$*" >>"%s/runs"\nexec /usr/bin/restic "$@"\n' "$FLEET" >"$FLEET/restic"
  on "$API" mount -t tmpfs programs /usr/local/bin && on "$API" install "$FLEET/restic" /usr/local/bin
}
as_owner() { restic --no-cache --password-file "$FLEET/password" --repo "$FLEET/repository/$1" "${@:2}"; }
small_stack() {
  local number
  echo services:
  for number in $(seq "$SERVICES"); do
    mkdir "$FLEET/site/files$number"
    echo "  s$number: {image: 'web:demo', volumes: ['a$number:/a', 'b$number:/b', './files$number:/c'],
      command: [sh, -c, 'for d in a b c; do echo $number >/\$\$d/file; done; exec sleep 100000']}"
  done
  echo volumes:
  for number in $(seq "$SERVICES"); do printf '  %s:\n' "a$number" "b$number"; done
}
# Real backups would take an hour. `restic tag` replaces each snapshot with a copy, so putting the first day's
# snapshots back adds a day.
add_days() {
  local day snapshots=$FLEET/repository/volumes/snapshots
  cp -a "$snapshots" "$FLEET/first-day"
  for day in $(seq 2 "$DAYS"); do
    # shellcheck disable=SC2046 # ids
    eventually 60 as_owner volumes tag --add "day=$day" $(ls "$FLEET/first-day")
    cp -a "$FLEET/first-day/." "$snapshots"
  done
}
# The reference is a copy of the repository with only the nodes' key. restic calibrates the cost of each key, so another
# key would not compare.
make_reference() {
  local key
  cp -a "$FLEET/repository/volumes" "$FLEET/$API.plain"
  grep -L warren-nodes "$FLEET/$API.plain"/keys/* | xargs rm
  as_owner volumes snapshots --json --no-lock | jq -r '.[] | "\(.hostname) \(.paths[0])"' | sort -u >"$FLEET/items"
  # As Restic.derivedPassword does.
  key=$(as_owner cluster cat masterkey --no-lock | jq -r .encrypt | base64 -d | od -An -tx1 | tr -d ' \n')
  printf 'warren nodes' | openssl mac -digest sha256 -binary -macopt "hexkey:$key" HMAC | base64 >"$FLEET/node-password"
}
measure_small() {
  local ours plain runs
  API=small
  fleet_up $API
  count_restic
  echo 'a password for tests' >"$FLEET/password"
  mkdir "$FLEET/site"
  small_stack >"$FLEET/site/compose.yaml"
  quietly starts $API cluster init --node-id $API
  "$E2E/../../scripts/web-image.sh" "$MACHINE/web.tar"
  quietly load_image $API
  quietly api stack deploy -c "$FLEET/site/compose.yaml" site --timeout 10m
  quietly api backup add local "$FLEET/repository" --password-file "$FLEET/password" --schedule '0 0 29 2 *'
  quietly api backup run
  quietly add_days
  make_reference
  export RESTIC_REPOSITORY=$FLEET/$API.plain RESTIC_PASSWORD_FILE=$FLEET/node-password
  # Both caches are warm, as after the backup of the day before.
  quietly restic --cache-dir "$FLEET/cache" snapshots
  quietly api backup run site_a1
  : >"$FLEET/runs"
  ours=$(cpu_of "$WARREN" backup run)
  runs=$(wc -l <"$FLEET/runs")
  plain=$(cpu_of sh -ec 'while read -r name path; do
      cd "${path%/*}" && restic --cache-dir "$0/cache" backup --host "$name" "${path##*/}"
    done <"$0/items"' "$FLEET")
  echo "$(wc -l <"$FLEET/items") volumes and paths, $DAYS days: $ours ms of CPU and $runs runs of restic," \
    "restic alone $plain ms, × $(awk "BEGIN { printf \"%.2f\", $ours / $plain }")"
}

for part in $PARTS; do
  "measure_$part"
  fleet_down
done
