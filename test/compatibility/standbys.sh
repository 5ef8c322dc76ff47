# shellcheck shell=bash disable=SC2154 # fleet.sh sets log
# The standbys of upgrade.sh. Two volumes are copied in opposite directions between two nodes, so a restart of either
# node interrupts a sender and a receiver. Each volume has a service of the same name.

standby_volumes=(east west)
declare -A primary_of standby_of data_id_of

host_of() { echo "h${1#[mw]}"; }
volumes_on() { (fleet_use "$(host_of "$1")" && echo "$MACHINE/disk/warren/volumes"); }

# These take a volume, and print the directory with its files.
original_of() { echo "$(volumes_on "${primary_of[$1]}")/${data_id_of[$1]}/data"; }
replica_of() { compgen -G "$(volumes_on "${standby_of[$1]}")/*.replica/incoming/${data_id_of[$1]}/data"; }

replica_is_whole() { jq -e '.copy.trees | index("incoming")' "$(replica_of "$1")/../../../manifest.json"; }

# in_volume VOLUME SCRIPT
in_volume() { installed_cli h1 service exec "$1" -- sh -ec "cd /data; $2" </dev/null; }
# The same, but it waits for a node that is reconnecting after a change of the managers.
write_in_volume() { eventually 60 in_volume "$@"; }
digests() { in_volume "$1" 'busybox sha256sum *'; }

# create_standby VOLUME PRIMARY STANDBY: the volume has `table`, which is rewritten, and `intact`, which is not.
create_standby() {
  local files=$MACHINE/volumes/$1 name
  primary_of[$1]=$2
  standby_of[$1]=$3
  mkdir -p "$files"
  for name in table intact; do echo "$name of $1" >"$files/$name"; done
  tar -C "$files" -c . | installed_cli h1 volume import "$1" - --node "$2" &&
    installed_cli h1 service create "$1" --image web:demo --mount "$1:/data" --stop-timeout 0s --update-monitor 0s \
      --timeout 2m &&
    installed_cli h1 volume update "$1" --standby --standby-node "$3" --every 2s &&
    data_id_of[$1]=$(installed_cli h1 volume inspect "$1" -o json | jq -er .dataId)
}

# create_standbys NODE NODE
create_standbys() {
  require "a volume on $1 gets a standby on $2" create_standby east "$1" "$2"
  require "and one on $2 a standby on $1" create_standby west "$2" "$1"
  require "both are copied" for_both eventually 90 is_copied
}

# for_both COMMAND...: runs it with each volume as its last argument.
for_both() {
  local volume
  for volume in "${standby_volumes[@]}"; do "$@" "$volume" || return 1; done
}

is_copied() {
  cmp "$(original_of "$1")/table" "$(replica_of "$1")/table" && replica_is_whole "$1" &&
    holds ".standbyStatus | .state == \"ok\" and .nodeId == \"${standby_of[$1]}\"" installed_cli h1 volume inspect "$1"
}

# The standby has the start of the new table, but not all of it.
is_partly_copied() {
  local tables=("$(original_of "$1")/table" "$(replica_of "$1")/table")
  cmp -n 4096 "${tables[@]}" && ! cmp "${tables[@]}" && ! replica_is_whole "$1"
}
# The changed blocks of a large file pass through zstd before rsync starts.
is_in_transfer() { is_partly_copied "$1" && on "$(host_of "${standby_of[$1]}")" pgrep -x 'rsync|zstd'; }

# shape_mesh VOLUME add|del QDISC...: on the primary. Sessions and Raft do not use the mesh, so they keep their speed.
shape_mesh() { on "$(host_of "${primary_of[$1]}")" tc qdisc "$2" dev warren-mesh root "${@:3}"; }

# It would take more than two minutes.
begin_slow_transfer() {
  shape_mesh "$1" add tbf rate 1mbit burst 32kb latency 200ms &&
    write_in_volume "$1" 'busybox dd if=/dev/urandom of=table bs=1M count=16 conv=notrunc'
}
end_slow_transfer() { shape_mesh "$1" del; }

writers() {
  installed_cli h1 task list --all -o json |
    jq -ce 'map(select(.serviceName | IN("east", "west")) | [.id, .status.state, .status.pid]) | sort'
}

# in_mid_copy WHAT COMMAND...: like `require`, while both standbys are in the middle of a transfer.
in_mid_copy() {
  local before
  before=$(writers)
  require "both volumes are rewritten behind a slow link" for_both begin_slow_transfer
  require "a part of each has arrived" for_both eventually 90 is_in_transfer
  require "$@"
  check "neither transfer had ended" for_both is_partly_copied
  require "the link is fast again" for_both end_slow_transfer
  check "both copies complete" for_both eventually 120 is_copied
  check "their writers were not restarted" equal "$(writers)" "$before"
}

check_switchovers() {
  local volume before
  for volume in "${standby_volumes[@]}"; do
    require "$volume takes a last write" write_in_volume "$volume" 'echo last >>table'
    before=$(digests "$volume")
    check "$volume switches over" new_cli h1 volume failover "$volume" --timeout 2m
    check "its service runs on ${standby_of[$volume]}" eventually 60 holds \
      "map(select(.status.state == \"TASK_STATE_RUNNING\").nodeId) == [\"${standby_of[$volume]}\"]" \
      new_cli h1 service ps "$volume"
    check "every file has the digest that it had on ${primary_of[$volume]}" diff <(echo "$before") <(digests "$volume")
    check "the service is deleted" new_cli h1 service delete "$volume"
    check "and its volume" new_cli h1 volume delete "$volume"
  done
}
