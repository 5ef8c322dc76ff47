#!/usr/bin/env bash
# build.sh DIRECTORY: builds DIRECTORY/bin/warren from the workspace. setup.sh runs it as root in the first VM.
# It uses the same container image as CI. DIRECTORY/.build-optimized is kept, so later builds are incremental.
set -euo pipefail
directory=${1:?usage: build.sh DIRECTORY}
image=swift:6.3-bookworm
swap=$directory.swap
if ! command -v nerdctl >/dev/null; then
  echo "error: this VM has no nerdctl; Lima installs it, the stand-in does not" >&2
  exit 1
fi

# The workspace is read-only, so the build uses a copy.
mkdir -p "$directory"
find "$directory" -mindepth 1 -maxdepth 1 ! -name .build-optimized -exec rm -rf {} +
tar -C /mnt/warren -c --exclude='./.build*' --exclude=./.git --exclude=./bin . | tar -C "$directory" -x --no-same-owner
chmod 0755 "$directory"

remove_swap() {
  swapoff "$swap" 2>/dev/null || true
  rm -f "$swap"
}
# The VMs are sized for Warren, not for its compiler. The stand-in has no systemd and must not add swap to its host.
memory_kib=$(awk '$1 == "MemTotal:" { print $2 }' /proc/meminfo)
if [ "$memory_kib" -lt $((6 * 1024 * 1024)) ] && [ -d /run/systemd/system ]; then
  trap remove_swap EXIT
  remove_swap
  fallocate --length 6G "$swap"
  chmod 0600 "$swap"
  mkswap "$swap" >/dev/null
  swapon "$swap"
fi

# The host network leaves no bridge or firewall rules for the scenarios to find.
nerdctl run --rm --network host --volume "$directory:/warren" --workdir /warren "$image" \
  sh -c 'apt-get update && apt-get install -y --no-install-recommends make && make build'
