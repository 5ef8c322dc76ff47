# shellcheck shell=bash disable=SC2154
# suite: test-all
# Real Docker and Warren give a container the same CDI device.
use takeover cdi
machine_boot
cdi_file 1 | on_host sh -c "$INSTALL_GPU"
unpack_docker
require "Docker" docker_start
require "with an image" docker_load "$MACHINE/web.tar"
require "Warren" start_warren
require "with that image" warren image load "$MACHINE/web.tar"
# sees COMMAND...: a `docker run`. The device's variable replaces the container's own.
sees() { equal "$("$@" --rm -u www -e DRIVER=own web:demo sh -c "$PROBE_GPU" </dev/null | xargs)" "$SEEN_GPU 1"; }
# Docker 28 leaves the device file to root and drops the device's group. Warren follows the reference library of CDI.
SEEN_GPU='a:c8 0:0 library hooked 33' check "Docker's container has the device" \
  sees dock run --device nvidia.com/gpu=0 --device nvidia.com/gpu=all
check "so has Warren's" sees warren docker run --device nvidia.com/gpu=0 --device nvidia.com/gpu=all
check "also with --gpus" sees warren docker run --gpus all
