#!/usr/bin/env bash
# tutorial-images.sh DIRECTORY: puts the tutorial's images there as NAME:TAG.tar. They are made from packages, like
# those of the end-to-end scenarios.
set -euo pipefail
images=${1:?usage: tutorial-images.sh DIRECTORY}
E2E=$(realpath "$(dirname "$0")/../e2e")
for library in programs probes ingress; do
  # shellcheck source=/dev/null
  source "$E2E/$library.sh"
done
rm -rf "$images"
mkdir -p "$images/root/bin"

# The applets are links, as in the official image.
cp "$(command -v busybox)" "$images/root/bin"
for applet in $(busybox --list | grep -vx busybox); do ln -s busybox "$images/root/bin/$applet"; done
"$E2E/../../scripts/oci-image.sh" "$images/root" "$images/busybox:1.37.tar" busybox '{"Env":["PATH=/bin"],"Cmd":["sh"]}'
rm -r "$images/root"

redis=$(debian_image redis)
ln -s "$redis" "$images/redis:7.tar"
traefik=$(traefik_image)
ln -s "$traefik" "$images/$(traefik_name).tar"
