#!/usr/bin/env bash
# tutorial-images.sh DIRECTORY: puts the tutorial's images there as NAME:TAG.tar. They are made from packages, like
# those of the end-to-end scenarios.
set -euo pipefail
images=${1:?usage: tutorial-images.sh DIRECTORY}
E2E=$(realpath "$(dirname "$0")/../e2e")
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
use programs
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
