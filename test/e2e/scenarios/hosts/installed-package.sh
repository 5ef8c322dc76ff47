# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# The Debian package deploys the demo's stack on a server that has neither the checkout nor Swift. It needs a release
# build. WARREN_PACKAGE names a package to use instead of making one.
use fleet probes servers
fleet_up h1
checkout=$(realpath "$E2E/../..")

download() {
  local package=${WARREN_PACKAGE:-}
  if [ -z "$package" ]; then
    "$checkout/scripts/package.sh" "$WARREN" "$MACHINE/dist" || return 1
    package=$(echo "$MACHINE"/dist/*.deb)
  fi
  on h1 cp -r "$package" "$checkout/examples/counter" "$(debian_image redis)" "$MACHINE/web.tar" /home/me
}
hide_build_tools() {
  local directory swift
  swift=$(swift -print-target-info | jq -er .paths.runtimeResourcePath) || return 1
  for directory in "$swift" "$checkout"; do on h1 mount -t tmpfs tmpfs "$directory" || return 1; done
}
# typed SCRIPT: in the shell of the server's owner.
typed() { on h1 env -i -C /home/me PATH=/usr/sbin:/usr/bin:/sbin:/bin REDIS_PASSWORD=secret bash -ec "$1" </dev/null; }
visit() { on h1 curl -fsS --noproxy '*' --max-time 5 http://127.0.0.1:8088/cgi-bin/count; }

require "h1 is a fresh server" server h1
check "it has the package, the Compose file and the images" download
check "and neither the checkout nor Swift's libraries" hide_build_tools
check "apt installs the package" typed 'apt-get install -y ./warren_*.deb'
check "a cluster starts" typed 'warren cluster init --detach'
check "the images load" typed 'warren image load web.tar; warren image load redis.tar'
check "the stack deploys" typed 'warren stack deploy -c counter/compose.yaml'
check "its page counts a visit in Redis" says 'visit 1' visit
check "its logs are shown" eventually 20 says 'Ready to accept connections' typed 'warren stack logs counter'
check "the stack is deleted" typed 'warren stack delete counter'
check "and deployed again" typed 'warren stack deploy -c counter/compose.yaml'
check "the volume has kept the count" says 'visit 2' visit
