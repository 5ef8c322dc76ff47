# shellcheck shell=bash disable=SC2154
# suite: test-all
# The control for the scenario `pulls`: Docker and then Warren pull an image of the same size over the same bad line.
override on_host
use bad-line comparison-host
# shellcheck disable=SC2317 # the library calls it
on_host() { on h1 env -i "PATH=$MACHINE/bin:/usr/sbin:/usr/bin:/sbin:/bin" "HOME=$MACHINE" "$@"; }
bad_line_up
unpack_docker
require "Docker runs" docker_start
require "and Warren" starts h1 cluster init --node-id h1
require "the line is slow" slow_down_line

# print_cost NAME: of the pull that started at $began.
print_cost() {
  echo "        $((SECONDS - began)) s, $(hub_manifest_gets) GETs, $(hub_sent_at_most 110 "library/$1:1" || true)"
}
for name in docker warren; do hub_publish "library/$name:1" $name 1 5 5; done

# Docker gives up if the change of address resets a connection. Warren is compared with its first attempt either way.
began=$SECONDS
pull_through_outages library/docker:1 "$MACHINE/bin/docker" pull docker:1 >/dev/null || echo "        Docker gave up"
print_cost docker
docker_gets=$(hub_manifest_gets)
check "Docker finishes, at the latest on a second attempt" on_host docker pull docker:1

began=$SECONDS
check "Warren finishes on its first" pull_through_outages library/warren:1 "$WARREN" image pull warren:1
print_cost warren
check "Warren needs no more GETs of manifests" test "$(hub_manifest_gets)" -le "$docker_gets"
check "and at most 1.1 times the image" hub_sent_at_most 110 library/warren:1

touch "$HUB/limit"
check "at the limit, Docker pulls an unchanged image" on_host docker pull docker:1
check "and so does Warren" w h1 image pull warren:1
