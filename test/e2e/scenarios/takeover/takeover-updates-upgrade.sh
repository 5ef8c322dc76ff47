# shellcheck shell=bash disable=SC2016,SC2154
# suite: soak
# time limit: 3600
# Release 0.5.0 did not record where Docker had an image from. After the upgrade, the images that Docker has pulled get
# their updates, and a local build never does.
use docker-images
current=$WARREN
released=$(released_binary 0.5.0)
machine_boot
start_surroundings
unpack_docker
require "Docker runs" docker_start

WARREN=$released
for name in same moved lost; do publish $name one; done
build mine >/dev/null
check "Docker runs a project" project old same moved lost mine
daemon warren sh -c 'echo $$ >~/warren.pid; exec "$0" cluster init' "$WARREN"
check "0.5.0 starts" eventually 60 cli image list
check "and takes it over" takeover --all --timeout 2m
for name in moved lost; do publish $name two; done
check "its pull takes the tag from a running image" compose pull lost
before=$(processes)
pid=$(<"$MACHINE/warren.pid")
in_machine kill "$pid"
check "it stops" eventually 60 in_machine test ! -e "/proc/$pid/exe"
WARREN=$current
daemon warren "$WARREN" start
check "the upgrade pins the images" eventually 60 is_pinned old_moved
check "and replaces no container" equal "$(processes)" "$before"
check "an image that its tag still has is followed" state_is old_same CURRENT
check "the others are named in one command" \
  says "warren image follow $registry/mine $registry/moved" cli stack outdated
check "and so is the way on for an image that is gone" says 'warren service update old_lost --force' cli stack outdated
check "which works" cli service update old_lost --force --timeout 1m
check "with the new image" has_version old_lost two
check "a pull leaves an uncertain image" says "warren image follow $registry/moved" compose pull moved
check "an unknown name is refused" refuses 3 'was built or loaded' cli image follow "$registry/moved" nothing
check "the owner says which came from the registry" cli image follow "$registry/moved"
publish same two
check "an update" cli stack update old --no-rehearsal --timeout 2m
check "takes those images" eval 'has_version old_same two && has_version old_moved two'
check "and not the stranger's" has_version old_mine own
check "a rollback" cli stack rollback old --timeout 1m
check "returns to Docker's images" eval 'has_version old_same one && has_version old_moved one'
check "the stack is deleted" cli stack delete old
