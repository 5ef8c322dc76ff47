# shellcheck shell=bash
# Paths on a shared file system, for the office (office.sh) and for the rolling upgrade.
use programs

shared_files=$MACHINE/shared

# mount_shared HOST: shows $shared_files at /srv/shared, as a client of GlusterFS would. A bind mount would be a local
# file system on each host. The host must have a /srv of its own. A record names the source of the mount, so that is
# the same in every run.
mount_shared() {
  local bindfs library
  bindfs=$(debian_package bindfs bookworm) && library=$(debian_package libfuse2 bookworm) &&
    mkdir -p "$shared_files"/{short,long} && on "$1" mkdir -p /srv/shared /run/export &&
    on "$1" mount --bind "$shared_files" /run/export &&
    on "$1" env "LD_LIBRARY_PATH=$library/lib/$(uname -m)-linux-gnu" "$bindfs/usr/bin/bindfs" \
      -o subtype=glusterfs,attr_timeout=0,entry_timeout=0 /run/export /srv/shared
}

view_shared_paths() {
  warren_on "$1" volume list -o json |
    jq 'map(select(.path // "" | startswith("/srv/shared/")) | {path, nodeId, hasData, services}) | INDEX(.path)'
}

# A drain chooses their node, so that the file needs no constraint.
create_shared_paths() {
  local name
  require "m1 is drained" m1 node drain m1
  require "a stack with shared paths is deployed" deploy h1 /srv/team
  require "m1 is active again" m1 node activate m1
  for name in short long; do
    require "$name writes" write_to "team_$name" marker "$name"
    require "and the other node sees that" on h1 grep -x "$name" "/srv/shared/$name/marker"
  done
}

has_shared_files() { runs_on h1 "team_$1" w2 && has_marker "team_$1" "$1"; }

# check_shared_paths CONTAINERS: those that the worker has started without a manager.
check_shared_paths() {
  local name
  for name in short long; do
    check "the shared path in the $name syntax keeps its node and its files" eventually 60 has_shared_files "$name"
  done
  check "and both keep their containers" still_run h2 "$1"
  check "their stack is deployed again" deploy h1 /srv/team
  for name in short long; do check "$name still has its files" has_marker "team_$name" "$name"; done
  check "the shared file system has no others" \
    equal "$(find "$shared_files" -type f -printf '%P\n' | sort | xargs)" 'long/marker short/marker'
}
