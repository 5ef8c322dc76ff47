# shellcheck shell=bash disable=SC2154,SC2034
# The host as a laptop: `client` runs warren with a home of its own and the VMs' SSH key. `package` is the .deb.
laptop=$work/laptop
mkdir -p "$laptop/bin"
printf '%s\n' "IdentityFile $base/key" 'StrictHostKeyChecking no' 'UserKnownHostsFile /dev/null' 'LogLevel ERROR' \
  'KexAlgorithms curve25519-sha256' >"$laptop/config"
printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v ssh)" "$laptop/config" | install /dev/stdin "$laptop/bin/ssh"
client() { PATH=$laptop/bin:$PATH HOME=$laptop "$warren" "$@"; }
package=$(echo "$work"/files/*.deb)
